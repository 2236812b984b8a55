package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/sidecar/protocol"
)

// mirror is a sidecar that responds to each check with the bytes of that check. It closes one connection after a number of frames.
type mirror struct {
	breakAfter int64
	frames     atomic.Int64
}

func (m *mirror) serve(t *testing.T, conn net.Conn) {
	defer conn.Close()
	header := make([]byte, protocol.HeaderSize)
	for {
		if _, err := io.ReadFull(conn, header); err != nil {
			return // the client has gone
		}
		h, err := protocol.ReadHeader(header, protocol.MaxRequest)
		if err != nil {
			t.Errorf("the sidecar got a malformed frame: %v", err)
			return
		}
		body := make([]byte, h.Length)
		if _, err := io.ReadFull(conn, body); err != nil || m.frames.Add(1) == m.breakAfter {
			return
		}
		var frame []byte
		if h.Type == protocol.TypeHello {
			welcome := protocol.Welcome{Version: protocol.Version, MaxItems: protocol.MaxItems, Pipelined: protocol.MaxPipelined}
			frame, _ = welcome.Append(protocol.AppendHeader(nil, protocol.TypeWelcome, 0, 0, h.ID))
		} else {
			answer := protocol.Answer{Decision: protocol.Allow, Status: 200, Message: string(body)}
			frame, _ = answer.Append(protocol.AppendHeader(nil, h.Type.Answer(), 0, 1, h.ID), false)
		}
		if err := protocol.FinishFrame(frame, 0, protocol.MaxAnswer); err != nil {
			t.Error(err)
		}
		_, _ = conn.Write(frame) // the next read reports a failure
	}
}

// connect returns a client of the mirror, whose socket takes only a part of a large write.
func (m *mirror) connect(t *testing.T) *Client {
	path := filepath.Join(t.TempDir(), "s")
	l, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			serving.Go(func() { m.serve(t, conn) })
		}
	})
	c, err := New(Config{Socket: path, Connections: 1, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		c.Close()
		l.Close()
		serving.Wait()
	})
	if err := askMirror(t.Context(), c, 0); err != nil {
		t.Fatal(err)
	}
	narrow(t, c.slots[0].conn.Load().net)
	return c
}

// askMirror sends the n-th query, and returns an error unless the response is to that query.
func askMirror(ctx context.Context, c *Client, n int) error {
	target := strings.Repeat(fmt.Sprintf("/%d;", n), 1+n%7*200)
	answer, err := c.Check(ctx, &protocol.Check{Method: "GET", Target: target})
	if err == nil && !strings.Contains(answer.Message, target) {
		return fmt.Errorf("the response is to another query: %.40q", answer.Message)
	}
	return err
}

func TestConcurrentQueriesGetTheirOwnResponses(t *testing.T) {
	const callers, each = 32, 30
	for _, row := range []struct {
		name       string
		breakAfter int64
		cancels    bool
	}{
		{name: "all are sent once"},
		{name: "the connection breaks", breakAfter: 100},
		{name: "other callers cancel", cancels: true},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := &mirror{breakAfter: row.breakAfter}
			c := m.connect(t)
			before := m.frames.Load()
			var asking sync.WaitGroup
			for caller := range callers {
				asking.Go(func() {
					for n := caller * each; n < (caller+1)*each; n++ {
						ctx, cancel := context.WithCancel(t.Context())
						cancels := row.cancels && caller%2 == 0
						if cancels {
							asking.Go(cancel)
						}
						if err := askMirror(ctx, c, n); err != nil && !(cancels && errors.Is(err, context.Canceled)) {
							t.Errorf("query %d: %v", n, err)
						}
						cancel()
					}
				})
			}
			asking.Wait()
			if sent := m.frames.Load() - before; !row.cancels && row.breakAfter == 0 && sent != callers*each {
				t.Errorf("the sidecar got %d queries, want %d", sent, callers*each)
			}
		})
	}
}

// closingConn accepts one write, during which it calls meanwhile, and is closed afterwards.
type closingConn struct {
	net.Conn
	meanwhile func()
	deadlines int
}

func (c *closingConn) Write(b []byte) (int, error) {
	c.meanwhile()
	return len(b), nil
}

func (c *closingConn) SetWriteDeadline(time.Time) error {
	if c.deadlines++; c.deadlines > 2 {
		return net.ErrClosed
	}
	return nil
}

func (c *closingConn) Close() error { return nil }

func TestAConnectionThatClosesBetweenTwoWritesWakesItsCallers(t *testing.T) {
	late := &call{frame: []byte("short"), woken: make(chan struct{}, 1)}
	c := &conn{dropped: make(chan struct{}), waiting: map[uint32]*call{1: late}, unsent: []byte("a longer query")}
	c.net = &closingConn{meanwhile: func() {
		if err := c.send(late, nil, true); err != nil {
			t.Error(err)
		}
	}}
	c.write()
	if _, err := c.look(late); len(late.woken) == 0 || !errors.Is(err, net.ErrClosed) {
		t.Errorf("the caller was woken %d times, and gets %v", len(late.woken), err)
	}
}
