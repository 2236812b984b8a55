package job

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/cmd/doorward/credserver"
	"github.com/doorward/doorward/iam"
)

// job serves the sessions of a store that issues 0, 1, … for an hour each.
type job struct {
	t        *testing.T
	sessions *sessions
	server   *credserver.Server

	mu               sync.Mutex
	log              strings.Builder
	expires          []time.Time
	revoked          map[string]bool
	denial           error // of a new session
	outage           error // of each call
	failedRevocation error
	ahead            time.Duration // of the store's clock
	beforeIssue      func()
}

func (j *job) Issue(context.Context) (client.Session, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if err := errors.Join(j.outage, j.denial); err != nil {
		return client.Session{}, err
	}
	if j.beforeIssue != nil {
		j.beforeIssue()
	}
	expires := time.Now().Add(time.Hour)
	j.expires = append(j.expires, expires)
	return client.Session{AccessKeyID: fmt.Sprint(len(j.expires) - 1), Expiration: expires.Format(time.RFC3339)}, nil
}

func (j *job) Verify(_ context.Context, s client.Session) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	switch expires, _ := time.Parse(time.RFC3339, s.Expiration); {
	case j.outage != nil:
		return j.outage
	case !time.Now().Add(j.ahead).Before(expires):
		return &client.Error{Code: iam.ExpiredToken}
	case j.revoked[s.AccessKeyID]:
		return &client.Error{Code: iam.InvalidClientTokenID}
	}
	return nil
}

func (j *job) Revoke(ctx context.Context, s client.Session) error {
	err := j.Verify(ctx, s)
	j.change(func() {
		err = cmp.Or(err, j.failedRevocation)
		if err == nil {
			j.revoked[s.AccessKeyID] = true
		}
	})
	return err
}

func (j *job) Write(line []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.log.Write(line)
}

func (j *job) change(do func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	do()
}

// after lets minutes pass without a request, and then checks which session a request gets.
func (j *job) after(minutes time.Duration, want string) {
	j.t.Helper()
	time.Sleep(minutes * time.Minute)
	synctest.Wait()
	w := httptest.NewRecorder()
	j.server.ServeHTTP(w, httptest.NewRequest("GET", "/credentials", nil))
	var served struct{ AccessKeyID string }
	if err := json.Unmarshal(w.Body.Bytes(), &served); err != nil {
		j.t.Fatal(err)
	}
	got := cmp.Or(served.AccessKeyID, "none")
	if got != want {
		j.t.Errorf("the session is %s, want %s", got, want)
	}
}

// wantRevokedAfter lets time pass without a request, and then checks which sessions the store has revoked.
func (j *job) wantRevokedAfter(d time.Duration, want ...string) {
	j.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	j.change(func() {
		if got := slices.Sorted(maps.Keys(j.revoked)); !slices.Equal(got, want) {
			j.t.Errorf("the revoked sessions are %v, want %v", got, want)
		}
	})
}

// idleListener accepts no connection.
type idleListener struct {
	net.Listener
	closed chan struct{}
}

func (l idleListener) Accept() (net.Conn, error) {
	<-l.closed
	return nil, net.ErrClosed
}

func (l idleListener) Close() error {
	close(l.closed)
	return nil
}

func (j *job) wantLoggedOnce(text string) {
	j.t.Helper()
	j.change(func() {
		if strings.Count(j.log.String(), text) != 1 {
			j.t.Errorf("want %q once in:\n%s", text, &j.log)
		}
	})
}

