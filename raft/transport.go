package raft

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	hraft "github.com/hashicorp/raft"
)

// Network carries the log between nodes.
type Network interface {
	// Accept, Close and Addr are as in net.Listener. Addr is the address that others
	// reach this node at.
	net.Listener
	// DialPeer connects to the node with that id, and to no other that may have come
	// to live at its address.
	DialPeer(ctx context.Context, id, address string) (net.Conn, error)
}

// ioTimeout bounds one request between nodes.
const ioTimeout = 5 * time.Second

// maxPool is how many connections to a node the library keeps for the next request.
const maxPool = 5

// transport is what the library needs of a network.
type transport interface {
	hraft.Transport
	hraft.WithPreVote
	Close() error
}

// A member's address in the library's hands is "id@host:port", so that a
// connection is always meant for a node and not for whoever is at its address.
func joinAddress(id, address string) hraft.ServerAddress {
	return hraft.ServerAddress(id + "@" + address)
}

func splitAddress(a hraft.ServerAddress) (id, address string) {
	id, address, _ = strings.Cut(string(a), "@")
	return id, address
}

func newTransport(network Network, id string, gate gate, log hclog.Logger) transport {
	if network == nil {
		_, alone := hraft.NewInmemTransport(joinAddress(id, "local"))
		return alone
	}
	open, end := context.WithCancel(context.Background())
	inner := hraft.NewNetworkTransportWithConfig(&hraft.NetworkTransportConfig{
		Logger:  log,
		Stream:  stream{network, id, open, gate},
		MaxPool: maxPool,
		// 1 switches pipelining off: with it, a follower that refuses an entry can stop
		// being replicated to for good (hashicorp/raft#612).
		MaxRPCsInFlight: 1,
		Timeout:         ioTimeout,
	})
	t := &serialTransport{NetworkTransport: inner, gate: gate, requests: make(chan hraft.RPC), closed: open.Done(), end: end}
	go t.pass() // ended by Close
	return t
}

// serialTransport gives every request to the library's one main goroutine. The
// library would handle heartbeats on the goroutine of their connection, where they
// change the term behind the back of the main one (hashicorp/raft#695).
type serialTransport struct {
	*hraft.NetworkTransport
	gate     gate
	requests chan hraft.RPC
	closed   <-chan struct{}
	end      context.CancelFunc // closes closed and the connections
	once     sync.Once          // closes

	replication replication
}

// gate is what has to be known of a node to let the requests of others in, and to tell
// others what is committed.
type gate interface {
	// admitted reports whether the node belongs to a cluster.
	admitted() bool
	// isVoter reports whether the node has a vote in the newest configuration that it has.
	isVoter() bool
	// covered returns the last entry that the newest snapshot has and the state machine
	// too; zero if there is none.
	covered() uint64
	// hasEntry reports whether the log has that entry, or a snapshot covers its index.
	hasEntry(index, term uint64) bool
	// rests reports, after a moment, whether an entry that this node has proposed in a term
	// is committed, and nothing is on its way behind it.
	rests(index, term uint64) bool
	// durable returns the last entry up to that one that is on the disk of this node.
	durable(index uint64) uint64
	// votes says why this node may not take part in the election of a candidate with that log.
	votes(term, logTerm, last uint64) error
	// voted says why this node does not vote for a candidate again in the same term.
	voted(term uint64, candidate []byte) error
	// lost returns the leader that this node remembers and does not hear any more, if any.
	lost() (leader hraft.ServerAddress)
	// isStalled reports whether the log has been waiting for the disk for too long.
	isStalled() bool
}

// RequestVote asks again if it has asked on a connection that had ended.
func (t *serialTransport) RequestVote(id hraft.ServerID, at hraft.ServerAddress, ask *hraft.RequestVoteRequest, answer *hraft.RequestVoteResponse) error {
	if err := cmp.Or(t.replication.checkNotSilent(), t.gate.votes(ask.Term, ask.LastLogTerm, ask.LastLogIndex)); err != nil {
		return err
	}
	return onLiveConnection(func() error { return t.NetworkTransport.RequestVote(id, at, ask, answer) })
}

// RequestPreVote is RequestVote for the question whether it is worth it.
func (t *serialTransport) RequestPreVote(id hraft.ServerID, at hraft.ServerAddress, ask *hraft.RequestPreVoteRequest, answer *hraft.RequestPreVoteResponse) error {
	if err := cmp.Or(t.replication.checkNotSilent(), t.gate.votes(0, ask.LastLogTerm, ask.LastLogIndex)); err != nil {
		return err
	}
	return onLiveConnection(func() error { return t.NetworkTransport.RequestPreVote(id, at, ask, answer) })
}

// onLiveConnection asks again for each connection that the library may have kept since
// before the other node started anew. It counts their end as a refusal, and an election is
// lost to it. That a connection has ended shows at once; what takes longer is other trouble.
func onLiveConnection(ask func() error) (err error) {
	for began, left := time.Now(), maxPool; ; left-- {
		if err = ask(); err == nil || left == 0 || time.Since(began) > 100*time.Millisecond {
			return err
		}
	}
}

// SetHeartbeatHandler ignores the handler.
func (t *serialTransport) SetHeartbeatHandler(func(hraft.RPC)) {}

// Consumer returns the requests from other nodes.
func (t *serialTransport) Consumer() <-chan hraft.RPC { return t.requests }

var errNotAdmitted = errors.New("this node belongs to no cluster yet and does not vote")

