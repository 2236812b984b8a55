package gateway

import (
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// resetConn is a connection that the server has reset.
type resetConn struct{ net.Conn }

func (resetConn) Read([]byte) (int, error)  { return 0, syscall.ECONNRESET }
func (resetConn) Write([]byte) (int, error) { return 0, syscall.EPIPE }

func (resetConn) SetWriteDeadline(time.Time) error { return nil }

// TestAFailedWriteReturnsThoughNobodyCloses: TLS writes an alert before it closes a connection, in the goroutine that reads.
func TestAFailedWriteReturnsThoughNobodyCloses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		if _, err := newBulkConn(resetConn{}).Write([]byte("alert")); err != syscall.EPIPE {
			t.Error(err)
		}
		conn, began := newBulkConn(resetConn{}), time.Now()
		if _, err := conn.Read(make([]byte, 1)); err != syscall.ECONNRESET {
			t.Error(err)
		}
		if _, err := conn.Write([]byte("alert")); err != syscall.EPIPE || !time.Now().Equal(began) {
			t.Errorf("%v, after waiting for an answer that cannot come", err)
		}
	})
}

func TestAWriteHonorsItsCallersDeadline(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		unread, _ := net.Pipe()
		conn, deadline := newBulkConn(unread), time.Now().Add(5*time.Second) // on the virtual clock
		_ = conn.SetWriteDeadline(deadline)
		if _, err := conn.Write([]byte("alert")); err == nil || !time.Now().Equal(deadline) {
			t.Errorf("%v, %v after the deadline", err, time.Since(deadline))
		}
	})
}
