package raft

import (
	"log/slog"
	"net"
	"testing"
	"time"

	hraft "github.com/hashicorp/raft"
)

func listenAs(t *testing.T, id string) transport {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := newTransport(loopback{l}, id, everybody{}, newSlogger(slog.New(slog.DiscardHandler)))
	t.Cleanup(func() { s.Close() })
	return s
}

// leadWithBacklog starts the library with a log that has entries of the given sizes after its configuration.
func leadWithBacklog(t *testing.T, follower transport, sizes []int) {
	t.Helper()
	own, store, snapshots := listenAs(t, "a"), hraft.NewInmemStore(), hraft.NewInmemSnapshotStore()
	c := hraft.DefaultConfig()
	c.LocalID, c.Logger = "a", newSlogger(slog.New(slog.DiscardHandler))
	c.HeartbeatTimeout, c.LeaderLeaseTimeout = 50*time.Millisecond, 50*time.Millisecond
	members := []hraft.Server{{ID: "a", Address: own.LocalAddr()}, {ID: "b", Address: follower.LocalAddr(), Suffrage: hraft.Nonvoter}}
	if err := hraft.BootstrapCluster(c, store, store, snapshots, own, hraft.Configuration{Servers: members}); err != nil {
		t.Fatal(err)
	}
	for i, size := range sizes {
		if err := store.StoreLog(&hraft.Log{Index: uint64(i + 2), Term: 1, Data: make([]byte, size)}); err != nil {
			t.Fatal(err)
		}
	}
	r, err := hraft.NewRaft(c, &hraft.MockFSM{}, store, store, snapshots, own)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Shutdown() })
}

// A library that ignored the shortening would count entries as replicated that it has never sent.
func TestTheLibraryContinuesAfterAShortenedRequest(t *testing.T) {
	t.Parallel()
	sizes := []int{200 << 10, 200 << 10, 200 << 10, 600 << 10, 1, 1, 512 << 10, 1}
	follower := listenAs(t, "b")
	leadWithBacklog(t, follower, sizes)
	for stored := uint64(0); stored <= uint64(len(sizes)); {
		rpc := <-follower.Consumer()
		r := rpc.Command.(*hraft.AppendEntriesRequest)
		response := &hraft.AppendEntriesResponse{Term: r.Term, LastLog: stored, Success: r.PrevLogEntry <= stored}
		if !response.Success && stored > 0 {
			t.Fatalf("the follower has %d entries, and the leader continues after %d", stored, r.PrevLogEntry)
		}
		size := 0
		for _, entry := range r.Entries {
			size += len(entry.Data)
		}
		if size > 512<<10 && len(r.Entries) > 1 {
			t.Errorf("a request has %d bytes in %d entries", size, len(r.Entries))
		}
		if last := r.PrevLogEntry + uint64(len(r.Entries)); response.Success && len(r.Entries) > 0 {
			stored = last
		}
		rpc.Respond(response, nil)
	}
}

func TestAShortenedRequestCommitsOnlyWhatItCarries(t *testing.T) {
	t.Parallel()
	large := make([]byte, 200<<10)
	for committed, want := range map[uint64]uint64{5: 5, 9: 7} {
		r := &hraft.AppendEntriesRequest{LeaderCommitIndex: committed, Entries: []*hraft.Log{{Index: 6, Data: large}, {Index: 7, Data: large}, {Index: 8, Data: large}}}
		limitSize(r)
		if len(r.Entries) != 2 || r.LeaderCommitIndex != want {
			t.Errorf("%d entries are left, and the commit index is %d; want 2 and %d", len(r.Entries), r.LeaderCommitIndex, want)
		}
	}
}