// pass hands requests on, except that a node that knows of no cluster does not
// vote: the library would, for anybody. And of what this node has in a snapshot, it is
// sent nothing again.
func (t *serialTransport) pass() {
	retry := time.NewTimer(time.Second)
	defer retry.Stop()
	for {
		select {
		case rpc := <-t.NetworkTransport.Consumer():
			switch r := rpc.Command.(type) {
			case *hraft.RequestVoteRequest, *hraft.RequestPreVoteRequest:
				if err := t.refusal(r); err != nil {
					rpc.Respond(nil, err)
					continue
				}
				if leader := t.gate.lost(); leader != "" {
					t.release(r, leader)
				}
			case *hraft.AppendEntriesRequest:
				if last := t.gate.covered(); r.PrevLogEntry < last && len(r.Entries) > 0 || 0 < r.PrevLogEntry && r.PrevLogEntry <= last {
					beginAfter(r, last)
				}
			case *hraft.InstallSnapshotRequest:
				t.awaitIdle(retry)
				if t.gate.hasEntry(r.LastLogIndex, r.LastLogTerm) {
					go passOver(rpc, r) // ends with the connection
					continue
				}
			}
			t.deliver(rpc, retry)
		case <-t.closed:
			return
		}
	}
}

// deliver gives a request to the library, or rejects it if the disk is stalled. Each waiting request holds a connection, and the
// leader would keep opening more.
func (t *serialTransport) deliver(rpc hraft.RPC, retry *time.Timer) {
	for !t.gate.isStalled() {
		retry.Reset(time.Second)
		select {
		case t.requests <- rpc:
			return
		case <-t.closed:
			return
		case <-retry.C:
		}
	}
	rpc.Respond(nil, ErrDiskStalled)
}

// awaitIdle waits until the library has started, and has completed the previous request. It rejects an empty request without logging it.
func (t *serialTransport) awaitIdle(retry *time.Timer) {
	t.deliver(hraft.RPC{RespChan: make(chan hraft.RPCResponse, 1)}, retry)
}

// refusal says why a request for a vote is not for the library to answer.
func (t *serialTransport) refusal(request any) error {
	if !t.gate.admitted() {
		return errNotAdmitted
	}
	if r, ok := request.(*hraft.RequestVoteRequest); ok {
		return cmp.Or(t.gate.votes(r.Term, r.LastLogTerm, r.LastLogIndex), t.gate.voted(r.Term, r.Addr))
	}
	r := request.(*hraft.RequestPreVoteRequest)
	return t.gate.votes(0, r.LastLogTerm, r.LastLogIndex)
}

// release lets a request for a vote be answered on its merits. The library refuses it as
// long as it remembers a leader, and forgets one only when it asks for votes itself.
func (t *serialTransport) release(request any, leader hraft.ServerAddress) {
	switch r := request.(type) {
	case *hraft.RequestVoteRequest:
		r.LeadershipTransfer = true
	case *hraft.RequestPreVoteRequest: // which has no such field, but a leader may always ask
		r.Addr = t.EncodePeer("", leader)
	}
}

// beginAfter takes what a snapshot that ends with the entry at last already has off
// a request, so that its entries follow that snapshot. A leader holds all that was
// ever committed, so they do, and nothing is left for the library to compare. It
// would look for the entries in the log, which need not have them: it refuses, the
// leader goes back further and sends the snapshot again, for ever. A leader goes back
// when an answer is lost, or when a follower refuses for lack of room.
func beginAfter(r *hraft.AppendEntriesRequest, last uint64) {
	// What is known to be the same here and there, and so may be committed.
	same := max(last, r.PrevLogEntry+uint64(len(r.Entries)))
	r.LeaderCommitIndex = min(r.LeaderCommitIndex, same)
	r.Entries = r.Entries[min(last-r.PrevLogEntry, uint64(len(r.Entries))):]
	r.PrevLogEntry, r.PrevLogTerm = 0, 0
}

// passOver responds that a snapshot is installed, because this node has its last entry. The library
// would revert the state to the snapshot, and panic if the following entries have been compacted.
func passOver(rpc hraft.RPC, r *hraft.InstallSnapshotRequest) {
	_, err := io.Copy(io.Discard, rpc.Reader)
	rpc.Respond(&hraft.InstallSnapshotResponse{Term: r.Term, Success: err == nil}, err)
}

// Close ends all connections. It may be called again, and at the same time.
func (t *serialTransport) Close() (err error) {
	t.once.Do(func() {
		t.end()
		t.CloseStreams()
		err = t.NetworkTransport.Close()
	})
	return err
}

// stream adapts a [Network] to the library.
type stream struct {
	Network
	id   string
	open context.Context // ends when the transport is closed
	gate gate
}

// Accept returns the next connection from another node.
func (s stream) Accept() (net.Conn, error) {
	conn, err := s.Network.Accept()
	if err != nil {
		return nil, err
	}
	return &acceptedConn{Conn: closeWith(s.open, conn), isVoter: s.gate.isVoter}, nil
}

type peerAddr string

func (peerAddr) Network() string  { return "doorward" }
func (a peerAddr) String() string { return string(a) }

// Addr returns the address of this node in the library's form.
func (s stream) Addr() net.Addr {
	return peerAddr(joinAddress(s.id, s.Network.Addr().String()))
}

// Dial connects to a member. The library goes on dialling after it has closed its
// transport; a node that has stopped itself must not be heard, though.
func (s stream) Dial(a hraft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	if s.open.Err() != nil {
		return nil, net.ErrClosed
	}
	ctx, cancel := context.WithTimeout(s.open, timeout)
	defer cancel()
	id, address := splitAddress(a)
	conn, err := s.DialPeer(ctx, id, address)
	if err != nil {
		return nil, err
	}
	return closeWith(s.open, conn), nil
}
