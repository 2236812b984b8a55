package clients_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/frontend"
)

// TestAProxyWaitsLongerForItsServerThanForAFrozenSidecar holds a request at the S3 server until later requests have timed out at
// the sidecar.
func TestAProxyWaitsLongerForItsServerThanForAFrozenSidecar(t *testing.T) {
	t.Parallel()
	var all sync.WaitGroup // the subtests only wait, so -parallel should not limit them
	impatient := haproxy   // its four attempts would take two minutes
	impatient.edit = "s/timeout = 30000/timeout = 7500/"
	for _, p := range []deployed{nginx, caddy, impatient} {
		all.Go(func() { t.Run(p.program, p.testFrozenSidecar) })
	}
	all.Wait()
}

func TestAProxyWaitsForTheLongestDelayOfARateLimit(t *testing.T) {
	t.Parallel()
	var all sync.WaitGroup
	for _, p := range []deployed{nginx, caddy, haproxy} {
		all.Go(func() { t.Run(p.program, p.testDelayingSidecar) })
	}
	all.Wait()
}

func (p deployed) testDelayingSidecar(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	sidecar := frontend.New(frontend.Config{Proxy: &frontend.Nginx}, insideAuthorizer)
	url := p.startWithSidecar(t, server.Listener.Addr().String(), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.Header.Get("Authorization"), "AWS4") {
			time.Sleep(25 * time.Second) // as docs/accounts.md states
		}
		sidecar.ServeHTTP(w, r)
	}))
	download := startRequest(t, http.MethodGet, url+"/bucket/a", "")
	deletion := startRequest(t, http.MethodPost, url+"/bucket?delete=", "<Delete><Object><Key>a</Key></Object></Delete>")
	if status := <-download; status != http.StatusOK {
		t.Errorf("GetObject got %d", status)
	}
	if status := <-deletion; status >= http.StatusInternalServerError {
		t.Errorf("DeleteObjects got %d", status)
	}
}

func (p deployed) testFrozenSidecar(t *testing.T) {
	frozen, thawed := make(chan struct{}), make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/bucket/slow" {
			close(frozen)
			<-thawed
		}
	}))
	defer server.Close()
	sidecar := frontend.New(frontend.Config{Proxy: &frontend.Nginx}, insideAuthorizer)
	url := p.startWithSidecar(t, server.Listener.Addr().String(), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-frozen:
			<-thawed
		default:
		}
		sidecar.ServeHTTP(w, r)
	}))

	slow := startRequest(t, http.MethodGet, url+"/bucket/slow", "")
	select {
	case <-frozen:
	case status := <-slow:
		t.Fatalf("the first request got %d before it reached the server", status)
	}
	for name, response := range map[string]<-chan int{
		"GetObject":     startRequest(t, http.MethodGet, url+"/bucket/a", ""),
		"DeleteObjects": startRequest(t, http.MethodPost, url+"/bucket?delete=", "<Delete><Object><Key>a</Key></Object></Delete>"),
	} {
		if status := <-response; status != http.StatusServiceUnavailable && status != http.StatusGatewayTimeout {
			t.Errorf("%s got %d, want 503 or 504", name, status)
		}
	}
	close(thawed)
	if status := <-slow; status != http.StatusOK {
		t.Errorf("the request at the slow server got %d", status)
	}
	if status := <-startRequest(t, http.MethodGet, url+"/bucket/a", ""); status != http.StatusOK {
		t.Errorf("after the sidecar has resumed, a request got %d", status)
	}
}

// startRequest sends a request of the root user in the background. The channel receives its status, or 0 after an error.
func startRequest(t *testing.T, method, url, body string) <-chan int {
	r, err := http.NewRequest(method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if err := sigv4.Sign(r, signer(inside.root), "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
		t.Fatal(err)
	}
	status := make(chan int, 1)
	go func() {
		defer close(status)
		response, err := (&http.Client{Timeout: 90 * time.Second}).Do(r)
		if err != nil {
			t.Error(err)
			return
		}
		defer response.Body.Close()
		_, _ = io.Copy(io.Discard, response.Body)
		status <- response.StatusCode
	}()
	return status
}
