package load

import (
	"bufio"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"
)

// HTTP is a client for one server that reuses its connections. It is safe for concurrent use.
//
// An http.Transport runs two goroutines for each connection. On CPUs shared with the server, they took twice as much time as this
// client, so the client limited the measured rate.
type HTTP struct {
	address string
	dialer  interface {
		DialContext(context.Context, string, string) (net.Conn, error)
	}
	idle chan *connection
}

type connection struct {
	net.Conn
	in  *bufio.Reader
	out *bufio.Writer
}

// answerTime is the timeout for one request and its response.
const responseTimeout = 10 * time.Second

// NewHTTP returns a client for the server at a URL. It retains one idle connection per worker.
func NewHTTP(server *url.URL, workers int) *HTTP {
	h := &HTTP{address: server.Host, dialer: &net.Dialer{Timeout: responseTimeout}, idle: make(chan *connection, workers)}
	port := "80"
	if server.Scheme == "https" {
		h.dialer, port = &tls.Dialer{NetDialer: &net.Dialer{Timeout: responseTimeout}}, "443"
	}
	if server.Port() == "" {
		h.address = net.JoinHostPort(server.Hostname(), port)
	}
	return h
}

// Do sends the request that write produces, and returns the response and its body.
func (h *HTTP) Do(ctx context.Context, write func(io.Writer) error) (*http.Response, []byte, error) {
	c, err := h.connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	answer, body, err := c.roundTrip(write)
	if err != nil || answer.Close {
		c.Close()
		return answer, body, err
	}
	select {
	case h.idle <- c:
	default:
		c.Close()
	}
	return answer, body, nil
}

func (h *HTTP) connect(ctx context.Context) (*connection, error) {
	select {
	case c := <-h.idle:
		return c, nil
	default:
	}
	to, err := h.dialer.DialContext(ctx, "tcp", h.address)
	if err != nil {
		return nil, err
	}
	return &connection{to, bufio.NewReader(to), bufio.NewWriter(to)}, nil
}

func (c *connection) roundTrip(write func(io.Writer) error) (*http.Response, []byte, error) {
	if err := c.SetDeadline(time.Now().Add(responseTimeout)); err != nil {
		return nil, nil, err
	}
	if err := write(c.out); err != nil {
		return nil, nil, err
	}
	if err := c.out.Flush(); err != nil {
		return nil, nil, err
	}
	answer, err := http.ReadResponse(c.in, nil)
	if err != nil {
		return nil, nil, err
	}
	body, err := io.ReadAll(answer.Body)
	return answer, body, err
}

// Close closes the idle connections.
func (h *HTTP) Close() {
	for {
		select {
		case c := <-h.idle:
			c.Close()
		default:
			return
		}
	}
}
