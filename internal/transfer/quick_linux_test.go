package transfer

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
)

func TestAUnixSocketIsQuick(t *testing.T) {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	connect := func(fd int) net.Conn {
		file := os.NewFile(uintptr(fd), "socket")
		defer file.Close()
		conn, err := net.FileConn(file)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		return conn
	}
	far := connect(pair[1])
	quick, isQuick := QuickStream(connect(pair[0])).(*quickConn)
	if !isQuick {
		t.Fatal("its calls are not raw")
	}
	if _, err := far.Write([]byte("response")); err != nil {
		t.Fatal(err)
	}
	far.Close()
	if got, err := io.ReadAll(quick); string(got) != "response" || err != nil {
		t.Errorf("read %q: %v", got, err)
	}
	_, err = quick.Write([]byte("request"))
	if failed, is := errors.AsType[*net.OpError](err); !is || failed.Net != "unix" || !errors.Is(err, syscall.EPIPE) {
		t.Errorf("a write after the close: %v", err)
	}
}
