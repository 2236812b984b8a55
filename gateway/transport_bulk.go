package gateway

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/internal/transfer"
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

	hasTimedOut atomic.Bool
	isArmed     atomic.Bool                  // an earlier write has left its deadline
	hasDeadline atomic.Bool                  // the caller has set one for writes, as TLS does before it closes the connection
	resets      atomic.Bool                  // see resetOnClose
	isRetired   atomic.Bool                  // it accepts no further request
	blocked     atomic.Pointer[atomic.Int64] // counts the blocked uploads to this server
}

// earlyResponseTimeout limits that wait. Nothing else would unblock the alert that TLS writes before it closes a
// connection.
const earlyResponseTimeout = 3 * time.Second

func newBulkConn(conn net.Conn) *bulkConn {
	ended, end := context.WithCancel(context.Background())
	c := &bulkConn{Conn: conn, ended: ended, end: end}
	c.blocked.Store(new(atomic.Int64)) // until an upload names its server
	return c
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
	if c.hasTimedOut.Load() { // so that the last alert of TLS does not wait again
		return 0, os.ErrDeadlineExceeded
	}
	if c.resets.Load() && c.hasDeadline.Load() { // the closing alert of TLS
		return 0, net.ErrClosed
	}
	n, err := c.writeWhileAccepted(b)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		c.hasTimedOut.Store(true)
	} else if err != nil {
		select {
		case <-c.ended.Done():
		case <-time.After(earlyResponseTimeout):
		}
	}
	return n, err
}

// writeWhileAccepted fails when the server has accepted no byte for serverTimeout. The transport's own timeout begins only after the body.
func (c *bulkConn) writeWhileAccepted(b []byte) (total int, err error) {
	if c.hasDeadline.Load() {
		return c.Conn.Write(b)
	}
	if c.isRetired.Load() {
		return 0, net.ErrClosed
	}
	if c.isArmed.Swap(true) { // TLS writes 16 KiB at a time, so the last deadline is used until it passes
		if total, err = c.Conn.Write(b); !errors.Is(err, os.ErrDeadlineExceeded) {
			return total, err
		}
	}
	for idle := time.Duration(0); idle < serverTimeout; {
		var n int
		n, err = c.writeBriefly(b[total:], idle >= blockedAfter)
		total += n
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
		idle += progressInterval
		if n > 0 {
			idle = 0
		}
	}
	return total, err
}

// progressInterval is how often a blocked write checks whether the server has accepted some of its bytes.
const progressInterval = 500 * time.Millisecond

func (c *bulkConn) writeBriefly(b []byte, isBlocked bool) (int, error) {
	if isBlocked {
		count := c.blocked.Load()
		count.Add(1)
		defer count.Add(-1)
	}
	_ = c.Conn.SetWriteDeadline(time.Now().Add(progressInterval)) // if the connection is closed, the write reports that
	return c.Conn.Write(b)
}

// SetWriteDeadline implements [net.Conn].
func (c *bulkConn) SetWriteDeadline(t time.Time) error {
	c.hasDeadline.Store(!t.IsZero())
	c.isArmed.Store(false)
	return c.Conn.SetWriteDeadline(t)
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

// resetOnClose makes the connection end with a TCP reset, even if the process is killed, and without the closing alert of TLS.
func (c *bulkConn) resetOnClose() {
	if tcp, ok := c.Conn.(interface{ SetLinger(int) error }); ok && !c.resets.Swap(true) {
		_ = tcp.SetLinger(0) // fails only if the connection is closed
	}
}

// Close implements [net.Conn].
func (c *bulkConn) Close() error {
	c.end()
	return c.Conn.Close()
}
