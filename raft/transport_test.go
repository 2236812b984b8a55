package raft

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/doorward/doorward/internal/freeport"
)

// loopback is a [Network] of TCP connections on this host.
type loopback struct{ net.Listener }

func (loopback) DialPeer(ctx context.Context, id, address string) (net.Conn, error) {
	var d net.Dialer
	return d.DialContext(ctx, "tcp", address)
}

// everybody lets all requests in.
type everybody struct{}

func (everybody) admitted() bool                     { return true }
func (everybody) isVoter() bool                      { return true }
func (everybody) covered() uint64                    { return 0 }
func (everybody) hasEntry(uint64, uint64) bool       { return false }
func (everybody) rests(uint64, uint64) bool          { return false }
func (everybody) durable(i uint64) uint64            { return i }
func (everybody) lost() hraft.ServerAddress          { return "" }
func (everybody) votes(uint64, uint64, uint64) error { return nil }
func (everybody) voted(uint64, []byte) error         { return nil }

// TestTheOrdinaryEndOfAConnectionIsNoError ends connections on which requests have come,
// from either side.
func TestTheOrdinaryEndOfAConnectionIsNoError(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		end    func(ours, theirs net.Conn)
		logged bool
	}{
		"closed here":             {func(ours, _ net.Conn) { ours.Close() }, false},
		"closed there":            {func(_, theirs net.Conn) { theirs.Close() }, false},
		"with an unknown request": {func(_, theirs net.Conn) { theirs.Write([]byte{99}) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			var out bytes.Buffer
			accepted := make(chan *watched, 1)
			s := newTransport(watching{loopback{l}, accepted}, "a", everybody{}, newSlogger(slog.New(slog.NewTextHandler(&out, nil))))
			theirs, err := net.Dial("tcp", l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			ours := <-accepted
			<-ours.read
			row.end(ours.Conn, theirs)
			<-ours.closed // which the library does after it has logged
			s.Close()
			if logged := strings.Contains(out.String(), "level=WARN"); logged != row.logged {
				t.Errorf("logged as a warning: %t, want %t\n%s", logged, row.logged, &out)
			}
		})
	}
}

// watching is a network whose connections tell what the library does with them.
type watching struct {
	loopback
	accepted chan *watched
}

func (n watching) Accept() (net.Conn, error) {
	conn, err := n.loopback.Accept()
	if err != nil {
		return nil, err
	}
	w := &watched{Conn: conn, read: make(chan struct{}), closed: make(chan struct{})}
	n.accepted <- w
	return w, nil
}

type watched struct {
	net.Conn
	once         sync.Once
	read, closed chan struct{} // closed when that begins
}

func (w *watched) Read(b []byte) (int, error) {
	w.once.Do(func() { close(w.read) })
	return w.Conn.Read(b)
}

func (w *watched) Close() error {
	close(w.closed)
	return w.Conn.Close()
}

// TestHeartbeatsGoToTheMainGoroutine is hashicorp/raft#695: the library handles them on
// the goroutine of their connection, beside the one that owns the term.
func TestHeartbeatsGoToTheMainGoroutine(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name     string
		register func(*serialTransport, func(hraft.RPC))
		beside   bool
	}{
		{"through the guard", func(t *serialTransport, f func(hraft.RPC)) { t.SetHeartbeatHandler(f) }, false},
		{"without it", func(t *serialTransport, f func(hraft.RPC)) { t.NetworkTransport.SetHeartbeatHandler(f) }, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			start := func(id string) *serialTransport {
				l, err := net.Listen("tcp", "127.0.0.1:0")
				if err != nil {
					t.Fatal(err)
				}
				s := newTransport(loopback{l}, id, everybody{}, newSlogger(slog.New(slog.DiscardHandler))).(*serialTransport)
				t.Cleanup(func() { s.Close() })
				return s
			}
			a, b := start("a"), start("b")
			beside := make(chan bool, 2)
			answer := func(where bool) func(hraft.RPC) {
				return func(r hraft.RPC) {
					beside <- where
					r.Respond(&hraft.AppendEntriesResponse{}, nil)
				}
			}
			c.register(b, answer(true))
			go func() { // the library's main goroutine
				select {
				case r := <-b.Consumer():
					answer(false)(r)
				case <-t.Context().Done():
				}
			}()
			heartbeat := &hraft.AppendEntriesRequest{RPCHeader: hraft.RPCHeader{ProtocolVersion: 3, ID: []byte("a"), Addr: []byte(a.LocalAddr())}, Term: 1}
			if err := a.AppendEntries("b", b.LocalAddr(), heartbeat, &hraft.AppendEntriesResponse{}); err != nil {
				t.Fatal(err)
			}
			select {
			case got := <-beside:
				if got != c.beside {
					t.Errorf("handled beside the main goroutine: %t, want %t", got, c.beside)
				}
			case <-time.After(time.Minute):
				t.Error("the heartbeat never arrived")
			}
		})
	}
}

