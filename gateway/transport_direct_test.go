package gateway

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
)

// scripted is a server whose side of each connection the test plays, and the transport of a gateway to it.
type scripted struct {
	*testing.T
	listener  net.Listener
	transport *direct
	scheme    string
}

// overBothSchemes runs a test in parallel over HTTP and HTTPS.
func overBothSchemes(t *testing.T, test func(t *testing.T, scheme string)) {
	t.Parallel()
	for _, scheme := range []string{"http", "https"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			test(t, scheme)
		})
	}
}

// loopbackTLS returns the configurations of a server at 127.0.0.1 and of its clients.
var loopbackTLS = sync.OnceValues(func() (server, client *tls.Config) {
	s := httptest.NewTLSServer(nil)
	defer s.Close()
	return &tls.Config{Certificates: s.TLS.Certificates, DynamicRecordSizingDisabled: true}, s.Client().Transport.(*http.Transport).TLSClientConfig
})

// configure points a gateway to the server.
func (s *scripted) configure(c *Config) {
	transport := NewTransport()
	_, transport.TLSClientConfig = loopbackTLS()
	c.Backend, c.Transport = &url.URL{Scheme: s.scheme, Host: s.listener.Addr().String()}, transport
}

func script(t *testing.T, scheme string) *scripted {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	_ = listener.(*net.TCPListener).SetDeadline(time.Now().Add(time.Minute)) // a test that fails ends
	s := &scripted{T: t, listener: listener, scheme: scheme}
	var config Config
	s.configure(&config)
	s.transport = withDirect(&config).(*direct)
	return s
}

// played is the server's side of a connection.
type played struct {
	*testing.T
	net.Conn
	in *bufio.Reader
}

func (s *scripted) accept() played {
	s.Helper()
	conn, err := s.listener.Accept()
	if err != nil {
		s.Fatalf("no new connection: %v", err)
	}
	s.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute)) // the same
	return s.play(conn)
}

func (s *scripted) play(conn net.Conn) played {
	if s.scheme == "https" {
		server, _ := loopbackTLS()
		conn = tls.Server(conn, server)
	}
	return played{s.T, conn, bufio.NewReader(conn)}
}

// answer reads a request, and sends text.
func (p played) answer(text string) played {
	p.Helper()
	if _, err := http.ReadRequest(p.in); err != nil {
		p.Fatalf("no request: %v", err)
	}
	_, _ = io.WriteString(p, text) // the gateway may have had enough
	return p
}

// awaitClose fails if the gateway sends more on the connection instead of closing it.
func (p played) awaitClose() {
	p.Helper()
	b, err := p.in.ReadByte()
	if failed, is := errors.AsType[net.Error](err); err == nil || is && failed.Timeout() {
		p.Fatalf("the connection stays open: %q, %v", b, err)
	}
}

// ask returns the status and body of the answer, or "error: " and why there is none.
func (s *scripted) ask(ctx context.Context, method string, fields ...string) <-chan string {
	got := make(chan string, 1)
	go func() { // ends with the answer, or the connection
		answer, err := s.transport.RoundTrip(s.request(ctx, method, fields...))
		var body []byte
		if err == nil {
			defer answer.Body.Close()
			body, err = io.ReadAll(answer.Body)
		}
		if err != nil {
			got <- "error: " + err.Error()
			return
		}
		got <- fmt.Sprintf("%d %s", answer.StatusCode, body)
	}()
	return got
}

func (s *scripted) request(ctx context.Context, method string, fields ...string) *http.Request {
	r := &http.Request{Method: method, URL: &url.URL{Scheme: s.scheme, Host: s.transport.host, Path: "/b/k"}, Header: http.Header{}}
	for i := 0; i < len(fields); i += 2 {
		r.Header.Set(fields[i], fields[i+1])
	}
	return r.WithContext(ctx)
}

func (s *scripted) want(got <-chan string, begins string) {
	s.Helper()
	if text := <-got; !strings.HasPrefix(text, begins) {
		s.Fatalf("got %.200q, want %q", text, begins)
	}
}

