package transfer

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

func connectedPair(t *testing.T) (near, far *net.TCPConn) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	if near, err = net.DialTCP("tcp", nil, listener.Addr().(*net.TCPAddr)); err == nil {
		far, err = listener.AcceptTCP()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { near.Close(); far.Close() })
	return near, far
}

// net/http tells a disconnect from a timeout by these errors.
func TestAQuickConnectionFailsLikeThoseOfPackageNet(t *testing.T) {
	for want, prepare := range map[error]func(near, far *net.TCPConn){
		io.EOF:                 func(_, far *net.TCPConn) { far.Close() },
		syscall.ECONNRESET:     func(_, far *net.TCPConn) { _ = far.SetLinger(0); far.Close() },
		net.ErrClosed:          func(near, _ *net.TCPConn) { near.Close() },
		os.ErrDeadlineExceeded: func(near, _ *net.TCPConn) { _ = near.SetReadDeadline(time.Now().Add(time.Millisecond)) },
	} {
		near, far := connectedPair(t)
		quick := Quick(near)
		prepare(near, far)
		n, err := quick.Read(make([]byte, 8))
		failed, isOp := err.(*net.OpError)
		if n != 0 || !errors.Is(err, want) || err != io.EOF && (!isOp || failed.Op != "read" || failed.Timeout() != (want == os.ErrDeadlineExceeded)) {
			t.Errorf("%d, %#v; want %v", n, err, want)
		}
	}
}

func TestQuickWritesWaitForASlowReader(t *testing.T) {
	near, far := connectedPair(t)
	if err := near.SetWriteBuffer(4 << 10); err != nil {
		t.Fatal(err)
	}
	content := bytes.Repeat([]byte("0123456789a"), 100_000)
	go func() { // ends when all is read, or with the connection
		quick := Quick(near)
		for rest := content; len(rest) > 0; {
			piece := rest[:min(len(rest), 60_000)]
			if n, err := quick.Write(piece); n != len(piece) || err != nil {
				t.Errorf("wrote %d of %d bytes: %v", n, len(piece), err)
			}
			rest = rest[len(piece):]
		}
		near.Close()
	}()
	if got, err := io.ReadAll(Quick(far)); !bytes.Equal(got, content) {
		t.Errorf("read %d of %d bytes: %v", len(got), len(content), err)
	}
}
