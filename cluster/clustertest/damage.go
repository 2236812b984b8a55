package clustertest

// This file has the accidents that can happen to a node's disk, files and memory.

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/glob"
	"github.com/doorward/doorward/raft"
)

// ShortLogs makes nodes take snapshots early and keep little of the log, so that a new node needs a snapshot.
func ShortLogs(c *cluster.Config) {
	c.Raft.SnapshotThreshold, c.Raft.TrailingLogs, c.Raft.SnapshotInterval = 50, 10, time.Second
}

// WithHistory gives nodes a change history in small files, and makes them take snapshots early. A file of the usual size exceeds the
// buffer of a connection, and virtual time stands still while net/rpc waits for that with a lock.
func WithHistory(c *cluster.Config) {
	c.History = changes.New(filepath.Join(c.Dir, "history"), changes.Retention{})
	c.History.SetFileSize(2 << 10)
	c.Raft.SnapshotBytes = 4 << 10
}

// StallDisk hangs the node's disk during a write, and returns once the node reports the stall.
func (n *Node) StallDisk() (release func()) {
	w := n.world
	w.t.Helper()
	leader := w.Leader()
	release = n.HangDisk()
	go leader.Do(w.t.Context(), createUser(fmt.Sprint("stalled", leader.View().Index()))) // ends after the time of a command
	w.Await("the node reports its stalled disk", time.Minute, func() bool { return !n.Faults().StalledSince.IsZero() })
	return release
}

// FillHistory makes changes until every node has several history files, and a snapshot after the first. It needs [WithHistory].
func (w *World) FillHistory() {
	w.t.Helper()
	leader := w.Leader()
	for len(leader.files("history/changes-*")) < 3 {
		leader.MustCreate(fmt.Sprint("filler", leader.View().Index()))
	}
	for _, n := range w.nodes {
		w.Await("a snapshot", time.Minute, func() bool { return len(n.files("snapshots/*.sum")) > 0 })
	}
}

// DamageHistory flips a bit in the oldest history file, and returns its path.
func (n *Node) DamageHistory() string {
	n.world.t.Helper()
	path := n.files("history/changes-*")[0]
	n.flipBit(path)
	return path
}

// DeleteHistory deletes the oldest history file, and returns its path.
func (n *Node) DeleteHistory() string {
	n.world.t.Helper()
	path := n.files("history/changes-*")[0]
	n.must(os.Remove(path))
	return path
}

// AcceptHistoryLoss is the operator's remedy for a history file of which no node has a copy.
func (n *Node) AcceptHistoryLoss(path string) {
	n.world.t.Helper()
	n.must(os.WriteFile(path+changes.LostSuffix, nil, 0o600))
}

// ReadHistory reads the node's whole history, and returns the number of changes.
func (n *Node) ReadHistory() (entries int, err error) {
	for _, err := range n.History().Backward(^iam.Index(0)) {
		if err != nil {
			return entries, err
		}
		entries++
	}
	return entries, nil
}

// AwaitSnapshot makes changes until the node has a snapshot that a new node needs, and returns its folder. It needs [ShortLogs].
func (n *Node) AwaitSnapshot() string {
	w := n.world
	w.t.Helper()
	for range n.cfg.Raft.SnapshotThreshold {
		w.Leader().MustCreate(fmt.Sprint("logged", w.Leader().View().Index()))
	}
	time.Sleep(3 * n.cfg.Raft.SnapshotInterval)
	newest, highest := "", uint64(0)
	for _, sum := range n.files("snapshots/*.sum") {
		var term, index uint64
		if _, err := fmt.Sscanf(filepath.Base(sum), "%d-%d-", &term, &index); err == nil && index >= highest {
			newest, highest = strings.TrimSuffix(sum, ".sum"), index
		}
	}
	if newest == "" {
		w.t.Fatalf("%s has no snapshot", n.host)
	}
	return newest
}

// DamageSnapshot flips a bit in the snapshot of [Node.AwaitSnapshot], and returns its folder. The node notices when it sends the
// snapshot to another node.
func (n *Node) DamageSnapshot() string {
	n.world.t.Helper()
	folder := n.AwaitSnapshot()
	n.flipBit(filepath.Join(folder, "state.bin"))
	return folder
}

// FailSnapshots makes the disk reject snapshots until the result is called, so that a damaged snapshot stays.
func (n *Node) FailSnapshots() (release func()) {
	n.FailDisk(func(op raft.DiskOp) error {
		if op == raft.OpSnapshotWrite {
			return syscall.EIO
		}
		return nil
	})
	return func() { n.FailDisk(nil) }
}

// DamageUser flips a bit of a user's record in the node's memory. A second call flips it back. Like faulty memory, the
// write is not synchronized with later reads.
//
//go:norace
func (n *Node) DamageUser(name string) {
	n.world.t.Helper()
	synctest.Wait() // until nothing reads the record
	u, ok := n.View().User(iam.FirstAccount, name)
	if !ok {
		n.world.t.Fatalf("%s has no user %s", n.host, name)
	}
	u.Created ^= 1
}

// DisableUser disables a user on condition that its record is as in this node's memory, as the API does.
func (n *Node) DisableUser(name string) {
	n.world.t.Helper()
	sum, _ := n.View().RecordSum(iam.TableUsers, iam.FirstAccount, name)
	r, err := n.Do(n.world.t.Context(), iam.Guarded{
		Command: iam.UpdateUser{User: iam.Ref{Account: iam.FirstAccount, Kind: iam.KindUser, Name: name}, Status: iam.Inactive},
		Seen:    []iam.Seen{{Table: iam.TableUsers, Account: iam.FirstAccount, Name: name, Sum: sum}},
	})
	n.must(errors.Join(err, refusal(r)))
}

// AwaitExit waits until a node has stopped because it is damaged.
func (n *Node) AwaitExit(limit time.Duration) {
	n.world.t.Helper()
	n.world.Await(n.host+" exits", limit, func() bool { return !n.running() })
	if !errors.Is(n.err, cluster.ErrDamaged) {
		n.world.t.Fatalf("%s has stopped with %v", n.host, n.err)
	}
}

// files returns the paths in the data directory that match a pattern.
func (n *Node) files(pattern string) []string {
	paths, err := glob.In(n.cfg.Dir, pattern)
	n.must(err)
	return paths
}

func (n *Node) flipBit(path string) {
	n.world.t.Helper()
	b, err := os.ReadFile(path)
	n.must(err)
	b[len(b)/2] ^= 1
	n.must(os.WriteFile(path, b, 0o600))
}

func (n *Node) must(err error) {
	n.world.t.Helper()
	if err != nil {
		n.world.t.Fatal(err)
	}
}
