package gateway

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/health"
)

// TestReadyzNamesAnS3ServerThatDoesNotAnswer, and fails only where it is asked to.
func TestReadyzNamesAnS3ServerThatDoesNotAnswer(t *testing.T) {
	t.Parallel()
	status := http.StatusForbidden
	s3 := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
	defer s3.Close()
	backend, err := url.Parse(s3.URL)
	if err != nil {
		t.Fatal(err)
	}
	g, err := New(Config{Sidecar: lenient{}, Backend: backend, Key: sigv4.Credentials{AccessKeyID: "key"}})
	if err != nil {
		t.Fatal(err)
	}
	want := func(when string, needsServer bool, code int, names bool) {
		t.Helper()
		w := httptest.NewRecorder()
		g.Health(func() []health.Finding { return nil }, needsServer, http.NotFoundHandler()).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz", nil))
		if w.Code != code || strings.Contains(w.Body.String(), backend.Host) != names {
			t.Errorf("%s, /readyz answers %d %q; it needs the server: %v", when, w.Code, w.Body, needsServer)
		}
	}
	want("while it runs", false, 200, false)
	want("while it runs", true, 200, false)
	status = http.StatusBadGateway
	want("while its proxy finds it dead", true, 503, true)
	backend.Host = unusedURL(t).Host
	want("when it is dead", false, 200, true)
	want("when it is dead", true, 503, true)
}

// respondLikeCeph ends the response to `HEAD /` with an empty chunk, which HTTP forbids. Ceph sends that chunk in a
// separate write. Here it arrives after the next request.
func respondLikeCeph(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodHead {
		return
	}
	conn, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(err)
	}
	defer conn.Close()
	_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
	if _, err := http.ReadRequest(buffered.Reader); err == nil {
		_, _ = io.WriteString(conn, "0\r\n\r\n"+okWith(""))
	}
}

func TestAHealthCheckDoesNotBreakTheNextRequest(t *testing.T) {
	t.Parallel()
	ceph := httptest.NewServer(http.HandlerFunc(respondLikeCeph))
	defer ceph.Close()
	proxy := httptest.NewServer(httputil.NewSingleHostReverseProxy(backend(ceph.Listener.Addr().String())))
	defer proxy.Close()
	for name, server := range map[string]*httptest.Server{"directly": ceph, "through a proxy": proxy} {
		s, err := newBackendServer(Config{Backend: backend(server.Listener.Addr().String()), Key: sigv4.Credentials{AccessKeyID: "key"}})
		if err != nil {
			t.Fatal(err)
		}
		if err := s.reach(t.Context()); err != nil {
			t.Fatal(err)
		}
		response, _, err := s.requestRoot(t.Context(), true)
		if err != nil {
			t.Errorf("%s, the next request fails: %v", name, err)
		} else if response.StatusCode != http.StatusOK {
			t.Errorf("%s, the next request gets %s", name, response.Status)
		}
	}
}
