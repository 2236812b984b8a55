package gateway

import (
	"bufio"
	"bytes"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	asks "github.com/doorward/doorward/sidecar/client"
)

// TestASilentSidecarIsLogged with what mends it, and nothing gets by.
func TestASilentSidecarIsLogged(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	asker, err := asks.New(asks.Config{Socket: filepath.Join(t.TempDir(), "none")})
	if err != nil {
		t.Fatal(err)
	}
	defer asker.Close()
	behind := &server{}
	front := front(t, behind, func(c *Config) { c.Sidecar = NewSocket(asker, slog.New(slog.NewTextHandler(&log, nil))) })
	status, body := send(t, request(t, user(t, "early", everything), "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil))
	if status != 503 || len(behind.got) > 0 || !strings.Contains(log.String(), "sidecar_socket") || !strings.Contains(log.String(), "no such file") {
		t.Errorf("%d %s, the server got %v, the log says %s", status, body, behind.got, &log)
	}
	for range 5 {
		send(t, request(t, sigv4.Credentials{}, "GET", front, "/bucket/k", "", nil))
	}
	if strings.Count(log.String(), "\n") != 1 || strings.Contains(body, "/none") {
		t.Errorf("want one warning, and no path for clients: %s\n%s", body, &log)
	}
}

// TestAServerThatFailsIsToldInS3sWords, once, so that clients try again.
func TestAServerThatFailsIsToldInS3sWords(t *testing.T) {
	t.Parallel()
	as := user(t, "patient", everything)
	hangUp := func(w http.ResponseWriter, _ *http.Request) {
		conn, _, _ := w.(http.Hijacker).Hijack()
		conn.Close()
	}
	for _, row := range []struct {
		name   string
		server http.HandlerFunc // nil: there is none
		status int              // zero: the connection breaks
		want   string
	}{
		{"not there", nil, 503, "<Code>ServiceUnavailable</Code>"},
		{"busy", func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
		}, 503, "<Code>SlowDown</Code>"},
		{"slow", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, 503, "<Code>ServiceUnavailable</Code>"},
		{"gone before the answer", hangUp, 500, "<Code>InternalError</Code>"},
		{"gone within the answer", func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Length", "10")
			io.WriteString(w, "half")
			w.(http.Flusher).Flush()
			hangUp(w, r)
		}, 0, ""},
	} {
		for _, method := range []string{http.MethodGet, http.MethodPut} {
			var asked atomic.Int32
			front := front(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				asked.Add(1)
				io.Copy(io.Discard, r.Body)
				row.server(w, r)
			}), func(c *Config) {
				transport := NewTransport()
				if row.name == "slow" {
					transport.ResponseHeaderTimeout = 200 * time.Millisecond
				}
				c.Transport = transport
				if row.server == nil {
					c.Backend = unusedURL(t)
				}
			})
			response, err := http.DefaultClient.Do(request(t, as, method, front, "/bucket/k", sigv4.UnsignedPayload, strings.NewReader("x")))
			if err != nil {
				if row.status != 0 {
					t.Errorf("%s %s: %v", method, row.name, err)
				}
				continue
			}
			text, err := io.ReadAll(response.Body)
			response.Body.Close()
			if row.status == 0 {
				if err == nil {
					t.Errorf("%s %s: a part was taken for the whole: %s", method, row.name, text)
				}
			} else if response.StatusCode != row.status || !strings.Contains(string(text), row.want) || err != nil {
				t.Errorf("%s %s: %d %s, %v; want %d %s", method, row.name, response.StatusCode, text, err, row.status, row.want)
			}
			if n := asked.Load(); n > 1 {
				t.Errorf("%s %s: the server was asked %d times", method, row.name, n)
			}
		}
	}
}

// hasty is an S3 server that refuses an upload before it has read the body, and takes the rest of
// it for the next request, as Ceph's does that has been told Expect: 100-continue.
func hasty(t *testing.T) (url string, methods func() []string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	var mu sync.Mutex
	var seen []string
	serve := func(conn net.Conn) {
		defer conn.Close()
		from := bufio.NewReader(conn)
		for {
			r, err := http.ReadRequest(from)
			if err != nil {
				return
			}
			mu.Lock()
			seen = append(seen, r.Method+r.Header.Get("Expect"))
			mu.Unlock()
			if r.Method == http.MethodPut {
				_, _ = io.CopyN(io.Discard, from, 5)
			}
			_, _ = io.WriteString(conn, "HTTP/1.1 400 Bad Request\r\nContent-Length: 8\r\n\r\n<Error/>")
		}
	}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go serve(conn)
		}
	}()
	return "http://" + listener.Addr().String(), func() []string { mu.Lock(); defer mu.Unlock(); return seen }
}

