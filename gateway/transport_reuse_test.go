package gateway

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
)

type brokenKey struct{}

// startFragileServer starts a server that behaves like MinIO after a timeout: once it has failed a request, it responds to all
// others on that connection with 499. It fails a request with the status in its key.
func startFragileServer(t *testing.T, isSecure bool, document string) *httptest.Server {
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		isBroken := r.Context().Value(brokenKey{}).(*atomic.Bool)
		status, _ := strconv.Atoi(strings.TrimPrefix(r.URL.Path, "/bucket/"))
		if isBroken.Load() {
			status = statusClientClosed
		}
		if status > http.StatusOK {
			isBroken.Store(true)
			w.WriteHeader(status)
			io.WriteString(w, document)
		}
	}))
	s.Config.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
		return context.WithValue(ctx, brokenKey{}, new(atomic.Bool))
	}
	startServer(t, s, isSecure)
	return s
}

func startServer(t *testing.T, s *httptest.Server, isSecure bool) {
	if isSecure {
		s.StartTLS()
	} else {
		s.Start()
	}
	t.Cleanup(s.Close)
}

// withBackend makes a gateway use a server through at most one connection, so that a request waits for that of another.
func withBackend(s *httptest.Server) func(*Config) {
	return func(c *Config) {
		transport := NewTransport()
		transport.MaxConnsPerHost = 1
		transport.TLSClientConfig = s.Client().Transport.(*http.Transport).TLSClientConfig
		c.Transport = transport
		c.Backend, _ = url.Parse(s.URL)
	}
}

var streamedBody = strings.Repeat("x", 2*maxSmallUpload)

func TestABrokenConnectionIsNotReused(t *testing.T) {
	t.Parallel()
	as := user(t, "reuser", everything)
	for _, isSecure := range []bool{false, true} {
		for _, document := range []string{"", "<Error><Code>RequestTimeout</Code></Error>"} {
			front := front(t, nil, withBackend(startFragileServer(t, isSecure, document)))
			for _, row := range []struct{ method, key, body, want string }{
				{"PUT", "503", streamedBody, document},
				{"PUT", "499", streamedBody, "ServiceUnavailable"},
				{"PUT", "499", "small", "ServiceUnavailable"},
				{"GET", "499", "", "ServiceUnavailable"},
				{"HEAD", "499", "", ""},
				{"DELETE", "499", "", "ServiceUnavailable"},
			} {
				status, text := send(t, request(t, as, row.method, front, "/bucket/"+row.key, sigv4.UnsignedPayload, strings.NewReader(row.body)))
				if status != http.StatusServiceUnavailable || !strings.Contains(text, row.want) {
					t.Errorf("TLS %t: %s %s: %d %s", isSecure, row.method, row.key, status, text)
				}
				if status, _ := send(t, request(t, as, row.method, front, "/bucket/200", sigv4.UnsignedPayload, strings.NewReader(row.body))); status != http.StatusOK {
					t.Errorf("TLS %t, document %q: after %s %s, the next request gets %d", isSecure, document, row.method, row.key, status)
				}
			}
		}
	}
}

func TestAnUploadThatGetsARetiredConnectionTakesAnother(t *testing.T) {
	t.Parallel()
	as := user(t, "successor", everything)
	for _, isSecure := range []bool{false, true} {
		front := front(t, nil, withBackend(startFragileServer(t, isSecure, "<Error><Code>SlowDown</Code></Error>")))
		var clients sync.WaitGroup
		for _, want := range []int{200, 503, 200, 503} {
			clients.Go(func() {
				for range 10 {
					if status, text := send(t, request(t, as, "PUT", front, "/bucket/"+strconv.Itoa(want), sigv4.UnsignedPayload, strings.NewReader(streamedBody))); status != want {
						t.Errorf("TLS %t: %d %s, want %d", isSecure, status, text, want)
					}
				}
			})
		}
		clients.Wait()
	}
}

func TestAnInterruptedUploadEndsWithAResetOnlyWhereACloseWouldStoreIt(t *testing.T) {
	t.Parallel()
	as := user(t, "interrupter", everything)
	for _, isSecure := range []bool{false, true} {
		for _, hazards := range []compat.Hazard{0, compat.StoresTruncatedUploads} {
			results := make(chan error)
			s := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				results <- nil
				_, err := io.Copy(io.Discard, r.Body)
				results <- err
			}))
			startServer(t, s, isSecure)
			f := newFront(t, nil, withBackend(s))
			f.Config.Handler.(*Gateway).first.detected.Load().Hazards = hazards
			f.Start()
			stalled, leave := io.Pipe()
			r := request(t, as, "PUT", f.URL, "/bucket/k", sigv4.UnsignedPayload, io.MultiReader(strings.NewReader(streamedBody), stalled))
			r.ContentLength = int64(2 * len(streamedBody))
			go http.DefaultClient.Do(r) // fails when the client leaves
			<-results
			leave.Close()
			if err := <-results; errors.Is(err, syscall.ECONNRESET) != (hazards != 0) {
				t.Errorf("TLS %t, hazards %v: the server's read ends with %v", isSecure, hazards, err)
			}
		}
	}
}
