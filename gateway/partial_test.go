package gateway

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

func TestAnInterruptedBucketDeletionReportsItsProgressAndCanBeRepeated(t *testing.T) {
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
	if _, remains := shared.node.View().Bucket("interrupted"); remains {
		t.Error("the repetition does not delete the record")
	}
}
