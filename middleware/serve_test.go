package middleware

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/wait"
)

// startServing runs [Serve], and returns the channel of its result.
func (s *site) startServing(server *http.Server) <-chan error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(s.t, err)
	s.url = "http://" + listener.Addr().String()
	result := make(chan error, 1)
	go func() { result <- Serve(s.ctx, server, listener, s.config) }()
	s.t.Cleanup(func() { server.Close() })
	return result
}

func TestServeFinishesAndBillsTheRunningRequests(t *testing.T) {
	for name, want := range map[string]error{"the context": nil, "Shutdown": http.ErrServerClosed} {
		t.Run(name, func(t *testing.T) {
			forEachDecider(t, func(t *testing.T, s *site) {
				started, resume := make(chan struct{}), make(chan struct{})
				server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if r.Method == http.MethodPut && r.URL.Path == "/docs/a" {
						close(started)
						<-resume
					}
					s.objects.ServeHTTP(w, r)
				})}
				result := s.startServing(server)
				upload := s.newUploads(strings.Clone)["signed chunks"]
				status := make(chan int, 1)
				go func() {
					got, _, _ := send(http.DefaultClient, upload)
					status <- got
				}()
				<-started
				if want == nil {
					s.cancel()
				} else {
					go server.Shutdown(context.Background())
				}
				wait.Until(t, "the listener is closed", func() bool {
					conn, err := net.Dial("tcp", upload.URL.Host)
					return err != nil || conn.Close() != nil
				})
				close(resume)
				if err := <-result; !errors.Is(err, want) {
					t.Errorf("Serve returns %v", err)
				}
				var received uint64
				for _, row := range s.authorizer.Usage(100) {
					received += row.Received
				}
				if got := <-status; got != http.StatusOK || received != uint64(upload.ContentLength) {
					t.Errorf("the upload gets %d, and %d of its %d bytes are billed", got, received, upload.ContentLength)
				}
				s.expectContent("docs/a", content)
			})
		})
	}
}

func TestOnlyPublicRoutesBypassAuthorization(t *testing.T) {
	t.Parallel()
	s := startSite(t, true)
	s.config.Public = http.NewServeMux()
	s.config.Public.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	s.startServing(&http.Server{Handler: s.objects})
	s.expect(s.newRequest(anonymous, "GET /healthz", ""), http.StatusNoContent)
	s.expect(s.newRequest(s.Root, "PUT /docs/healthz", content), http.StatusOK)
	s.expect(s.newRequest(anonymous, "GET /docs/healthz", ""), http.StatusForbidden)
	s.expect(s.newRequest(anonymous, "DELETE /docs/healthz", ""), http.StatusForbidden)
	s.expect(s.newRequest(anonymous, "PUT /healthz", ""), http.StatusForbidden)
	s.expectContent("docs/healthz", content)
}

func TestServeUsesTheTLSOfItsServer(t *testing.T) {
	t.Parallel()
	s := startSite(t, true)
	issuer := httptest.NewTLSServer(nil)
	defer issuer.Close()
	s.startServing(&http.Server{Handler: s.objects, TLSConfig: &tls.Config{Certificates: issuer.TLS.Certificates}})
	s.url = strings.Replace(s.url, "http", "https", 1)
	if status, _, err := send(issuer.Client(), s.newRequest(s.Root, "PUT /docs/a", content)); status != http.StatusOK {
		t.Errorf("status %d: %v", status, err)
	}
}

func TestServeRejectsAServerWithoutItsOwnHandler(t *testing.T) {
	t.Parallel()
	s := startSite(t, true)
	for _, h := range []http.Handler{nil, s.wrap(s.objects)} {
		if err := <-s.startServing(&http.Server{Handler: h}); err == nil || !strings.Contains(err.Error(), "its own server") {
			t.Errorf("%T: %v", h, err)
		}
	}
}

func TestServeRejectsPublicRoutesThatMatchAnArbitraryKey(t *testing.T) {
	t.Parallel()
	for pattern, isRejected := range map[string]bool{
		"/": true, "GET /": true, "HEAD /": true, "PUT /{bucket}/{key...}": true, "DELETE /{bucket}/{key}": true, "POST /{bucket}/": true, "GET /{key}": true,
		"GET /healthz": false, "GET /{$}": false, "/static/": false, "OPTIONS /": false, "status.example.org/": false,
	} {
		config := Config{Store: "http://127.0.0.1:1", Socket: t.TempDir() + "/none", Public: http.NewServeMux()}
		config.Public.Handle(pattern, http.NotFoundHandler())
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		err = Serve(ctx, &http.Server{Handler: http.NotFoundHandler()}, listener, config)
		if (err != nil) != isRejected || isRejected && !strings.Contains(err.Error(), pattern) {
			t.Errorf("%s: %v", pattern, err)
		}
	}
}
