package raft

import (
	"bytes"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	hraft "github.com/hashicorp/raft"

	"github.com/doorward/doorward/internal/wait"
)

// scriptedLeader sends chosen requests to a real follower. Entry i of its log has one command, unless it is the configuration.
type scriptedLeader struct {
	t             *testing.T
	transport     *serialTransport
	follower      *started
	configuration uint64 // the index of an entry that changes the members; zero: none
}

func newScriptedLeader(t *testing.T, disk func(DiskOp) error) *scriptedLeader {
	listen := func(string) (Network, error) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		return loopback{l}, err
	}
	network, err := listen("")
	if err != nil {
		t.Fatal(err)
	}
	s := &scriptedLeader{t: t}
	s.transport = newTransport(network, "leader", everybody{}, newSlogger(slog.New(slog.DiscardHandler))).(*serialTransport)
	t.Cleanup(func() { s.transport.Close() })
	cfg := fast(t.TempDir())
	cfg.Network = listen
	cfg.Disk = disk
	cfg.TrailingLogs = 2
	s.follower = open(t, cfg, newLedger())
	return s
}

func (s *scriptedLeader) header() hraft.RPCHeader {
	return hraft.RPCHeader{ProtocolVersion: hraft.ProtocolVersionMax, ID: []byte("leader"), Addr: []byte(s.transport.LocalAddr())}
}

func (s *scriptedLeader) members() []byte {
	return hraft.EncodeConfiguration(hraft.Configuration{Servers: []hraft.Server{
		{ID: "leader", Address: s.transport.LocalAddr()},
		{ID: hraft.ServerID(s.follower.ID()), Address: s.follower.transport.LocalAddr(), Suffrage: hraft.Nonvoter},
	}})
}

func (s *scriptedLeader) stateAt(index uint64) (state ledgerSnapshot) {
	for i := uint64(1); i <= index; i++ {
		if i != s.configuration {
			state.index = i
			state.entries = append(state.entries, fmt.Append(nil, i))
		}
	}
	return state
}

// commit sends and commits the entries of (after, last], and waits until the follower has applied them.
func (s *scriptedLeader) commit(after, last uint64) {
	s.t.Helper()
	request := hraft.AppendEntriesRequest{RPCHeader: s.header(), Term: 1, PrevLogEntry: after, PrevLogTerm: 1, LeaderCommitIndex: last}
	for i := after + 1; i <= last; i++ {
		entry := &hraft.Log{Index: i, Term: 1}
		entry.Data, entry.Extensions = sealEntry([][]byte{fmt.Append(nil, i)})
		request.Entries = append(request.Entries, entry)
	}
	var response hraft.AppendEntriesResponse
	err := s.transport.NetworkTransport.AppendEntries("", s.follower.transport.LocalAddr(), &request, &response)
	if err != nil || !response.Success {
		s.t.Fatalf("the follower rejected the entries after %d: %v", after, err)
	}
	wait.Until(s.t, "the follower applies the entries", func() bool { return s.follower.Applied() == last })
}

func (s *scriptedLeader) sendSnapshot(index uint64) {
	s.t.Helper()
	var state bytes.Buffer
	size, _ := s.stateAt(index).WriteTo(&state)
	request := hraft.InstallSnapshotRequest{
		RPCHeader: s.header(), SnapshotVersion: hraft.SnapshotVersionMax, Term: 1,
		LastLogIndex: index, LastLogTerm: 1, Configuration: s.members(), ConfigurationIndex: 1, Size: size,
	}
	var response hraft.InstallSnapshotResponse
	err := s.transport.InstallSnapshot("", s.follower.transport.LocalAddr(), &request, &response, &state)
	if err != nil || !response.Success {
		s.t.Errorf("the follower rejected the snapshot at %d: %v", index, err)
	}
}

func (s *scriptedLeader) wantState(index uint64) {
	s.t.Helper()
	if got, want := s.follower.ledger.len(), len(s.stateAt(index).entries); got != want {
		s.t.Errorf("the follower has %d commands, want %d", got, want)
	}
}

// holdFirst returns a disk whose first operation of a kind waits after arm is called, until release is closed.
func holdFirst(kind DiskOp) (disk func(DiskOp) error, arm func(), reached, release chan struct{}) {
	var isArmed atomic.Bool
	reached = make(chan struct{})
	release = make(chan struct{})
	disk = func(op DiskOp) error {
		if op == kind && isArmed.Swap(false) {
			close(reached)
			<-release
		}
		return nil
	}
	return disk, func() { isArmed.Store(true) }, reached, release
}

// A leader sends a snapshot after a lost response, or if a follower had no disk space. The follower can be ahead of it.
func TestAnOlderSnapshotDoesNotRevertAFollower(t *testing.T) {
	t.Parallel()
	t.Run("the log has its last entry", func(t *testing.T) {
		s := newScriptedLeader(t, nil)
		s.sendSnapshot(5)
		s.commit(5, 30)
		s.sendSnapshot(20)
		s.wantState(30)
		s.commit(20, 31)
		s.wantState(31)
	})
	t.Run("the newest snapshot ends with a change of the members", func(t *testing.T) {
		s := newScriptedLeader(t, nil)
		s.configuration = 30
		s.sendSnapshot(30)
		s.sendSnapshot(20)
		s.wantState(30)
		s.commit(20, 31)
		s.wantState(31)
	})
	t.Run("the follower compacts its log afterwards", func(t *testing.T) {
		disk, arm, reached, release := holdFirst(OpSnapshotClose)
		s := newScriptedLeader(t, disk)
		s.sendSnapshot(5)
		s.commit(5, 30)
		arm()
		taken := make(chan error)
		go func() { taken <- s.follower.TakeSnapshot(t.Context()) }()
		<-reached
		s.sendSnapshot(20)
		close(release)
		if err := <-taken; err != nil {
			t.Fatal(err)
		}
		s.commit(30, 31)
		s.wantState(31)
	})
	t.Run("the follower's own snapshot is completed after a newer one", func(t *testing.T) {
		disk, arm, reached, release := holdFirst(OpSnapshotClose)
		s := newScriptedLeader(t, disk)
		s.sendSnapshot(5)
		s.commit(5, 10)
		arm()
		taken := make(chan error)
		go func() { taken <- s.follower.TakeSnapshot(t.Context()) }()
		<-reached
		s.sendSnapshot(30)
		close(release)
		if err := <-taken; err == nil || !strings.Contains(err.Error(), errSuperseded.Error()) { // the library does not wrap it
			t.Errorf("the older snapshot: %v", err)
		}
		s.commit(30, 31)
		s.sendSnapshot(20)
		s.commit(31, 32)
		s.wantState(32)
	})
}

// The follower must install a snapshot whose last entry it has from another term.
func TestASnapshotIsNeededIfTheLogConflicts(t *testing.T) {
	t.Parallel()
	s := newScriptedLeader(t, nil)
	s.sendSnapshot(5)
	s.commit(5, 10)
	if s.follower.hasEntry(8, 2) || s.follower.hasEntry(11, 1) || !s.follower.hasEntry(8, 1) {
		t.Error("the follower must have exactly the entries up to 10 of term 1")
	}
}
