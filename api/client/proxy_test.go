package client

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/subprocess"
)

// setProxy sets the variables, which a process reads only once.
func setProxy(t *testing.T, url string) {
	t.Setenv("HTTP_PROXY", url)
	t.Setenv("HTTPS_PROXY", url)
	t.Setenv("NO_PROXY", "exempt.invalid")
}

func TestAFailureAtAProxyNamesItWithoutItsPassword(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer proxy.Close()
	address := proxy.Listener.Addr().String()
	setProxy(t, "http://ann:proxy-secret@"+address)
	check := func(call string, err error) {
		t.Helper()
		want := "through the proxy " + address + "; to connect directly, add store.invalid to NO_PROXY"
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "proxy-secret") {
			t.Errorf("%s: %v", call, err)
		}
	}
	callAll := func() {
		for _, endpoint := range []string{"http://store.invalid", "https://store.invalid"} {
			c, err := New(Config{Endpoint: endpoint, Credentials: Credentials{AccessKeyID: "AKIA", SecretAccessKey: "s"}})
			if err != nil {
				t.Fatal(err)
			}
			_, err = Get(t.Context(), c, v1.GetCaller)
			check("a call", err)
			_, err = c.Ready(t.Context())
			check("readiness", err)
			check("a snapshot", c.SaveSnapshot(t.Context(), io.Discard, false))
			check("S3", c.CheckS3(t.Context(), endpoint, region))
		}
		token := filepath.Join(t.TempDir(), "token")
		if err := os.WriteFile(token, []byte("token"), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := assumeWithWebIdentity(t.Context(), "https://store.invalid", "role", "", token)
		check("a web identity", err)
	}
	callAll()
	proxy.Close()
	callAll()
	if got := describeProxy(httptest.NewRequest(http.MethodGet, "https://exempt.invalid", nil)); got != "" {
		t.Errorf("a host in NO_PROXY: %q", got)
	}
}

func TestAPasswordThatIsParsedAsAPortIsNotShown(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	setProxy(t, "http://ann:1234/56@proxy.invalid:3128")
	if got := describeProxy(httptest.NewRequest(http.MethodGet, "https://store.invalid", nil)); got == "" || strings.Contains(got, "1234") {
		t.Errorf("got %q", got)
	}
}

func TestAClientCanIgnoreTheProxy(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.IsAbs() {
			w.WriteHeader(http.StatusForbidden) // the request was meant for a proxy
		}
	}))
	defer store.Close()
	setProxy(t, store.URL)
	endpoint := strings.Replace(store.URL, "127.0.0.1", "0.0.0.0", 1) // this host too, but loopback is never sent to a proxy
	for _, ignoresProxy := range []bool{false, true} {
		c, err := New(Config{Endpoint: endpoint, IgnoresProxy: ignoresProxy})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := c.Ready(t.Context()); (err == nil) != ignoresProxy {
			t.Errorf("IgnoresProxy is %v: %v", ignoresProxy, err)
		}
		_, err = c.JSON(t.Context(), http.MethodGet, "/v1/whoami", nil, nil)
		if err == nil || strings.Contains(err.Error(), "NO_PROXY") == ignoresProxy {
			t.Errorf("IgnoresProxy is %v, and the response is not from a store: %v", ignoresProxy, err)
		}
	}
}
