package cli

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/iam"
)

// job is the dispenser of `exec --renew`, with a store that issues the sessions 0, 1, … for an hour each.
type job struct {
	t         *testing.T
	sessions  *jobSessions
	dispenser *dispenser

	mu          sync.Mutex
	log         strings.Builder
	expires     []time.Time
	revoked     map[string]bool
	denial      error // of a new session
	outage      error // of each call
	beforeIssue func()
}

func (j *job) issue(context.Context) (client.Session, error) {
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

func (j *job) verify(_ context.Context, s client.Session) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	switch expires, _ := time.Parse(time.RFC3339, s.Expiration); {
	case j.outage != nil:
		return j.outage
	case !time.Now().Before(expires):
		return &client.Error{Code: iam.ExpiredToken}
	case j.revoked[s.AccessKeyID]:
		return &client.Error{Code: iam.InvalidClientTokenID}
	}
	return nil
}

func (j *job) revoke(ctx context.Context, s client.Session) error {
	err := j.verify(ctx, s)
	j.change(func() { j.revoked[s.AccessKeyID] = true })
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
	got := "none"
	if held := j.dispenser.current(j.t.Context()); held != nil && time.Now().Before(held.ends) {
		got = held.AccessKeyID
	}
	if got != want {
		j.t.Errorf("the session is %s, want %s", got, want)
	}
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
			time.Sleep(30*time.Minute + time.Second)
			if j.dispenser.held.Load() != nil {
				j.t.Error("the new session is held")
			}
			j.sessions.revokeAll(j.t.Context(), j.t.Errorf)
			if !j.revoked["1"] {
				j.t.Error("the session that was never served is not revoked")
			}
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
				j.sessions = &jobSessions{source: j}
				j.dispenser = &dispenser{log: slog.New(slog.NewTextHandler(j, nil)), renewing: make(chan struct{}, 1)}
				if err := j.sessions.attach(t.Context(), j.dispenser); err != nil {
					t.Fatal(err)
				}
				go j.dispenser.keep(t.Context())
				play(j)
			})
		})
	}
}
