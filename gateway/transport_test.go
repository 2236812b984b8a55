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
