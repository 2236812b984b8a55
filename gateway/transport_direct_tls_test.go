package gateway

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/transfer"
)

// corkedConn sends what was written to it only before a read, so that several TLS records arrive together.
type corkedConn struct {
	net.Conn
	pending bytes.Buffer
}

func (c *corkedConn) Write(p []byte) (int, error) { return c.pending.Write(p) }

func (c *corkedConn) Read(p []byte) (int, error) {
	if _, err := c.pending.WriteTo(c.Conn); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

// TLS reads ahead, so the socket does not show such a response.
func TestAnUnsolicitedResponseInsideTLSReachesNoClient(t *testing.T) {
	t.Parallel()
	for name, first := range map[string][]string{
		"in the same record": {okWith("one") + okWith("forged")},
		"in the next record": {okWith("one"), okWith("forged")},
	} {
		t.Run(name, func(t *testing.T) {
			s := script(t, "https")
			go func() { // ends with the listener
				for records := first; ; records = []string{okWith("two")} {
					conn, err := s.listener.Accept()
					if err != nil {
						return
					}
					defer conn.Close()
					go respondInOnePacket(s.play(&corkedConn{Conn: conn}), records)
				}
			}()
			s.want(s.ask(t.Context(), "GET"), "200 one")
			s.want(s.ask(t.Context(), "GET"), "200 two")
		})
	}
}

func respondInOnePacket(conn played, records []string) {
	if _, err := http.ReadRequest(conn.in); err != nil {
		return
	}
	for _, record := range records {
		_, _ = io.WriteString(conn, record) // the client reports a failure
	}
	_, _ = io.Copy(io.Discard, conn.in)
}

func TestTheDirectPathVerifiesTheServersCertificate(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*tls.Config){
		"an unknown authority": func(c *tls.Config) { c.RootCAs = nil },
		"another name":         func(c *tls.Config) { c.ServerName = "other.invalid" },
		"an expired one":       func(c *tls.Config) { c.Time = func() time.Time { return time.Now().AddDate(200, 0, 0) } },
	} {
		t.Run(name, func(t *testing.T) {
			s := script(t, "https")
			next := s.transport.next.Clone()
			change(next.TLSClientConfig)
			s.transport = withDirect(&Config{Backend: &url.URL{Scheme: "https", Host: s.transport.host}, Transport: next}).(*direct)
			got := s.ask(t.Context(), "GET")
			s.accept().awaitClose()
			s.want(got, "error: tls: failed to verify certificate")
		})
	}
}

func TestAnUntrustedServerIsUnreachable(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the server received a request") }))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	gateway := front(t, nil, func(c *Config) { c.Backend = &url.URL{Scheme: "https", Host: server.Listener.Addr().String()} })
	as := user(t, "untrusting", everything)
	for _, method := range []string{"GET", "PUT", "DELETE"} { // directly, and through net/http
		status, text := send(t, request(t, as, method, gateway, "/bucket/k", sigv4.UnsignedPayload, nil))
		if status != http.StatusServiceUnavailable || !strings.Contains(text, "cannot be reached") {
			t.Errorf("%s: %d %s", method, status, text)
		}
	}
}

func TestAServerThatEndsTheHandshakeIsUnreachable(t *testing.T) {
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() { // ends with the listener
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Close()
		}
	}()
	gateway := front(t, nil, func(c *Config) { c.Backend = &url.URL{Scheme: "https", Host: listener.Addr().String()} })
	as := user(t, "interrupted", everything)
	for _, method := range []string{"GET", "PUT", "DELETE"} { // directly, and through net/http
		status, text := send(t, request(t, as, method, gateway, "/bucket/k", sigv4.UnsignedPayload, nil))
		if status != http.StatusServiceUnavailable || !strings.Contains(text, "cannot be reached") {
			t.Errorf("%s: %d %s", method, status, text)
		}
	}
}

func TestASilentServerEndsTheHandshake(t *testing.T) {
	t.Parallel()
	s := script(t, "https")
	s.transport.next.TLSHandshakeTimeout = time.Millisecond
	_, err := s.transport.RoundTrip(s.request(t.Context(), "GET"))
	if failed, is := errors.AsType[net.Error](err); !is || !failed.Timeout() {
		t.Errorf("%v, want a timeout", err)
	}
	conn, err := s.listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Minute)) // a test that fails ends
	if _, err := io.Copy(io.Discard, conn); err != nil {
		t.Errorf("the connection stays open: %v", err)
	}
}

func TestATransportWithItsOwnTLSIsNotBypassed(t *testing.T) {
	t.Parallel()
	next := NewTransport()
	next.DialTLSContext = func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed }
	if got := withDirect(&Config{Backend: &url.URL{Scheme: "https", Host: "s3"}, Transport: next}); got != next {
		t.Errorf("the transport is a %T", got)
	}
}

// The server prefers HTTP/2, which the transport's configuration offers. A large download must be decrypted, not spliced.
func TestObjectsOfAnHTTPSServerShareOneConnection(t *testing.T) {
	t.Parallel()
	var connections atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		size, _ := strconv.Atoi(strings.TrimPrefix(r.URL.Path, "/bucket/"))
		w.Header().Set("Content-Length", strconv.Itoa(size))
		_, _ = w.Write(bulkContent[:size]) // the client notices a failure
	}))
	server.EnableHTTP2 = true
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			connections.Add(1)
		}
	}
	server.StartTLS()
	defer server.Close()
	gateway := front(t, nil, func(c *Config) {
		transport := NewTransport()
		transport.TLSClientConfig = server.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
		transport.TLSClientConfig.NextProtos = []string{"h2", "http/1.1"}
		c.Transport, c.Backend = transport, &url.URL{Scheme: "https", Host: server.Listener.Addr().String()}
	})
	as := user(t, "encrypted", everything)
	for _, size := range []int{1, 4 << 10, 2 * transfer.LargeBuffer, 0} {
		if status, text := send(t, request(t, as, "PUT", gateway, "/bucket/0", sigv4.UnsignedPayload, strings.NewReader("small"))); status != 200 {
			t.Errorf("an upload: %d %s", status, text)
		}
		status, text := send(t, request(t, as, "GET", gateway, "/bucket/"+strconv.Itoa(size), sigv4.UnsignedPayload, nil))
		if status != 200 || text != string(bulkContent[:size]) {
			t.Errorf("a download of %d bytes: %d with %d bytes", size, status, len(text))
		}
	}
	if got := connections.Load(); got != 1 {
		t.Errorf("the gateway opened %d connections", got)
	}
}