func TestEntriesBehindASnapshotBeginALog(t *testing.T) {
	t.Parallel()
	const last = 10 // the snapshot ends with
	for _, c := range []struct {
		name                string
		previous            uint64
		entries             int
		committed           uint64
		wantFirst, wantLast uint64 // zero: none is left
		wantCommitted       uint64
	}{
		{"right behind it", 10, 3, 12, 11, 13, 12},
		{"the first of them are in it", 7, 6, 13, 11, 13, 13},
		{"all of them are in it", 5, 3, 8, 0, 0, 8},
		{"all of them are in it and later ones are committed, of which nothing is known here", 5, 3, 20, 0, 0, 10},
		{"its last entry is the last of them", 9, 1, 10, 0, 0, 10},
		{"they begin with the first", 0, 12, 12, 11, 12, 12},
		{"none are sent", 10, 0, 20, 0, 0, 10},
		{"later ones than those are committed", 10, 2, 20, 11, 12, 12},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := &hraft.AppendEntriesRequest{Term: 3, PrevLogEntry: c.previous, PrevLogTerm: 2, LeaderCommitIndex: c.committed}
			for i := range c.entries {
				r.Entries = append(r.Entries, &hraft.Log{Index: c.previous + 1 + uint64(i)})
			}
			beginAfter(r, last)
			var first, end uint64
			if n := len(r.Entries); n > 0 {
				first, end = r.Entries[0].Index, r.Entries[n-1].Index
			}
			got := fmt.Sprint(first, end, r.LeaderCommitIndex, r.PrevLogEntry, r.PrevLogTerm, r.Term)
			if want := fmt.Sprint(c.wantFirst, c.wantLast, c.wantCommitted, 0, 0, 3); got != want {
				t.Errorf("first, last, committed, previous, its term, term: %s, want %s", got, want)
			}
		})
	}
}

// TestAVoteIsNotLostToConnectionsOfBeforeARestart fills the pool of a node with connections
// to another one, which then ends and begins anew at the same address.
func TestAVoteIsNotLostToConnectionsOfBeforeARestart(t *testing.T) {
	t.Parallel()
	addresses, err := freeport.Addresses(2)
	if err != nil {
		t.Fatal(err)
	}
	start := func(id, at string) *serialTransport {
		l, err := net.Listen("tcp", at)
		if err != nil {
			t.Fatal(err)
		}
		s := newTransport(loopback{l}, id, everybody{}, newSlogger(slog.New(slog.DiscardHandler))).(*serialTransport)
		t.Cleanup(func() { s.Close() })
		return s
	}
	a, b := start("a", addresses[0]), start("b", addresses[1])
	ask := func() error {
		header := hraft.RPCHeader{ProtocolVersion: 3, ID: []byte("a"), Addr: []byte(a.LocalAddr())}
		err := a.RequestPreVote("b", b.LocalAddr(), &hraft.RequestPreVoteRequest{RPCHeader: header, Term: 1}, &hraft.RequestPreVoteResponse{})
		return errors.Join(err, a.RequestVote("b", b.LocalAddr(), &hraft.RequestVoteRequest{RPCHeader: header, Term: 1}, &hraft.RequestVoteResponse{}))
	}
	// answer waits for all that come at the same time, so that each has a connection.
	answer := func(to *serialTransport, together int) {
		var waiting []hraft.RPC
		for rpc := range to.Consumer() {
			if waiting = append(waiting, rpc); len(waiting) < together {
				continue
			}
			for _, rpc := range waiting {
				if _, vote := rpc.Command.(*hraft.RequestVoteRequest); vote {
					rpc.Respond(&hraft.RequestVoteResponse{}, nil)
				} else {
					rpc.Respond(&hraft.RequestPreVoteResponse{}, nil)
				}
			}
			waiting = nil
		}
	}
	go answer(b, maxPool) // ends with the test's process
	var asking sync.WaitGroup
	for range maxPool {
		asking.Go(func() {
			if err := ask(); err != nil {
				t.Error(err)
			}
		})
	}
	asking.Wait()
	b.Close()
	b = start("b", addresses[1])
	go answer(b, 1)
	if err := ask(); err != nil {
		t.Errorf("after the restart: %v", err)
	}
}

func (everybody) isStalled() bool { return false }
