package clients_test

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/frontend"
)

// Each of the two protections suffices: the sidecar's header for a configuration of an earlier release, and the configuration for an
// earlier sidecar or a cache that ignores the header.
func TestNginxNeverReusesADecisionBelowAnInheritedCache(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	for name, edit := range map[string]string{
		"without proxy_cache off": "/proxy_cache off/d",
		"ignoring Cache-Control":  "s,^http {,& proxy_ignore_headers Cache-Control;,",
	} {
		t.Run(name, func(t *testing.T) {
			caching := nginx
			caching.edit = edit + "; s,^http {,& proxy_cache_path " + t.TempDir() + " keys_zone=site:1m; proxy_cache site; proxy_cache_valid 200 10m;," +
				"; s,^worker_processes,user root; &,"
			url := caching.startWithSidecar(t, server.Listener.Addr().String(), frontend.New(frontend.Config{Proxy: &frontend.Nginx}, insideAuthorizer))
			if status := <-startRequest(t, http.MethodGet, url+"/bucket/a", ""); status != http.StatusOK {
				t.Fatalf("the allowed request got %d", status)
			}
			anonymous, _ := http.NewRequest(http.MethodDelete, url+"/bucket/b", nil)
			if response := sendAndClose(t, anonymous); response.StatusCode != http.StatusForbidden {
				t.Errorf("an anonymous deletion got %d", response.StatusCode)
			}
		})
	}
}

func TestADownloadHasOnlyItsOwnCacheControl(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Cache-Control", "max-age=60") }))
	defer server.Close()
	for _, p := range []deployed{nginx, caddy, haproxy} {
		t.Run(p.program, func(t *testing.T) {
			url := p.startWithSidecar(t, server.Listener.Addr().String(), frontend.New(frontend.Config{Proxy: &frontend.Nginx}, insideAuthorizer))
			r, _ := http.NewRequest(http.MethodGet, url+"/bucket/a", nil)
			if err := sigv4.Sign(r, signer(inside.root), "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
				t.Fatal(err)
			}
			if got := sendAndClose(t, r).Header.Values("Cache-Control"); len(got) != 1 || got[0] != "max-age=60" {
				t.Errorf("the download has %q", got)
			}
		})
	}
}

func sendAndClose(t *testing.T, r *http.Request) *http.Response {
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	return response
}