func TestTheSessionsOfAJob(t *testing.T) {
	t.Parallel()
	outage := &client.Unavailable{Cause: errors.New("connection refused")}
	for name, play := range map[string]func(*job){
		"are renewed for days, and the unexpired ones are revoked at the end": func(j *job) {
			j.after(29, "0")
			j.after(2, "1")
			j.after(3*24*60, "145")
			j.sessions.revokeAll(j.t.Context(), j.t.Errorf)
			if fmt.Sprint(j.revoked) != "map[144:true 145:true]" {
				j.t.Errorf("revoked: %v", j.revoked)
			}
		},
		"outlast an outage": func(j *job) {
			j.change(func() { j.outage = outage })
			j.after(55, "0")
			j.change(func() { j.outage = nil })
			j.after(1, "1")
			j.wantLoggedOnce("connection refused")
		},
		"outlast a denied renewal": func(j *job) {
			j.change(func() { j.denial = &client.Error{Code: iam.AccessDenied, Message: "not trusted"} })
			j.after(55, "0")
			j.change(func() { j.denial = nil })
			j.after(1, "1")
			j.wantLoggedOnce("not trusted")
		},
		"outlast the expiration of their signer": func(j *job) {
			j.change(func() { j.denial = &client.Error{Code: iam.ExpiredToken} })
			j.after(55, "0")
			j.change(func() { j.denial = nil })
			j.after(1, "1")
		},
		"end at a revocation that no request follows": func(j *job) {
			j.change(func() { j.revoked["0"] = true })
			j.after(200, "none")
			j.wantLoggedOnce("was revoked")
			if len(j.expires) != 1 {
				j.t.Errorf("%d sessions were issued", len(j.expires))
			}
		},
		"end at the revocation of the older one, which the child may still use": func(j *job) {
			j.after(45, "1")
			j.change(func() { j.revoked["0"] = true })
			j.after(60, "none")
		},
		"end at a revocation during the renewal": func(j *job) {
			j.change(func() { j.beforeIssue = func() { j.revoked["0"] = true } })
			j.wantRevokedAfter(30*time.Minute+time.Second, "0", "1")
			j.after(0, "none")
		},
		"are both revoked with the older one": func(j *job) {
			j.after(35, "1")
			j.change(func() { j.revoked["0"] = true })
			j.wantRevokedAfter(time.Minute, "0", "1")
		},
		"are both revoked with the newer one": func(j *job) {
			j.after(35, "1")
			j.change(func() { j.revoked["1"] = true })
			j.wantRevokedAfter(time.Minute, "0", "1")
		},
		"are both revoked although the first attempt fails": func(j *job) {
			j.after(35, "1")
			j.change(func() { j.revoked["0"], j.failedRevocation = true, outage })
			j.wantRevokedAfter(2*time.Minute, "0")
			j.change(func() { j.failedRevocation = nil })
			j.wantRevokedAfter(time.Minute, "0", "1")
			j.after(0, "none")
			j.wantLoggedOnce("was revoked")
		},
		"outlast a disabled account": func(j *job) {
			j.after(35, "1")
			j.change(func() { j.outage = &client.Error{Code: iam.InvalidClientTokenID, Reason: iam.ReasonAccountDisabled} })
			j.after(30, "1")
			j.change(func() { j.outage = nil })
			j.after(1, "2")
			j.wantRevokedAfter(0)
		},
		"outlast the early expiration of the older one at a store whose clock is ahead": func(j *job) {
			j.change(func() { j.ahead = 5 * time.Minute })
			j.after(57, "1")
			j.after(4, "2")
			j.change(func() {
				if j.log.Len() > 0 {
					j.t.Error(&j.log)
				}
			})
		},
		"end if an outage hides a revocation until the expiration": func(j *job) {
			j.change(func() { j.revoked["0"], j.outage = true, outage })
			j.after(61, "none")
			j.change(func() { j.outage = nil })
			j.after(60, "none")
			j.wantLoggedOnce("expired before it could be renewed")
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				j := &job{t: t, revoked: map[string]bool{}}
				j.sessions = &sessions{source: j}
				var err error
				j.server, err = credserver.New(t.Context(), j.sessions, func() (string, error) { return "", nil }, slog.New(slog.NewTextHandler(j, nil)))
				if err != nil {
					t.Fatal(err)
				}
				go j.server.Serve(t.Context(), idleListener{closed: make(chan struct{})})
				play(j)
			})
		})
	}
}