func okWith(body string) string {
	return fmt.Sprintf("HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
}

// idle returns a connection that has had an answer.
func (s *scripted) idle() played {
	s.Helper()
	got := s.ask(s.Context(), "GET")
	conn := s.accept().answer(okWith("first"))
	s.want(got, "200 first")
	return conn
}

// TestAConnectionIsUsedAgainOnlyAfterAWholeAnswer, and after nothing else: the next request is another client's.
func TestAConnectionIsUsedAgainOnlyAfterAWholeAnswer(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		for _, row := range []struct {
			name, method, answer, want string
			again                      bool
		}{
			{"a body of a length", "GET", okWith("one"), "200 one", true},
			{"a body in chunks", "GET", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\none\r\n0\r\nA: b\r\n\r\n", "200 one", true},
			{"a HEAD", "HEAD", "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\n", "200 ", true},
			{"not modified", "GET", "HTTP/1.1 304 Not Modified\r\nContent-Length: 3\r\n\r\n", "304 ", true},
			{"interim answers", "GET", "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\n" + okWith("one"), "200 one", true},
			{"the server's last answer", "GET", "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 3\r\n\r\none", "200 one", false},
			{"a second answer", "GET", okWith("one") + okWith("forged"), "200 one", false},
			{"a body after a HEAD", "HEAD", okWith(okWith("forged")), "200 ", false},
			{"broken chunks", "GET", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n", "error", false},
			{"another protocol", "GET", "HTTP/1.1 101 Switching Protocols\r\n\r\n", "error", false},
			{"no HTTP", "GET", "SSH-2.0\r\n\r\n", "error", false},
			{"interim answers without end", "GET", strings.Repeat("HTTP/1.1 103 Early Hints\r\nLink: "+strings.Repeat("x", 1<<20)+"\r\n\r\n", 11) + okWith("one"), "error", false},
		} {
			t.Run(row.name, func(t *testing.T) {
				s := script(t, scheme)
				conn := s.idle()
				got := s.ask(t.Context(), row.method)
				conn.answer(row.answer)
				s.want(got, row.want)
				got = s.ask(t.Context(), "GET")
				if !row.again {
					conn.awaitClose()
					conn = s.accept()
				}
				conn.answer(okWith("two"))
				s.want(got, "200 two")
			})
		}
	})
}

// TestUnsolicitedResponseReachesNoClient, also if it comes while the connection is idle.
func TestUnsolicitedResponseReachesNoClient(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		s := script(t, scheme)
		_, _ = io.WriteString(s.idle(), "HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\n\r\n")
		raw, err := s.transport.idle[0].Conn.(*net.TCPConn).SyscallConn()
		if err == nil {
			err = raw.Read(arrived)
		}
		if err != nil {
			t.Fatal(err)
		}
		got := s.ask(t.Context(), "GET")
		go func() { // if there is a new connection; ends with the listener
			if conn, err := s.listener.Accept(); err == nil {
				defer conn.Close()
				far := s.play(conn)
				_, _ = http.ReadRequest(far.in)
				_, _ = io.WriteString(far, okWith("two"))
			}
		}()
		s.want(got, "200 two")
	})
}

// arrived reports whether a socket has something to read.
func arrived(fd uintptr) bool {
	_, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK)
	return err == nil
}

// TestARequestThatMeetsTheEndOfAnIdleConnectionIsSentOnceMore, and not if its answer has begun.
func TestARequestThatMeetsTheEndOfAnIdleConnectionIsSentOnceMore(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		s := script(t, scheme)
		s.idle().Close()
		conn := s.idle()

		got := s.ask(t.Context(), "GET")
		conn.answer("").Close()
		conn = s.accept().answer(okWith("again"))
		s.want(got, "200 again")

		got = s.ask(t.Context(), "GET")
		conn.answer("HTTP/1.1 408 Request Timeout\r\nContent-Length: 0\r\nConnection: close\r\n\r\n").Close()
		conn = s.accept().answer(okWith("again"))
		s.want(got, "200 again")

		got = s.ask(t.Context(), "GET")
		conn.answer("").Close()
		s.accept().answer("").Close()
		s.want(got, "error: unexpected EOF")

		for _, begun := range []string{"HTTP/1.1 200", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf"} {
			conn = s.idle()
			got = s.ask(t.Context(), "GET")
			conn.answer(begun).Close()
			s.want(got, "error: unexpected EOF")
		}
	})
}

// TestASlowServerIsNotAskedTwice: it would keep the client waiting twice as long.
func TestASlowServerIsNotAskedTwice(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		s := script(t, scheme)
		conn := s.idle()
		s.transport.next.ResponseHeaderTimeout = 50 * time.Millisecond
		s.transport.next.DialContext = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("asked twice") }
		_, err := s.transport.RoundTrip(s.request(t.Context(), "GET"))
		if failed, is := errors.AsType[net.Error](err); !is || !failed.Timeout() {
			t.Errorf("%v, want a timeout", err)
		}
		_, _ = http.ReadRequest(conn.in) // if it was sent in time
		conn.awaitClose()
	})
}

// TestABodyMayTakeAsLongAsItLikes: the timeout is for the head of an answer.
func TestABodyMayTakeAsLongAsItLikes(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		_, client := loopbackTLS()
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			next := NewTransport()
			next.DialContext = func(context.Context, string, string) (net.Conn, error) { return near, nil }
			next.TLSClientConfig = client
			s := &scripted{T: t, scheme: scheme}
			s.transport = withDirect(&Config{Backend: &url.URL{Scheme: scheme, Host: "127.0.0.1"}, Transport: next}).(*direct)
			got := s.ask(t.Context(), "GET")
			conn := s.play(far).answer("HTTP/1.1 200 OK\r\n\r\n")
			time.Sleep(2 * next.ResponseHeaderTimeout)
			_, _ = io.WriteString(conn, "late")
			conn.Close()
			s.want(got, "200 late")
		})
	})
}

