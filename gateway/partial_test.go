package gateway

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/failover"
)

func TestAnInterruptedBucketDeletionReportsItsProgressAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	as := user(t, "interrupted", everything)
	s := &shelf{buckets: map[string]bool{}}
	leaderless := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "1")
		http.Error(w, "<Error><Message>nothing was changed</Message></Error>", http.StatusServiceUnavailable)
	}))
	defer leaderless.Close()
	healthy := front(t, &server{answer: s.answer}, withStore(t))
	failing := front(t, &server{answer: s.answer}, func(c *Config) { c.Store = &url.URL{Scheme: "http", Host: leaderless.Listener.Addr().String()} })
	if status, text := send(t, request(t, as, "PUT", healthy, "/interrupted", sigv4.HexBody(nil), nil)); status != 200 {
		t.Fatal(status, text)
	}
	status, text := send(t, request(t, as, "DELETE", failing, "/interrupted", sigv4.HexBody(nil), nil))
	if status != 500 || !strings.Contains(text, "applied in part") || s.buckets["interrupted"] {
		t.Errorf("%d %s", status, text)
	}
	send(t, request(t, as, "DELETE", healthy, "/interrupted", sigv4.HexBody(nil), nil))
	if _, remains := worldOf(t).node.View().Bucket("interrupted"); remains {
		t.Error("the repetition does not delete the record")
	}
}

// faultyTransport returns the error of fail instead of sending a request, unless that error is nil.
type faultyTransport struct {
	fail func(*http.Request) error
}

func (f faultyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := f.fail(r); err != nil {
		return nil, err
	}
	return http.DefaultTransport.RoundTrip(r)
}

func TestRetryAfterIsSentOnlyIfNothingWasChanged(t *testing.T) {
	t.Parallel()
	as := user(t, "retrier", everything)
	unreachable := &net.OpError{Op: "dial", Err: errors.New("connection refused")}
	failServer := func(method string, err error, staysDown bool) func(*Config) {
		var down atomic.Bool
		return func(c *Config) {
			c.Transport = faultyTransport{func(r *http.Request) error {
				if r.Method != method && !down.Load() {
					return nil
				}
				down.Store(staysDown)
				return err
			}}
		}
	}
	crashing := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer crashing.Close()
	crashStore := func(c *Config) { c.Store = &url.URL{Scheme: "http", Host: crashing.Listener.Addr().String()} }
	s := &shelf{buckets: map[string]bool{}}
	for _, row := range []struct {
		name, method, target string
		fault                func(*Config)
		retryAfter, message  string
	}{
		{"a write does not reach the server", "DELETE", "/bucket/k", failServer("DELETE", unreachable, false), "1", "cannot be reached"},
		{"a read times out", "GET", "/bucket/k", failServer("GET", context.DeadlineExceeded, false), "1", "in time"},
		{"a write times out", "DELETE", "/bucket/k", failServer("DELETE", context.DeadlineExceeded, false), "", "in time"},
		{"the store does not confirm a write", "PUT", "/retry-unconfirmed", crashStore, "", "may have applied"},
		{"a bucket's creation is rolled back", "PUT", "/retry-undone", failServer("PUT", unreachable, false), "1", "<Message>The S3 server cannot"},
		{"a bucket's creation times out", "PUT", "/retry-late", failServer("PUT", context.DeadlineExceeded, false), "", "in time"},
		{"a bucket's record remains", "PUT", "/retry-reserved", failServer("PUT", unreachable, true), "", "applied in part"},
	} {
		response, err := http.DefaultClient.Do(request(t, as, row.method, front(t, &server{answer: s.answer}, withStore(t), row.fault), row.target, sigv4.HexBody(nil), nil))
		if err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if got := response.Header.Get("Retry-After"); response.StatusCode != 503 || got != row.retryAfter || !strings.Contains(string(text), row.message) {
			t.Errorf("%s: %d with Retry-After %q: %s", row.name, response.StatusCode, got, text)
		}
	}
	healthy := front(t, &server{answer: s.answer}, withStore(t))
	if status, text := send(t, request(t, as, "PUT", healthy, "/retry-reserved", sigv4.HexBody(nil), nil)); status != 200 || !s.buckets["retry-reserved"] {
		t.Errorf("the repetition does not create the bucket: %d %s", status, text)
	}
	send(t, request(t, as, "DELETE", healthy, "/retry-reserved", sigv4.HexBody(nil), nil))
}

func TestAnSTSCallThatGetsNoTurnCanBeRetried(t *testing.T) {
	t.Parallel()
	g := &Gateway{config: Config{Store: &url.URL{Scheme: "http", Host: "store"}}}
	g.proof.Store(&gatewayProof{fetched: time.Now()})
	response := httptest.NewRecorder()
	g.newStore(faultyTransport{func(*http.Request) error { return failover.ErrBusy }}).ServeHTTP(response, httptest.NewRequest("POST", "/", nil))
	if response.Code != 503 || response.Header().Get("Retry-After") == "" || !strings.Contains(response.Body.String(), "Too many STS calls") {
		t.Errorf("%d %s", response.Code, response.Body)
	}
}
