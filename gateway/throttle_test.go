package gateway

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// asking is a sidecar that notes for which turns it is asked.
type asking struct {
	Sidecar
	mu    sync.Mutex
	turns []protocol.Turn
	each  chan protocol.Turn // nil: nobody waits for them
}

func (s *asking) Turn(ctx context.Context, t *protocol.Turn) (protocol.TurnAnswer, error) {
	s.mu.Lock()
	s.turns = append(s.turns, *t)
	s.mu.Unlock()
	answer, err := s.Sidecar.Turn(ctx, t)
	if s.each != nil {
		s.each <- *t
	}
	return answer, err
}

// TestThrottledUserIsDelayedWithoutError has a user who may make 200 requests and move 10 MB in a second do a little more.
func TestThrottledUserIsDelayedWithoutError(t *testing.T) {
	t.Parallel()
	who, free := user(t, "steady", everything), user(t, "free", everything)
	const size = 1 << 20
	for way, inner := range map[string]func() Sidecar{"inside": func() Sidecar { return Inside{worldOf(t).authorizer} }, "socket": func() Sidecar { return overSocket(t) }} {
		t.Run(way, func(t *testing.T) {
			hears := &asking{Sidecar: inner()}
			front := front(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				n, _ := io.Copy(io.Discard, r.Body)
				if r.Method == http.MethodPut && n != size {
					t.Errorf("the server gets %d bytes", n)
				}
				if r.Method == http.MethodGet {
					_, _ = io.CopyN(w, zeros{}, size)
				}
			}), func(c *Config) { c.Sidecar = hears })
			if _, err := client.Change(t.Context(), operator(t), v1.LimitUser, portable.Limits{Requests: 200, Upload: 10e6, Download: 10e6}, v1.UserName.Is("steady")); err != nil {
				t.Fatal(err)
			}
			settle(t)
			for range 220 {
				if status, text := send(t, request(t, who, "HEAD", front, "/b/k", sigv4.UnsignedPayload, nil)); status != http.StatusOK {
					t.Fatalf("%d %s", status, text)
				}
			}
			hears.turns = nil
			body := strings.Repeat("x", size)
			if status, text := send(t, request(t, who, "PUT", front, "/b/k", sigv4.UnsignedPayload, strings.NewReader(body))); status != http.StatusOK {
				t.Errorf("an upload: %d %s", status, text)
			}
			if status, text := send(t, request(t, who, "GET", front, "/b/k", sigv4.UnsignedPayload, nil)); status != http.StatusOK || len(text) != size {
				t.Errorf("a download: %d, %d bytes", status, len(text))
			}
			var up, down uint64
			hears.mu.Lock()
			for _, turn := range hears.turns {
				if turn.Requests == 0 {
					up, down = up+turn.Upload, down+turn.Download
				}
			}
			hears.turns = nil
			hears.mu.Unlock()
			if up != size || down != size {
				t.Errorf("%d bytes up and %d down count, want %d of each", up, down, size)
			}
			if status, _ := send(t, request(t, free, "GET", front, "/b/k", sigv4.UnsignedPayload, nil)); status != http.StatusOK || len(hears.turns) > 0 {
				t.Errorf("who has no limit is asked about %d times", len(hears.turns))
			}
		})
	}
}

// TestCanceledRequestReturnsItsTokens: what a client waited for is there for others once it is gone.
func TestCanceledRequestReturnsItsTokens(t *testing.T) {
	t.Parallel()
	who := user(t, "impatient", everything)
	hears := &asking{Sidecar: Inside{worldOf(t).authorizer}, each: make(chan protocol.Turn, 99)}
	front := front(t, new(server), func(c *Config) { c.Sidecar = hears })
	if _, err := client.Change(t.Context(), operator(t), v1.LimitUser, portable.Limits{Requests: 1}, v1.UserName.Is("impatient")); err != nil {
		t.Fatal(err)
	}
	settle(t)
	worldOf(t).authorizer.Turn(&protocol.Turn{AccessKey: string(who.AccessKeyID), Requests: 15}) // seconds' worth
	ctx, leave := context.WithCancel(t.Context())
	left := make(chan struct{})
	go func() {
		defer close(left)
		if answer, err := http.DefaultClient.Do(request(t, who, "GET", front, "/b/k", sigv4.UnsignedPayload, nil).WithContext(ctx)); err == nil {
			answer.Body.Close()
			t.Errorf("it does not wait: %s", answer.Status)
		}
	}()
	if turn := <-hears.each; turn.Requests != 1 || turn.Left {
		t.Errorf("it asks for %+v", turn)
	}
	leave()
	<-left
	if turn := <-hears.each; turn.Requests != 1 || !turn.Left || turn.From != 1 {
		t.Errorf("it gives back %+v", turn)
	}
}

// TestAPersonIsLimitedThroughARoleToo, whether the session was begun with a key, a session or another role.
func TestAPersonIsLimitedThroughARoleToo(t *testing.T) {
	t.Parallel()
	who := user(t, "actor", everything+`},{"Effect":"Allow","Action":"sts:*","Resource":"*"`)
	first := assumed(t, who, "stage")
	second := assumed(t, first, "backstage")
	if _, err := client.Change(t.Context(), operator(t), v1.LimitUser, portable.Limits{Requests: 1}, v1.UserName.Is("actor")); err != nil {
		t.Fatal(err)
	}
	settle(t)
	for _, through := range []sigv4.Credentials{first, second} {
		if waits(t, through.AccessKeyID, "") {
			t.Error("somebody waits before there was anything")
		}
		worldOf(t).authorizer.Turn(&protocol.Turn{AccessKey: string(through.AccessKeyID), Requests: 15})
		for _, same := range []sigv4.Credentials{who, first, second} {
			if !waits(t, same.AccessKeyID, "") {
				t.Error("the same person does not wait")
			}
		}
		worldOf(t).authorizer.Turn(&protocol.Turn{AccessKey: string(through.AccessKeyID), Requests: 15, Left: true, From: 1})
	}
	key, _, err := operator(t).CreateAccessKey(t.Context(), "actor")
	if err != nil {
		t.Fatal(err)
	}
	orphan := assumed(t, assumed(t, sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}, "first-night"), "second-night")
	if _, err := operator(t).DeleteAccessKey(t.Context(), "actor", key.ID); err != nil {
		t.Fatal(err)
	}
	settle(t)
	worldOf(t).authorizer.Turn(&protocol.Turn{AccessKey: string(orphan.AccessKeyID), Requests: 15})
	if !waits(t, who.AccessKeyID, "") {
		t.Error("a user who deletes the key that began a session has no limit there")
	}
}

// assumed returns a session of a new role that may do everything.
func assumed(t *testing.T, who sigv4.Credentials, name string) sigv4.Credentials {
	t.Helper()
	role, _, err := operator(t).CreateRole(t.Context(), client.NewRole{Name: name, Trust: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:root"},"Action":"sts:AssumeRole"}]}`})
	if err == nil {
		_, err = operator(t).AttachPolicy(t.Context(), client.RoleNamed(name), "arn:aws:iam::aws:policy/AdministratorAccess")
	}
	if err != nil {
		t.Fatal(err)
	}
	s, _, err := as(t, who).AssumeRole(t.Context(), client.AssumeRole{Role: role.ARN, Name: name})
	if err != nil {
		t.Fatal(err)
	}
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(s.AccessKeyID), Secret: s.SecretAccessKey, Token: s.SessionToken}
}