// TestAClientThatLeavesEndsItsConnection, before the answer and within it, which is not read to its end.
func TestAClientThatLeavesEndsItsConnection(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		const endless = "HTTP/1.1 200 OK\r\nContent-Length: 1000000000000\r\n\r\nbegins"
		s := script(t, scheme)
		for _, sent := range []string{"", endless, "HTTP/1.1 200 OK\r\n\r\nends with the connection"} {
			conn := s.idle()
			ctx, cancel := context.WithCancel(t.Context())
			got := s.ask(ctx, "GET")
			conn.answer(sent)
			cancel()
			s.want(got, "error: context canceled")
			conn.awaitClose()
		}
		conn, closed := s.idle(), make(chan error)
		go func() { // awaited below
			answer, err := s.transport.RoundTrip(s.request(t.Context(), "GET"))
			if err == nil {
				err = answer.Body.Close()
			}
			closed <- err
		}()
		conn.answer(endless).awaitClose()
		if err := <-closed; err != nil {
			t.Error(err)
		}
	})
}

// TestTheEndOfARequestLeavesItsConnectionToTheNext: net/http cancels each when it has been answered.
func TestTheEndOfARequestLeavesItsConnectionToTheNext(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		s := script(t, scheme)
		conn := s.idle()
		for range 3 {
			ctx, cancel := context.WithCancel(t.Context())
			got := s.ask(ctx, "GET")
			conn.answer(okWith("next"))
			s.want(got, "200 next")
			cancel()
		}
	})
}

// TestIdleConnectionsAreBoundedInNumberAndTime as those of the transport are.
func TestIdleConnectionsAreBoundedInNumberAndTime(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		s := script(t, scheme)
		s.transport.next.MaxIdleConnsPerHost = 0
		s.idle().awaitClose()
		s.transport.next.MaxIdleConnsPerHost, s.transport.next.IdleConnTimeout = 1, time.Millisecond
		s.idle().awaitClose()
		s.transport.mu.Lock()
		defer s.transport.mu.Unlock()
		if len(s.transport.idle) > 0 {
			t.Error("a connection that has expired is kept")
		}
	})
}

// TestARefusalArrivesAlthoughTheRequestWasNotRead to its end.
func TestARefusalArrivesAlthoughTheRequestWasNotRead(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		s := script(t, scheme)
		got := s.ask(t.Context(), "GET", "X-Amz-Meta-Large", strings.Repeat("x", 32<<20)) // more than buffers on the way hold
		conn := s.accept()
		_, _ = conn.in.Peek(1)
		_, _ = io.WriteString(conn, "HTTP/1.1 431 Too Large\r\nContent-Length: 0\r\n\r\n")
		conn.Close()
		s.want(got, "431 ")
	})
}

// TestAllElseIsLeftToNetHTTP, which sends no write twice, and hears refusals while it sends a body.
func TestAllElseIsLeftToNetHTTP(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		s := script(t, scheme)
		for name, change := range map[string]func(*http.Request){
			"a write":          func(r *http.Request) { r.Method = "DELETE" },
			"a body":           func(r *http.Request) { r.Body = io.NopCloser(strings.NewReader("x")) },
			"another scheme":   func(r *http.Request) { r.URL.Scheme = map[string]string{"http": "https", "https": "http"}[scheme] },
			"another server":   func(r *http.Request) { r.URL.Host = "other" },
			"a line in a line": func(r *http.Request) { r.Header.Set("X-Amz-Meta-A", "a\r\nX-Auth-Principal: b") },
		} {
			r := s.request(t.Context(), "GET")
			change(r)
			if s.transport.canHandle(r) {
				t.Errorf("%s is sent directly", name)
			}
		}
	})
}

// TestAServerWithoutAPortIsAtThatOfItsScheme, and a gateway reads from it directly.
func TestAServerWithoutAPortIsAtThatOfItsScheme(t *testing.T) {
	overBothSchemes(t, func(t *testing.T, scheme string) {
		port := map[string]string{"http": "80", "https": "443"}[scheme]
		for host, want := range map[string]string{"s3": "s3:" + port, "[::1]": "[::1]:" + port, "s3:9000": "s3:9000"} {
			g, err := New(Config{Sidecar: Inside{}, Backend: &url.URL{Scheme: scheme, Host: host}, Key: sigv4.Credentials{AccessKeyID: backendKey}})
			if err != nil {
				t.Fatal(err)
			}
			if got := g.first.config.Transport.(*direct).address; got != want {
				t.Errorf("%s is dialed as %s, want %s", host, got, want)
			}
		}
	})
}
