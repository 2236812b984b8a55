package clustertest

import (
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/internal/tier"
)

// duringSnapshot starts a scenario when the last of three nodes has begun to receive a snapshot that takes 16 seconds.
func duringSnapshot(t *testing.T, isVoter bool, scenario func(t *testing.T, w *World, leader, slow *Node)) {
	tier.CI(t)
	tune := func(c *cluster.Config) {
		ownTLS(c)
		ShortLogs(c)
		c.NeverVotes = !isVoter && c.Listen == "host2"
	}
	within(t, 1, tune, func(t *testing.T, w *World) {
		w.Join(w.Add())
		slow := w.Add()
		w.Join(slow)
		if isVoter {
			w.AwaitVoters(3)
		}
		leader := w.Leader()
		slow.Stop()
		createLargeUsers(leader, 100, 2_000_000)
		time.Sleep(30 * time.Second)
		w.net.LimitRate(slow.host, Megabit)
		slow.Restart()
		w.Await("a snapshot is sent", time.Minute, func() bool { return len(slow.files("snapshots/*.tmp")) > 0 })
		time.Sleep(time.Second)
		scenario(t, w, leader, slow)
	})
}

func TestBothEndsOfAFrozenSnapshotStop(t *testing.T) {
	duringSnapshot(t, false, func(t *testing.T, w *World, leader, slow *Node) {
		w.Isolate(slow)
		defer w.Heal()
		for _, n := range []*Node{slow, leader} {
			n.cancel()
			w.Await(n.host+" stops", 8*time.Second, func() bool { return !n.running() })
			if n.err != nil {
				t.Error(n.err)
			}
		}
		if left := slow.files("snapshots/*.tmp"); len(left) > 0 {
			t.Errorf("%s is left", left)
		}
	})
}
