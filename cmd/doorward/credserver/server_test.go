package credserver

import (
	"context"
	"errors"
	"log/slog"
	"net/http/httptest"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/api/client"
)

type fakeSource struct {
	issue  func(context.Context) (client.Session, error)
	verify func(context.Context, client.Session) error
}

func (f fakeSource) Issue(ctx context.Context) (client.Session, error)  { return f.issue(ctx) }
func (f fakeSource) Verify(ctx context.Context, s client.Session) error { return f.verify(ctx, s) }

func readToken() (string, error) { return "token", nil }

func issueForAnHour(context.Context) (client.Session, error) {
	return client.Session{AccessKeyID: "ASIA", Expiration: time.Now().Add(time.Hour).UTC().Format(time.RFC3339)}, nil
}

func request(s *Server, method, path, token string) int {
	r := httptest.NewRequest(method, path, nil)
	r.Header.Set("Authorization", token)
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w.Code
}

func TestOnlyARequestThatGetsTheSessionCountsAsServed(t *testing.T) {
	t.Parallel()
	source := fakeSource{issueForAnHour, func(context.Context, client.Session) error { return nil }}
	s, err := New(t.Context(), source, readToken, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		method, path, token string
		status              int
	}{
		{"GET", "/credentials", "", 403},
		{"GET", "/credentials", "wrong", 403},
		{"GET", "/", "token", 404},
		{"PUT", "/credentials", "token", 404},
		{"GET", "/credentials", "token", 200},
	} {
		if got := request(s, step.method, step.path, step.token); got != step.status || s.HasServed() != (got == 200) {
			t.Errorf("%v: status %d, served: %v", step, got, s.HasServed())
		}
	}
}

// TestTheSessionIsKeptFresh plays two hours of responses of the store, and checks what an application gets.
func TestTheSessionIsKeptFresh(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex // guards trouble, fetched and revoked
		var trouble error
		fetched := 0
		revoked := false
		source := fakeSource{
			issue: func(context.Context) (client.Session, error) {
				mu.Lock()
				defer mu.Unlock()
				fetched++
				return client.Session{AccessKeyID: "ASIA", Expiration: time.Now().Add(time.Hour).UTC().Format(time.RFC3339)}, trouble
			},
			verify: func(ctx context.Context, s client.Session) error {
				mu.Lock()
				defer mu.Unlock()
				if revoked {
					revoked = false
					return &client.Error{Code: "InvalidClientTokenId"}
				}
				return trouble
			},
		}
		server, err := New(t.Context(), source, readToken, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		// Ended by cancel.
		go server.keepRenewed(ctx)
		steps := []struct {
			name    string
			pass    time.Duration
			revoked bool
			trouble error
			fetched int // at least, and at most a few more if there is trouble
			status  int
		}{
			{"a young session is left alone", 29 * time.Minute, false, nil, 1, 200},
			{"and renewed in the middle of its life", 2 * time.Minute, false, nil, 2, 200},
			{"the store away for a moment does no harm", 40 * time.Minute, false, &client.Unavailable{Cause: errors.New("away")}, 3, 200},
			{"but for an hour it does", 25 * time.Minute, false, &client.Unavailable{Cause: errors.New("away")}, 3, 503},
			{"it comes back", time.Minute, false, nil, 4, 200},
			{"the store refuses", 31 * time.Minute, false, &client.Error{Code: "AccessDenied"}, 5, 503},
			{"and changes its mind", time.Minute, false, nil, 6, 200},
			{"the session is revoked, and another is there at once", time.Second, true, nil, 7, 200},
			{"it is revoked, and there is no other", time.Second, true, &client.Error{Code: "AccessDenied"}, 8, 503},
			{"until there is", time.Minute, false, nil, 9, 200},
			{"it is revoked while the store is away, which nobody can know", time.Second, false, &client.Unavailable{Cause: errors.New("away")}, 9, 200},
		}
		for _, step := range steps {
			mu.Lock()
			trouble, revoked = step.trouble, step.revoked
			mu.Unlock()
			time.Sleep(step.pass)
			synctest.Wait()
			if got := request(server, "GET", "/credentials", "token"); got != step.status || fetched < step.fetched || (trouble == nil && step.fetched < 3 && fetched != step.fetched) {
				t.Errorf("%s: status %d, want %d; fetched %d times, want %d", step.name, got, step.status, fetched, step.fetched)
			}
		}
	})
}

func TestASessionThatIsOverIsNotServed(t *testing.T) {
	t.Parallel()
	source := fakeSource{issue: func(context.Context) (client.Session, error) {
		return client.Session{Expiration: time.Now().Add(-time.Minute).UTC().Format(time.RFC3339)}, nil
	}}
	if _, err := New(t.Context(), source, readToken, nil); !errors.Is(err, errAlreadyExpired) {
		t.Errorf("got %v", err)
	}
}

func TestASessionIsServedInEveryFormOfOutage(t *testing.T) {
	t.Parallel()
	for name, outage := range map[string]error{
		"503":                   &client.Unavailable{Cause: &client.Error{Status: 503, Code: "ServiceUnavailable"}},
		"throttling":            &client.Unavailable{Cause: &client.Error{Status: 400, Code: "Throttling"}},
		"a proxy's own 404":     &client.Error{Status: 404, Code: "HTTP404"},
		"a temporary rejection": Temporary{&client.Error{Status: 403, Code: "AccessDenied"}},
		"silence":               nil,
	} {
		synctest.Test(t, func(t *testing.T) {
			fail := func(ctx context.Context) error {
				if outage == nil {
					<-ctx.Done()
					return ctx.Err()
				}
				return outage
			}
			source := fakeSource{
				issue:  func(ctx context.Context) (client.Session, error) { return client.Session{}, fail(ctx) },
				verify: func(ctx context.Context, _ client.Session) error { return fail(ctx) },
			}
			server := &Server{source: source, log: slog.New(slog.DiscardHandler), renewing: make(chan struct{}, 1)}
			go server.keepRenewed(t.Context())
			for _, renewsIn := range []time.Duration{time.Second, 30 * time.Minute} {
				held := &heldSession{expires: time.Now().Add(time.Hour), renews: time.Now().Add(renewsIn)}
				server.held.Store(held)
				server.isStoreDown.Store(false)
				var waited time.Duration // on the virtual clock
				for range 59 {
					time.Sleep(time.Minute)
					began := time.Now()
					if server.current(t.Context()) != held {
						t.Fatalf("%s: the session was discarded", name)
					}
					waited += time.Since(began)
				}
				if waited > maxWait {
					t.Errorf("%s: applications have waited for %v, but only the first may wait", name, waited)
				}
			}
		})
	}
}
