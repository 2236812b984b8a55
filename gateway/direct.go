package gateway

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// direct sends a GET or HEAD, and reads its answer, in the goroutine that asks. [http.Transport] hands
// each to another goroutine and waits, which costs small objects about a tenth of their rate
// (make bench PARTS=front). It still gets all that needs more than one goroutine or must not be
// sent twice: bodies, which a server may refuse while they are sent, other methods, TLS and proxies.
type direct struct {
	next          *http.Transport // its dialer and timeouts hold here too
	host, address string          // of the server, as URLs name it and as it is dialed

	mu   sync.Mutex
	idle []*directConn // the last is used next, so that those that are not needed expire
}

// maxHead is how many bytes may come before the body of an answer, as [http.Transport] allows.
const maxHead = 10 << 20

// withDirect returns the transport that a gateway uses in the place of the configured one.
func withDirect(config *Config) http.RoundTripper {
	next, is := config.Transport.(*http.Transport)
	if !is || next.DialContext == nil || next.Proxy != nil || unusual(config.Backend.Host) {
		return config.Transport
	}
	return &direct{next: next, host: config.Backend.Host, address: net.JoinHostPort(config.Backend.Hostname(), cmp.Or(config.Backend.Port(), "80"))}
}

// RoundTrip implements [http.RoundTripper].
func (d *direct) RoundTrip(r *http.Request) (*http.Response, error) {
	if !d.covers(r) {
		return d.next.RoundTrip(r)
	}
	if c := d.take(); c != nil {
		answer, err := c.ask(r)
		if err == nil && answer.StatusCode == http.StatusRequestTimeout { // about the time that it was idle
			answer.Body.Close()
		} else if err == nil || !c.missed(err) || r.Context().Err() != nil {
			return answer, err
		}
	}
	c, err := d.dial(r.Context())
	if err != nil {
		return nil, err
	}
	return c.ask(r)
}

func (d *direct) covers(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead || r.Body != nil && r.Body != http.NoBody || r.URL.Scheme != "http" || r.URL.Host != d.host {
		return false
	}
	for _, values := range r.Header {
		if slices.ContainsFunc(values, unusual) { // such as a line break, which a client can write in a query
			return false
		}
	}
	return true
}

// unusual reports whether text is not all printable ASCII. [http.Transport] knows what to encode and what to refuse.
func unusual(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

func (d *direct) dial(ctx context.Context) (*directConn, error) {
	conn, err := d.next.DialContext(ctx, "tcp", d.address)
	if err != nil {
		return nil, err
	}
	if w, is := conn.(*wide); is { // whose failed write waits for a goroutine that reads
		conn = w.Conn
	}
	c := &directConn{Conn: conn, pool: d, limit: io.LimitedReader{R: conn}, out: bufio.NewWriter(conn)}
	c.in = bufio.NewReaderSize(&c.limit, smallBuffer)
	c.expiry = time.AfterFunc(math.MaxInt64, func() { d.expire(c) })
	return c, nil
}

// take returns an idle connection, nil if there is none that can be used.
func (d *direct) take() *directConn {
	for {
		d.mu.Lock()
		if len(d.idle) == 0 {
			d.mu.Unlock()
			return nil
		}
		last := len(d.idle) - 1
		c := d.idle[last]
		d.idle = slices.Delete(d.idle, last, last+1)
		d.mu.Unlock()
		if c.expiry.Stop() && c.silent() {
			return c
		}
		c.close()
	}
}

// keep makes a connection an idle one, if there is room.
func (d *direct) keep(c *directConn) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.idle) >= d.next.MaxIdleConnsPerHost {
		return false
	}
	d.idle = append(d.idle, c)
	c.expiry.Reset(cmp.Or(d.next.IdleConnTimeout, math.MaxInt64))
	return true
}

func (d *direct) expire(c *directConn) {
	d.mu.Lock()
	d.idle = slices.DeleteFunc(d.idle, func(other *directConn) bool { return other == c })
	d.mu.Unlock()
	c.close()
}

// directConn is a connection of [direct]. It is idle, or belongs to one request until the end of its answer.
type directConn struct {
	net.Conn
	pool   *direct
	limit  io.LimitedReader // of the connection
	in     *bufio.Reader    // of limit
	out    *bufio.Writer
	expiry *time.Timer
}

func (c *directConn) close() {
	c.expiry.Stop()
	c.Close()
}

// silent reports whether the server has neither closed the connection nor sent anything since its last
// answer. What it sends unasked, such as a 408 or a body after a HEAD, would be the answer to another client.
func (c *directConn) silent() (silent bool) {
	socket, is := c.Conn.(syscall.Conn)
	if !is || c.in.Buffered() > 0 {
		return false
	}
	raw, err := socket.SyscallConn()
	return err == nil && raw.Control(func(fd uintptr) {
		_, err := syscall.Read(int(fd), make([]byte, 1))
		silent = err == syscall.EAGAIN
	}) == nil && silent
}

// missed reports whether ask may have failed because the server closed the idle connection just then.
func (c *directConn) missed(err error) bool {
	failed, is := errors.AsType[net.Error](err)
	return c.limit.N == maxHead && !(is && failed.Timeout())
}

// ask gives the connection to a request. It is closed when the request is cancelled.
func (c *directConn) ask(r *http.Request) (*http.Response, error) {
	body := &directBody{conn: c, ctx: r.Context(), own: context.AfterFunc(r.Context(), c.close)}
	answer, err := c.head(r)
	if err != nil {
		body.Close()
		return nil, cmp.Or(r.Context().Err(), err)
	}
	body.from, body.last = answer.Body, answer.Close
	if answer.Body == http.NoBody {
		body.end(true)
	} else {
		answer.Body = body
	}
	return answer, nil
}

// head sends a request, and reads up to the body of its final answer.
func (c *directConn) head(r *http.Request) (*http.Response, error) {
	c.limit.N = maxHead
	if wait := c.pool.next.ResponseHeaderTimeout; wait > 0 {
		if err := c.SetDeadline(time.Now().Add(wait)); err != nil {
			return nil, err
		}
	}
	unsent := r.Write(c.out)
	broken := c.out.Flush() // which remembers what failed in Write. The server may have said why it does not read on
	if unsent != nil && broken == nil {
		return nil, unsent
	}
	for {
		answer, err := http.ReadResponse(c.in, r)
		switch {
		case err != nil:
			return nil, cmp.Or(broken, err)
		case answer.StatusCode == http.StatusSwitchingProtocols || answer.StatusCode < http.StatusContinue:
			return nil, errors.New("the server answers " + answer.Status)
		case answer.StatusCode >= http.StatusOK:
			c.limit.N, answer.Close = math.MaxInt64, answer.Close || broken != nil
			return answer, c.SetDeadline(time.Time{})
		}
	}
}

// directBody is the body of an answer, whose end frees the connection.
type directBody struct {
	from io.Reader // never closed: it would read all that is left
	conn *directConn
	ctx  context.Context
	own  func() bool // true once, unless the request was cancelled: the caller decides about the connection
	last bool        // no request may follow
}

func (b *directBody) Read(p []byte) (int, error) {
	n, err := b.from.Read(p)
	if err != nil {
		b.end(err == io.EOF)
	}
	if err != nil && err != io.EOF {
		err = cmp.Or(b.ctx.Err(), err)
	}
	return n, err
}

// Close implements io.Closer.
func (b *directBody) Close() error {
	b.end(false)
	return nil
}

func (b *directBody) end(whole bool) {
	if b.own() && (!whole || b.last || !b.conn.pool.keep(b.conn)) {
		b.conn.close()
	}
}
