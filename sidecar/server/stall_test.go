package server

import (
	"context"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/doorward/doorward/sidecar/protocol"
)

// echo answers each check with a message of a size, at once or later.
type echo struct {
	size  int
	later bool
	wait  chan struct{}
}

func (e *echo) Index() uint64     { return 1 }
func (e *echo) NewWork(Peer) Work { return e }

func (e *echo) Begin(protocol.Header, string, bool) {}
func (e *echo) AnswerNow() (bool, error)            { return !e.later, nil }
func (e *echo) Rest() Work                          { return e }
func (e *echo) AnswerAll(context.Context) error     { <-e.wait; return nil }
func (e *echo) Answers() ([]byte, int) {
	a := protocol.Answer{Decision: protocol.Allow, Status: 200, Message: strings.Repeat("a", e.size)}
	b, err := a.Append(nil, false)
	if err != nil {
		panic(err)
	}
	return b, 1
}

// converse has a client send requests, all of them before it reads an answer, over sockets that
// hold as little as the system lets them, and returns the types of the answers.
func converse(t *testing.T, e *echo, requests int) (types map[protocol.Type]int) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "s")
	l, err := Socket{Path: path, Group: -1}.Listen()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var serving sync.WaitGroup
	defer serving.Wait()
	defer cancel()
	serving.Go(func() {
		if err := New(DefaultConfig(), e).Serve(ctx, narrow{l}); err != nil {
			t.Error(err)
		}
	})
	conn, err := net.Dial("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.(*net.UnixConn).SetWriteBuffer(1); err != nil {
		t.Fatal(err)
	}
	hello := protocol.Hello{MinVersion: 1, MaxVersion: 1}
	check := protocol.Check{Method: "GET", Target: "/" + strings.Repeat("q", 10<<10)}
	for id := range requests + 1 {
		frame, err := check.Append(protocol.AppendHeader(nil, protocol.TypeCheck, 0, 1, uint32(id)))
		if id == 0 {
			frame, err = hello.Append(protocol.AppendHeader(nil, protocol.TypeHello, 0, 0, 0))
		}
		if err == nil {
			err = protocol.FinishFrame(frame, 0, protocol.MaxRequest)
		}
		if err == nil {
			_, err = conn.Write(frame)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	close(e.wait)
	types = map[protocol.Type]int{}
	header := make([]byte, protocol.HeaderSize)
	for range requests + 1 {
		_, err := io.ReadFull(conn, header)
		h, headerErr := protocol.ReadHeader(header, protocol.MaxAnswer)
		if err == nil && headerErr == nil {
			_, err = io.CopyN(io.Discard, conn, int64(h.Length))
		}
		if err != nil || headerErr != nil {
			t.Fatal(types, err, headerErr)
		}
		types[h.Type]++
	}
	return types
}

// narrow accepts sockets that hold as little as the system lets them.
type narrow struct{ net.Listener }

func (n narrow) Accept() (net.Conn, error) {
	conn, err := n.Listener.Accept()
	if err == nil {
		err = conn.(*net.UnixConn).SetWriteBuffer(1)
	}
	return conn, err
}

func TestAClientThatWritesBeforeItReadsStopsNothing(t *testing.T) {
	const all = protocol.MaxPipelined
	for name, later := range map[string]bool{"answered at once": false, "for the store": true} {
		if got := converse(t, &echo{size: 10 << 10, later: later, wait: make(chan struct{})}, all); got[protocol.TypeCheckAnswer] != all {
			t.Errorf("%s: answers %v, want %d", name, got, all)
		}
	}
}

func TestAClientWithTooMuchUnreadHearsSlowDown(t *testing.T) {
	got := converse(t, &echo{size: 60 << 10, wait: make(chan struct{})}, protocol.MaxPipelined)
	if got[protocol.TypeRefusal] == 0 || got[protocol.TypeCheckAnswer] < maxWaiting/(61<<10) {
		t.Errorf("answers %v: want as many as may wait, and refusals", got)
	}
}

// observed is an echo that calls a function when its answer is queued.
type observed struct {
	*echo
	observe func()
}

func (o observed) Rest() Work { return o }

func (o observed) Answers() ([]byte, int) {
	o.observe()
	return o.echo.Answers()
}

func TestARequestNoLongerCountsWhenItsAnswerDoes(t *testing.T) {
	c := &conn{conn: new(net.UnixConn), slow: make(chan struct{}, 1), writeErr: net.ErrClosed}
	bytes, requests := -1, -1
	work := observed{&echo{wait: make(chan struct{})}, func() { bytes, requests = c.aside, len(c.slow) }}
	c.work = work
	if err := c.stepAside(t.Context(), protocol.Header{Type: protocol.TypeCheck}, 100); err != nil {
		t.Fatal(err)
	}
	close(work.wait)
	c.stepped.Wait()
	if bytes != 0 || requests != 0 {
		t.Errorf("%d bytes of %d requests are counted", bytes, requests)
	}
}
