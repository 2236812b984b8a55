package outagetest

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/middleware"
	"github.com/doorward/doorward/middleware/middlewaretest"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/daemon"
)

// slowRequest is the age from which the gateway repeats or confirms a decision.
const slowRequest = 100 * time.Millisecond

// pausingSite has gateways and middlewares in front of one server, and clients that pause in a body. The User-Agent identifies a
// request.
type pausingSite struct {
	*servedSite
	socket   *service.Part
	fronts   []front
	requests sync.Map // of *pausedRequest
	count    atomic.Int64
}

type front struct {
	name, address string
	isHTTP2       bool
}

func newPausingSite(s *servedSite) *pausingSite {
	slog.SetDefault(discard) // of the middleware
	p := &pausingSite{servedSite: s}
	p.openSocket()
	socket, err := client.New(client.Config{Socket: p.socketPath(), Timeout: time.Minute})
	must(s.t, err)
	s.t.Cleanup(func() { socket.Close() })
	var all []string
	for o := s3.Operation(1); o < s3.NumOperations; o++ {
		if _, err := compat.Declare([]string{o.Name()}, false); err == nil {
			all = append(all, o.Name())
		}
	}
	backend := httptest.NewServer(http.HandlerFunc(p.serveS3))
	s.t.Cleanup(backend.Close)
	for name, decider := range map[string]gateway.Sidecar{"embedded": gateway.Inside{Authorizer: s.sidecar}, "separate": gateway.NewSocket(socket, discard)} {
		g, err := gateway.New(gateway.Config{
			Sidecar: decider, Backend: &url.URL{Scheme: "http", Host: backend.Listener.Addr().String()}, Type: compat.AmazonS3, Supports: all,
			Region: regions[0], Key: sigv4.Credentials{AccessKeyID: "server", Secret: "secret"}, Store: s.api,
		})
		must(s.t, err)
		p.fronts = append(p.fronts, front{name: "gateway, " + name, address: p.listen(g)})
	}
	all = append(all, compat.ExactKeys, compat.FolderObjects, compat.ConditionalWrites)
	listener, _ := middlewaretest.Listen(s.t)
	server := &http.Server{Handler: http.HandlerFunc(p.serveS3), Addr: listener.Addr().String()}
	middlewaretest.Serve(s.t, server, listener, middleware.Config{Store: s.api.String(), Socket: p.socketPath(), Supports: all})
	response, err := http.Get("http://" + server.Addr + "/favicon.ico") // Serve has wrapped the handler once it responds
	must(s.t, err)
	response.Body.Close()
	address := p.listen(server.Handler)
	p.fronts = append(p.fronts, front{name: "middleware", address: address}, front{name: "middleware, HTTP/2", address: address, isHTTP2: true})
	return p
}

func (p *pausingSite) socketPath() string { return filepath.Join(p.state, "s") }

func (p *pausingSite) openSocket() {
	listener, err := sidecar.Socket{Path: p.socketPath(), Group: -1}.Listen()
	must(p.t, err)
	part := daemon.Sockets{Frames: listener, Server: sidecar.DefaultServerConfig(), Log: discard}.Open(p.sidecar)
	p.t.Cleanup(func() { _ = part.Stop() })
	p.socket = part
}

// apply commits commands, and waits until the sidecar has them.
func (p *pausingSite) apply(commands ...iam.Command) {
	p.t.Helper()
	p.commit(commands...)
	must(p.t, p.sidecar.Wait(p.t.Context(), p.node.View().Index()))
}

// serveS3 stores an upload when it has the whole body, and acts on any other request at its headers.
func (p *pausingSite) serveS3(w http.ResponseWriter, r *http.Request) {
	if found, ok := p.requests.Load(r.UserAgent()); ok {
		request := found.(*pausedRequest)
		if request.isUpload {
			if _, err := io.Copy(io.Discard, r.Body); err != nil {
				return
			}
		}
		request.isApplied.Store(true)
	}
	const versioned = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
	for parameter, document := range map[string]string{"max-keys": "<ListBucketResult/>", "versioning": versioned} {
		if r.Method == http.MethodGet && r.URL.Query().Has(parameter) { // guards parse these
			_, _ = io.WriteString(w, document)
			return
		}
	}
	response, _ := acceptingServer{}.RoundTrip(r)
	w.WriteHeader(response.StatusCode)
	_, _ = io.Copy(w, response.Body)
}

