//go:build unix

package client

import (
	"errors"
	"io"
	"net"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/sidecar/protocol"
)

// waitForCall waits until a goroutine is inside a method of conn.
func waitForCall(t *testing.T, method string) {
	t.Helper()
	stacks := make([]byte, 1<<20)
	wait.Until(t, "a call of "+method, func() bool {
		return strings.Contains(string(stacks[:runtime.Stack(stacks, true)]), "client.(*conn)."+method+"(")
	})
}

// Closing a socket waits for the read in progress, in which a lone caller also sends its request. After a restart of the sidecar,
// that request is what breaks the connection.
func TestAConnectionThatBreaksWhileALoneCallerSendsReleasesTheCaller(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go welcomeAndAnswerOnce(l)
	c, err := New(Config{Socket: path, Connections: 1})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Ping(t.Context()); err != nil {
		t.Fatal(err)
	}

	conn, results := c.slots[0].conn.Load(), make(chan error, 2)
	conn.writing.Lock() // pauses the caller inside its read
	go func() { results <- c.Ping(t.Context()) }()
	waitForCall(t, "send")
	go func() { results <- c.Close() }()
	<-conn.dropped
	conn.writing.Unlock()

	wait.Until(t, "the caller and Close return", func() bool { return len(results) == 2 })
	if err := errors.Join(<-results, <-results); !errors.Is(err, ErrClosed) {
		t.Errorf("got %v, want %v", err, ErrClosed)
	}
}

// welcomeAndAnswerOnce is a sidecar that responds to the hello and to one ping, and then only reads.
func welcomeAndAnswerOnce(l net.Listener) {
	conn, err := l.Accept()
	if err != nil {
		return
	}
	defer conn.Close()
	welcome := protocol.Welcome{Version: protocol.Version, MaxItems: protocol.MaxItems, Pipelined: protocol.MaxPipelined}
	greeting, _ := welcome.Append(protocol.AppendHeader(nil, protocol.TypeWelcome, 0, 0, 1))
	for _, frame := range [][]byte{greeting, protocol.AppendHeader(nil, protocol.TypePing.Answer(), 0, 0, 2)} {
		conn.Read(make([]byte, 1024))
		protocol.FinishFrame(frame, 0, protocol.MaxAnswer)
		conn.Write(frame)
	}
	io.Copy(io.Discard, conn)
}
