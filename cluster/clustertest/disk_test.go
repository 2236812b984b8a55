package clustertest

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/raft"
)

// TestNodeThatCrashesAtAPersistenceStepLosesNothing crashes a leader right before a step, and
// right after it, when it comes back from being cut off.
func TestNodeThatCrashesAtAPersistenceStepLosesNothing(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		name  string
		tune  func(*cluster.Config)
		steps []raft.DiskOp
	}{
		{"in a long log", nil, []raft.DiskOp{raft.OpAppend, raft.OpVote}},
		{"in a short one", shortLogs, []raft.DiskOp{raft.OpCompact, raft.OpSnapshotWrite, raft.OpSnapshotClose}},
	} {
		t.Run(row.name, func(t *testing.T) {
			in(t, 3, row.tune, func(t *testing.T, w *World) {
				for _, step := range row.steps {
					crashAt(w, step, false)
					crashAt(w, step, true)
				}
			})
		})
	}
}

// crashAt crashes the leader when it comes to a step, done or not, and restarts it.
func crashAt(w *World, step raft.DiskOp, done bool) {
	victim := w.Leader()
	w.Isolate(victim)
	go victim.Do(w.t.Context(), createUser("taken-back")) // ends after the time of a command
	time.Sleep(2 * time.Second)
	var reached, dead atomic.Bool
	victim.FailDisk(func(op raft.DiskOp) error {
		if dead.Load() {
			return syscall.EIO
		}
		if op == step {
			reached.Store(true)
			dead.Store(true)
			if !done {
				return syscall.EIO
			}
		}
		return nil
	})
	w.Heal()
	w.Await("the step "+string(step), time.Minute, reached.Load)
	victim.Crash()
	victim.FailDisk(nil)
	victim.Restart()
	w.AwaitVoters(3)
}

// TestNodeWithAFlippedBitDoesNotStartAndIsReplaced damages what a follower has of a user,
// in its log and in its snapshot.
func TestNodeWithAFlippedBitDoesNotStartAndIsReplaced(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for _, where := range []string{"log", "snapshot"} {
		t.Run(where, func(t *testing.T) {
			tune := shortLogs
			if where == "log" {
				tune = nil
			}
			in(t, 3, tune, func(t *testing.T, w *World) {
				w.Leader().MustCreate("flipped")
				time.Sleep(10 * time.Second)
				damaged, id := w.Follower(), w.Follower().ID()
				damaged.Crash()
				if n := flip(t, damaged.cfg.Dir, "flipped", where == "snapshot"); n == 0 {
					t.Fatal("nothing to damage")
				}
				if n, err := cluster.Open(damaged.cfg); !errors.Is(err, raft.ErrCorrupt) {
					if err == nil {
						n.Close()
					}
					t.Fatalf("the node starts, or says %v", err)
				}
				w.Leader().MustCreate("meanwhile")
				damaged.Wipe()
				if err := w.Leader().Node.Change(t.Context(), peer.Change{Op: peer.Remove, ID: id}); err != nil {
					t.Fatal(err)
				}
				if err := damaged.Join(t.Context(), []string{w.Leader().host}); err != nil {
					t.Fatal(err)
				}
				w.AwaitVoters(3)
			})
		})
	}
}

// flip changes a bit in every copy of a text below dir, in snapshots or elsewhere, and
// returns in how many files.
func flip(t *testing.T, dir, text string, snapshots bool) (files int) {
	t.Helper()
	damaged := []byte(text)
	damaged[0] ^= 4
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || strings.Contains(path, "snapshots") != snapshots {
			return err
		}
		held, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(held, []byte(text)) {
			return err
		}
		files++
		return os.WriteFile(path, bytes.ReplaceAll(held, []byte(text), damaged), 0o600)
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// TestRestoredBackupIsTheStoreOfThatTimeForEverybody restores a backup that is older than
// what nodes and sidecars have seen.
func TestRestoredBackupIsTheStoreOfThatTimeForEverybody(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := New(t, 3, nil)
		s := newStorm(w, 1)
		h := s.sidecar("s1", w.Node(0))
		before := s.credential(w.Leader(), 0)
		tenant := w.Leader().startTenant()
		var backup bytes.Buffer
		if err := w.Leader().WriteSnapshot(t.Context(), &backup, false); err != nil {
			t.Fatal(err)
		}
		after := s.credential(w.Leader(), 2)
		owner := s.user(0)
		s.must(w.Leader(), iam.UpdateAccessKey{Owner: owner.Ref(), Key: before.AccessKeyID, Status: iam.Inactive})
		h.caughtUp(w.Leader())
		if old, fresh := s.ask(h, before), s.ask(h, after); old.Allowed() || !fresh.Allowed() {
			t.Error("the sidecar does not know what came after the backup")
		}
		for _, n := range w.nodes {
			n.Stop()
		}
		first := w.Node(0)
		if err := os.RemoveAll(first.cfg.Dir); err != nil {
			t.Fatal(err)
		}
		if _, err := cluster.Restore(first.cfg, &backup); err != nil {
			t.Fatal(err)
		}
		first.Restart()
		for _, n := range w.Others(first) {
			n.Wipe()
			if err := n.Join(t.Context(), []string{first.host}); err != nil {
				t.Fatal(err)
			}
		}
		w.AwaitVoters(3)
		tenant.Check(first.forTenant())
		w.Load(4, 1)
		time.Sleep(5 * time.Second)
		if d := s.ask(h, before); !d.Allowed() {
			t.Errorf("a key that was disabled after the backup: %d %s", d.Status(), d.Message())
		}
		if d := s.ask(h, after); d.Allowed() || d.Status() != 403 {
			t.Errorf("a key that was made after the backup: %d %s", d.Status(), d.Message())
		}
		w.Verify()
	})
}