// listen serves a gateway, and reports the progress of each request to its client.
func (p *pausingSite) listen(g http.Handler) (address string) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		found, _ := p.requests.Load(r.UserAgent())
		request := found.(*pausedRequest)
		defer close(request.done)
		r = r.WithContext(r.Context())
		r.Body = watchedBody{r.Body, request}
		g.ServeHTTP(statusWriter{w, request}, r)
	}))
	server.Config.Protocols = new(http.Protocols)
	server.Config.Protocols.SetHTTP1(true)
	server.Config.Protocols.SetUnencryptedHTTP2(true)
	server.Start()
	p.t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

type watchedBody struct {
	io.ReadCloser
	request *pausedRequest
}

func (b watchedBody) Read(p []byte) (int, error) {
	if b.request.unread == 0 {
		b.request.markWaiting()
	}
	n, err := b.ReadCloser.Read(p)
	b.request.unread -= n
	return n, err
}

type statusWriter struct {
	http.ResponseWriter
	request *pausedRequest
}

func (w statusWriter) WriteHeader(status int) {
	w.request.status = status
	w.ResponseWriter.WriteHeader(status)
}

// ending is the part of a request that its client withholds.
type ending string

const (
	lastByte      ending = "the last byte"
	unknownLength ending = "the end of a body without a length"
	endOfStream   ending = "the end of the stream after the last byte" // only in HTTP/2
)

func (f front) endings() []ending {
	if f.isHTTP2 {
		return []ending{lastByte, unknownLength, endOfStream}
	}
	return []ending{lastByte, unknownLength}
}

type pausedRequest struct {
	name     string
	isUpload bool
	conn     net.Conn
	rest     []byte

	unread      int // of the bytes that were sent
	markWaiting func()
	waiting     chan struct{} // closed when the gateway waits for the rest
	done        chan struct{}
	status      int
	isApplied   atomic.Bool
}

// build returns the signed request of a sample. A request without a body gets one, unless its length is unknown.
func (p *pausingSite) build(f front, v sample, as sigv4.Credentials, end ending) (*http.Request, string) {
	body := v.Body
	if v.Operation == "PostObject" {
		body, as = p.signForm(as, v.Target[1:]), sigv4.Credentials{}
	} else if body == "" && end != unknownLength {
		body = " "
	}
	r, err := http.NewRequest(v.Method, "http://"+f.address+v.Target, nil)
	must(p.t, err)
	for _, h := range v.Headers {
		r.Header.Set(h[0], h[1])
	}
	r.Header.Del("Host")
	r.Header.Del("Content-Length")
	if as.AccessKeyID != "" {
		must(p.t, sigv4.Sign(r, as, regions[0], sigv4.S3, sigv4.HexBody([]byte(body)), iam.At(p.now())))
	}
	return r, body
}

func (p *pausingSite) signForm(as sigv4.Credentials, bucket string) string {
	now := p.now().UTC()
	scope := sigv4.Scope{Date: now.Format("20060102"), Region: regions[0], Service: sigv4.S3}
	fields := [][2]string{
		{"key", "k"}, {"x-amz-algorithm", "AWS4-HMAC-SHA256"},
		{"x-amz-credential", string(as.AccessKeyID) + "/" + scope.String()}, {"x-amz-date", now.Format("20060102T150405Z")},
	}
	policy := fmt.Sprintf(`{"expiration":%q,"conditions":[{"bucket":%q}`, now.Add(time.Hour).Format(time.RFC3339), bucket)
	for _, field := range fields {
		policy += fmt.Sprintf(",{%q:%q}", field[0], field[1])
	}
	policy = base64.StdEncoding.EncodeToString([]byte(policy + "]}"))
	key := sigv4.DeriveDayKey(as.Secret, scope)
	mac := hmac.New(sha256.New, key[:])
	mac.Write([]byte(policy))
	var form string
	for _, field := range append(fields, [2]string{"policy", policy}, [2]string{"x-amz-signature", fmt.Sprintf("%x", mac.Sum(nil))}) {
		form += fmt.Sprintf("--b\r\nContent-Disposition: form-data; name=%q\r\n\r\n%s\r\n", field[0], field[1])
	}
	return form + "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"f\"\r\n\r\n" + strings.Repeat("x", 20000) + "\r\n--b" // complete only at the end of the body
}

