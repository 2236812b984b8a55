package gateway

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

// NewTransport returns a transport for backend servers, with a large pool of idle connections.
func NewTransport() *http.Transport {
	dialer := &net.Dialer{Timeout: 5 * time.Second, KeepAlive: 15 * time.Second}
	return &http.Transport{
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := dialer.DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return newBulkConn(conn), nil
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

// Large objects are copied through a buffer of largeBuffer bytes. The 32 KiB of [io.Copy] cost 50% more CPU time,
// mostly in system calls. Copying in the kernel (splice) would save a sixth, but net/http reads and counts bodies
// itself.
const (
	smallBuffer = 16 << 10
	largeBuffer = 512 << 10
)

var small, large = buffers(smallBuffer), buffers(largeBuffer)

func buffers(size int) *sync.Pool {
	return &sync.Pool{New: func() any { b := make([]byte, size); return &b }}
}

// stream copies a body of the given length, which is -1 if unknown.
func stream(to io.Writer, from io.Reader, length int64) (int64, error) {
	pool := small
	if length > smallBuffer {
		pool = large
	}
	buffer := pool.Get().(*[]byte)
	defer pool.Put(buffer)
	return io.CopyBuffer(struct{ io.Writer }{to}, from, *buffer)
}

// bulkConn is a connection that writes large bodies in large blocks. [http.Transport] passes it whatever does not fit
// into the transport's own buffer.
//
// A server that rejects an upload early closes the connection, so a write fails while the response is still unread.
// The transport would then discard the response, so a failed write blocks until nothing more can be read.
type bulkConn struct {
	net.Conn
	ended context.Context // canceled by Close or by a failed read
	end   context.CancelFunc
}

// earlyResponseTimeout limits that wait. Nothing else would unblock the alert that TLS writes before it closes a
// connection.
const earlyResponseTimeout = 3 * time.Second

func newBulkConn(conn net.Conn) *bulkConn {
	ended, end := context.WithCancel(context.Background())
	return &bulkConn{conn, ended, end}
}

// Read implements [net.Conn].
func (c *bulkConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != nil {
		c.end()
	}
	return n, err
}

// Write implements [net.Conn].
func (c *bulkConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if err != nil {
		select {
		case <-c.ended.Done():
		case <-time.After(earlyResponseTimeout):
		}
	}
	return n, err
}

// ReadFrom implements [io.ReaderFrom].
func (c *bulkConn) ReadFrom(from io.Reader) (int64, error) {
	length := int64(largeBuffer)
	if body, is := from.(*io.LimitedReader); is { // the transport wraps request bodies in one
		if body, is := body.R.(*stoppableBody); is && body.slow { // thousands of uploads may share a limit
			length = smallBuffer
		}
	}
	return stream(c, from, length)
}

// Close implements [net.Conn].
func (c *bulkConn) Close() error {
	c.end()
	return c.Conn.Close()
}