// answered calls a function when somebody begins to read an answer.
type answered struct {
	http.RoundTripper
	read func()
}

func (a answered) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := a.RoundTripper.RoundTrip(r)
	if err == nil {
		response.Body = &firstRead{response.Body, a.read}
	}
	return response, err
}

type firstRead struct {
	io.ReadCloser
	first func()
}

func (f *firstRead) Read(p []byte) (int, error) { f.first(); return f.ReadCloser.Read(p) }

// TestUnreadBodyIsNotParsedAsRequest: the rest of a refused upload must not become the
// beginning of somebody else's request.
func TestUnreadBodyIsNotParsedAsRequest(t *testing.T) {
	t.Parallel()
	as := user(t, "refused", everything)
	behind, methods := hasty(t)
	backend, err := url.Parse(behind)
	if err != nil {
		t.Fatal(err)
	}
	rest := make(chan struct{})
	front := front(t, http.NotFoundHandler(), func(c *Config) {
		c.Backend = backend
		c.Transport = answered{NewTransport(), sync.OnceFunc(func() { close(rest) })}
	})
	body, upload := io.Pipe()
	go func() {
		_, _ = io.WriteString(upload, "hello")
		<-rest
		_, _ = io.WriteString(upload, "world")
		upload.Close()
	}()
	put := request(t, as, "PUT", front, "/bucket/k", sigv4.UnsignedPayload, body, "Expect", "100-continue")
	put.ContentLength = 10
	if status, text := send(t, put); status != http.StatusBadRequest {
		t.Errorf("%d %s", status, text)
	}
	send(t, request(t, as, "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil))
	if got := methods(); !slices.Equal(got, []string{"PUT", "GET"}) {
		t.Errorf("the server read the requests %q", got)
	}
}

// TestAGatewayWithTheWrongKeySaysSo: the client's own key was accepted, so it must not hear that
// its signature is wrong, or that a new bucket is its own already.
func TestAGatewayWithTheWrongKeySaysSo(t *testing.T) {
	t.Parallel()
	as := user(t, "innocent", everything)
	for code, check := range map[string]string{
		"InvalidAccessKeyId": "backend_key_file", "SignatureDoesNotMatch": "backend_key_file",
		"AuthorizationHeaderMalformed": "region", "RequestTimeTooSkewed": "clocks",
		"AccessDenied": "", // of a bucket that the key may not read
	} {
		var log bytes.Buffer
		front := front(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusForbidden)
			io.WriteString(w, "<?xml version=\"1.0\"?>\n<Error><Code>"+code+"</Code><Message>why</Message></Error>")
		}), withStore(t), func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
		for _, call := range []string{"GET /bucket/k", "HEAD /bucket/k", "PUT /bucket/k", "GET /", "PUT /new-bucket"} {
			log.Reset()
			method, path, _ := strings.Cut(call, " ")
			status, body := send(t, request(t, as, method, front, path, sigv4.UnsignedPayload, strings.NewReader("")))
			if check != "" && (status != 503 || method != "HEAD" && !strings.Contains(body, "does not accept the gateway's") || !strings.Contains(log.String(), check)) {
				t.Errorf("%s of a server that answers %s: %d %s; log: %s", call, code, status, body, &log)
			}
			if check == "" && (status == 503 || path != "/new-bucket" && status != 403 || method == "GET" && !strings.Contains(body, "why</Message></Error>") || log.Len() > 0) {
				t.Errorf("%s that the server refuses: %d %s; log: %s", call, status, body, &log)
			}
		}
	}
}

// TestMalformedResponseIsNotLogged: it may be the rest of an object.
func TestMalformedResponseIsNotLogged(t *testing.T) {
	t.Parallel()
	as := user(t, "garbled", everything)
	for _, answer := range []string{"private\r\n", "private words\r\n", "HTTP/1.1 200 OK\r\nprivate\r\n\r\n"} {
		var log bytes.Buffer
		front := front(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			conn, _, _ := w.(http.Hijacker).Hijack()
			io.WriteString(conn, answer)
			conn.Close()
		}), func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
		status, _ := send(t, request(t, as, "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil))
		if text := log.String(); status != 500 || !strings.Contains(text, "malformed") || strings.Contains(text, "private") || strings.Contains(text, "words") {
			t.Errorf("%q: %d, and the log says %s", answer, status, text)
		}
	}
}
