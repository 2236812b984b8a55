package gateway

import (
	"context"
	"io"
	"net"
	"time"

	"github.com/doorward/doorward/gateway/transfer"
)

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
	var limit *flow
	if body, is := from.(*io.LimitedReader); is { // the transport wraps request bodies in one
		if body, is := body.R.(*stoppableBody); is {
			limit = body.flow
		}
	}
	return transfer.Copy(c, from, limit.isFast)
}

// Close implements [net.Conn].
func (c *bulkConn) Close() error {
	c.end()
	return c.Conn.Close()
}
