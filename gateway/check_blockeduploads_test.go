package gateway

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/wait"
)

// pacedReader passes 32 KiB after each pause.
type pacedReader struct {
	io.Reader
	pause time.Duration
}

func (r pacedReader) Read(b []byte) (int, error) {
	time.Sleep(r.pause)
	n, err := io.ReadFull(r.Reader, b[:min(len(b), 32<<10)])
	if n > 0 {
		return n, nil
	}
	return 0, err
}

func TestOnlyAnUploadThatTheServerDoesNotAcceptTimesOut(t *testing.T) {
	t.Parallel()
	certified := httptest.NewTLSServer(nil)
	certified.Close()
	for _, scheme := range []string{"http", "https"} {
		for name, row := range map[string]struct {
			client, server      time.Duration // their pauses
			isBlocked, timesOut bool
		}{
			"a hung server":      {0, time.Hour, true, true},
			"a very slow server": {0, 4 * time.Minute, true, false},
			"a slow server":      {0, time.Second, false, false},
			"a slow client":      {10 * time.Minute, 0, false, false},
		} {
			t.Run(scheme+", "+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					const size = 256 << 10
					near, far := net.Pipe()
					defer time.Sleep(24 * time.Hour) // the server finishes
					defer far.Close()
					if scheme == "https" {
						far = tls.Server(far, certified.TLS)
					}
					go func() {
						if r, err := http.ReadRequest(bufio.NewReader(far)); err == nil {
							io.CopyN(struct{ io.Writer }{io.Discard}, pacedReader{r.Body, row.server}, size/2)
							io.Copy(io.Discard, r.Body)
							io.WriteString(far, "HTTP/1.1 204 No Content\r\n\r\n")
						}
					}()
					transport := NewTransport()
					transport.TLSClientConfig = certified.Client().Transport.(*http.Transport).TLSClientConfig
					transport.DialContext = func(context.Context, string, string) (net.Conn, error) { return newBulkConn(near), nil }
					r, _ := http.NewRequest("PUT", scheme+"://127.0.0.1/b/k", pacedReader{bytes.NewReader(make([]byte, size)), row.client})
					r.ContentLength = size
					s, _ := newBackendServer(Config{Backend: r.URL, Key: sigv4.Credentials{AccessKeyID: backendKey}})
					_ = (&exchange{backend: s, server: &dialect{}}).admitUpload(r, &stoppableBody{})
					time.AfterFunc(4200*time.Millisecond, func() {
						if got := s.blockedUploads.Load(); (got == 1) != row.isBlocked {
							t.Errorf("%d uploads count as blocked", got)
						}
					})
					began := time.Now() // on the virtual clock
					_, err := transport.RoundTrip(r)
					if (err != nil) != row.timesOut || s.blockedUploads.Load() != 0 {
						t.Fatalf("%v, with %d blocked uploads", err, s.blockedUploads.Load())
					}
					if row.timesOut {
						told := (&exchange{in: r, backend: s, gateway: &Gateway{config: s.config}}).mapBackendError(err)
						if !strings.Contains(told.Error(), "did not respond in time") || time.Since(began).Round(time.Minute) != serverTimeout {
							t.Errorf("after %v, the client gets %v for %v", time.Since(began), told, err)
						}
					}
				})
			})
		}
	}
}

func TestUploadsAreRejectedOnlyWhileManyAreBlockedAtAFailingServer(t *testing.T) {
	t.Parallel()
	as := user(t, "uploader", everything)
	hung, resume := context.WithCancel(t.Context())
	var uploads sync.WaitGroup
	defer uploads.Wait()
	defer resume()
	f := newFront(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/b/hung" {
			<-hung.Done()
			panic(http.ErrAbortHandler)
		}
		io.Copy(io.Discard, r.Body)
	}))
	f.Start()
	s := f.Config.Handler.(*Gateway).first
	content := make([]byte, 64<<20) // exceeds the buffers of a socket
	block := func(count, total int64) {
		for range count {
			r := request(t, as, "PUT", f.URL, "/b/hung", sigv4.UnsignedPayload, bytes.NewReader(content))
			uploads.Go(func() {
				if response, err := http.DefaultClient.Do(r.WithContext(hung)); err == nil {
					response.Body.Close()
				}
			})
		}
		wait.Until(t, "the uploads are blocked", func() bool { return s.blockedUploads.Load() == total })
	}
	upload := func(size int) int {
		status, _ := send(t, request(t, as, "PUT", f.URL, "/b/k", sigv4.UnsignedPayload, bytes.NewReader(content[:size])))
		return status
	}
	wantAccepted := func(when string, size int) {
		if status := upload(size); status != http.StatusOK {
			t.Errorf("%s: status %d", when, status)
		}
	}
	failing := errors.New("does not respond")
	s.unreachable.set(failing)
	block(maxBlockedUploads-1, maxBlockedUploads-1)
	wantAccepted("below the limit", 1<<20)
	block(1, maxBlockedUploads)
	wait.Until(t, "an upload gets 503", func() bool { return upload(1<<20) == http.StatusServiceUnavailable })
	wantAccepted("without a body", 0)
	s.unreachable.set(nil)
	wantAccepted("while the check passes", 1<<20)
	s.unreachable.set(failing)
	resume()
	block(0, 0)
	wantAccepted("after the blocked uploads have ended", 1<<20)
}
