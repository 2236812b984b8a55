package gateway

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// NewTransport returns connections to a server behind, many of which stay open.
func NewTransport() *http.Transport {
	dialer := &net.Dialer{Timeout: 5 * time.Second, KeepAlive: 15 * time.Second}
	return &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return newWide(conn), nil
		},
		MaxIdleConnsPerHost:   1024,
		IdleConnTimeout:       time.Minute,
		TLSHandshakeTimeout:   5 * time.Second,
		ExpectContinueTimeout: 2 * time.Second,
		ResponseHeaderTimeout: 5 * time.Minute, // a large copy or upload takes long to complete
		DisableCompression:    true,
		WriteBufferSize:       smallBuffer,
		ReadBufferSize:        smallBuffer,
	}
}

// A large object goes through a buffer of largeBuffer bytes: with the 32 KiB of [io.Copy], to pass
// bytes on takes half as much processor time again, most of it for system calls. To do so inside
// the kernel (splice) would save a sixth, but net/http reads and counts bodies itself.
const (
	smallBuffer = 16 << 10
	largeBuffer = 512 << 10
)

var small, large = buffers(smallBuffer), buffers(largeBuffer)

func buffers(size int) *sync.Pool {
	return &sync.Pool{New: func() any { b := make([]byte, size); return &b }}
}

// stream copies a body of a length, -1 if that is not known.
func stream(to io.Writer, from io.Reader, length int64) (int64, error) {
	pool := small
	if length > smallBuffer {
		pool = large
	}
	buffer := pool.Get().(*[]byte)
	defer pool.Put(buffer)
	return io.CopyBuffer(struct{ io.Writer }{to}, from, *buffer)
}

// wide is a connection that takes large bodies in large pieces. [http.Transport] hands it what
// does not fit into its own buffer.
//
// A server that refuses an upload early closes the connection, and a write fails while its answer waits to be read.
// The transport would give up at that: so a write that has failed returns when nothing more can be read.
type wide struct {
	net.Conn
	ended context.Context // by Close, or by a read that has failed
	end   context.CancelFunc
}

// refusalTime bounds that wait. Nobody else would end it for the alert that TLS writes before it closes a connection.
const refusalTime = 3 * time.Second

func newWide(conn net.Conn) *wide {
	ended, end := context.WithCancel(context.Background())
	return &wide{conn, ended, end}
}

// Read implements [net.Conn].
func (c *wide) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != nil {
		c.end()
	}
	return n, err
}

// Write implements [net.Conn].
func (c *wide) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if err != nil {
		select {
		case <-c.ended.Done():
		case <-time.After(refusalTime):
		}
	}
	return n, err
}

// ReadFrom implements [io.ReaderFrom].
func (c *wide) ReadFrom(from io.Reader) (int64, error) {
	length := int64(largeBuffer)
	if body, is := from.(*io.LimitedReader); is { // as the transport makes one of what it sends
		if body, is := body.R.(*unfinished); is && body.slow { // thousands may share a limit
			length = smallBuffer
		}
	}
	return stream(c, from, length)
}

// Close implements [net.Conn].
func (c *wide) Close() error {
	c.end()
	return c.Conn.Close()
}
