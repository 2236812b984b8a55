package clustertest

import (
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/raft"
)

func TestALeaderThatFreezesDuringASnapshotIsReplaced(t *testing.T) {
	duringSnapshot(t, true, func(t *testing.T, w *World, leader, slow *Node) {
		w.Isolate(leader)
		defer w.Heal()
		w.Await("another node leads", 20*time.Second, func() bool { return slices.ContainsFunc(w.Others(leader), (*Node).Leads) })
		w.Await("the node catches up", time.Minute, func() bool { return slow.View().Index() >= leader.View().Index() })
	})
}

func TestASnapshotIsNotRestarted(t *testing.T) {
	for name, row := range map[string]struct {
		isVoter bool
		disturb func(*World, *Node) (end func())
	}{
		"by an outage at a reader": {false, func(w *World, n *Node) func() { w.Isolate(n); return w.Heal }},
		"by a voter's slow write":  {true, func(_ *World, n *Node) func() { return n.HangDisk(raft.OpSnapshotWrite) }},
		"by a voter's slow sync":   {true, func(w *World, n *Node) func() { w.Heal(); return n.HangDisk(raft.OpSnapshotClose) }},
	} {
		t.Run(name, func(t *testing.T) {
			duringSnapshot(t, row.isVoter, func(t *testing.T, w *World, leader, slow *Node) {
				unfinished := slow.files("snapshots/*.tmp")[0]
				end := row.disturb(w, slow)
				time.Sleep(13 * time.Second)
				end()
				w.Await("a snapshot is installed", time.Minute, func() bool { return len(slow.files("snapshots/*.sum")) > 0 })
				if got := slow.files("snapshots/*.sum")[0]; got != unfinished[:len(unfinished)-len(".tmp")]+".sum" {
					t.Errorf("the node began %s, and has completed %s", unfinished, got)
				}
				w.Await("the node catches up", time.Minute, func() bool { return slow.View().Index() >= leader.View().Index() })
			})
		})
	}
}