// pause sends a request except for its ending, and returns when the gateway waits for that or has responded.
func (p *pausingSite) pause(f front, r *http.Request, body string, end ending, isUpload bool) *pausedRequest {
	id := strconv.FormatInt(p.count.Add(1), 10)
	request := &pausedRequest{name: fmt.Sprintf("%s, without %s", f.name, end), isUpload: isUpload, waiting: make(chan struct{}), done: make(chan struct{})}
	request.markWaiting = sync.OnceFunc(func() { close(request.waiting) })
	r.Header.Set("User-Agent", id)
	if end != unknownLength {
		r.Header.Set("Content-Length", strconv.Itoa(len(body)))
	}
	var withheld string
	if end == lastByte {
		body, withheld = body[:len(body)-1], body[len(body)-1:]
	}
	encode := encodeHTTP1
	if f.isHTTP2 {
		encode = encodeHTTP2
	}
	first, rest := encode(r, body, withheld)
	request.rest, request.unread = rest, len(body)
	p.requests.Store(id, request)
	var err error
	request.conn, err = net.Dial("tcp", f.address)
	must(p.t, err)
	p.t.Cleanup(func() { request.conn.Close() })
	_, err = request.conn.Write(first)
	must(p.t, err)
	select {
	case <-request.waiting:
	case <-request.done:
	}
	return request
}

// finish sends the endings when the requests are slow, and waits for the responses.
func finish(all ...*pausedRequest) {
	time.Sleep(slowRequest)
	for _, r := range all {
		_, _ = r.conn.Write(r.rest) // fails if the request was rejected earlier
	}
	for _, r := range all {
		<-r.done
		r.conn.Close()
	}
}

func encodeHTTP1(r *http.Request, sent, withheld string) (first, rest []byte) {
	if r.Header["Content-Length"] == nil {
		r.Header.Set("Transfer-Encoding", "chunked")
		withheld = "0\r\n\r\n"
		if sent != "" {
			sent = fmt.Sprintf("%x\r\n%s\r\n", len(sent), sent)
		}
	}
	var out bytes.Buffer
	fmt.Fprintf(&out, "%s %s HTTP/1.1\r\nHost: %s\r\n", r.Method, r.URL.RequestURI(), r.Host)
	_ = r.Header.Write(&out) // a buffer takes everything
	return append(out.Bytes(), "\r\n"+sent...), []byte(withheld)
}

// encodeHTTP2 writes the frames itself, because Go's client ends the stream together with the last byte.
func encodeHTTP2(r *http.Request, sent, withheld string) (first, rest []byte) {
	const data, headers, settings = 0, 1, 4
	const endStream, endHeaders = 1, 4
	appendFrame := func(b []byte, kind, flags byte, stream uint32, payload []byte) []byte {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(payload))<<8|uint32(kind)), flags)
		return append(binary.BigEndian.AppendUint32(b, stream), payload...)
	}
	block := appendField(nil, ":method", r.Method)
	block = appendField(block, ":scheme", "http")
	block = appendField(block, ":authority", r.Host)
	block = appendField(block, ":path", r.URL.RequestURI())
	for name := range r.Header {
		block = appendField(block, strings.ToLower(name), r.Header.Get(name))
	}
	first = appendFrame([]byte("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), settings, 0, 0, nil)
	first = appendFrame(first, headers, endHeaders, 1, block)
	return appendFrame(first, data, 0, 1, []byte(sent)), appendFrame(nil, data, endStream, 1, []byte(withheld))
}

// appendField appends a literal header field of HPACK.
func appendField(b []byte, name, value string) []byte {
	b = append(b, 0)
	for _, text := range []string{name, value} {
		b = append(b, byte(min(len(text), 127)))
		if len(text) >= 127 {
			b = binary.AppendUvarint(b, uint64(len(text)-127))
		}
		b = append(b, text...)
	}
	return b
}
