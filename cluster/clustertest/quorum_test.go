package clustertest

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/peer"
)

// TestANodeWithoutAMajorityNamesWhoIsMissing starts one node of three, and then another; and
// takes two of three away while they run.
func TestANodeWithoutAMajorityNamesWhoIsMissing(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		w.Leader().MustCreate("before")
		for _, n := range w.nodes {
			n.Stop()
		}
		first, second, third := w.Node(0), w.Node(1), w.Node(2)
		first.Restart()
		time.Sleep(2 * time.Second)
		names(t, first, second.ID(), second.host, third.ID(), third.host, "2000-01-01 00:", "2 are needed")
		if _, err := first.Do(t.Context(), createUser("nobody")); !errors.Is(err, cluster.ErrUnavailable) || !strings.Contains(err.Error(), second.host) {
			t.Errorf("a write: %v, want ErrUnavailable and who is missing", err)
		}
		second.Restart()
		second.MustCreate("again")
		w.Await("writes work", 2*time.Second, func() bool { return first.Unwritable() == "" })
		time.Sleep(2 * second.cfg.ReconcileEvery) // a node that has seen no leader yet reports at once

		lost := w.Leader()
		left := w.Others(lost)[0]
		if left == third {
			left = w.Others(lost)[1]
		}
		lost.Stop()
		time.Sleep(left.cfg.Timeout - time.Second)
		if reason := left.Unwritable(); reason != "" {
			t.Errorf("no leader for as long as an election may take, and the node says %q", reason)
		}
		time.Sleep(3 * time.Second)
		names(t, left, lost.host, third.host)
		lost.Restart()
		third.Restart()
	})
}

// TestANodeThatIsCatchingUpNamesWhoIsMissingAsSoon cuts off a node that has been started
// and still waits for what it has missed.
func TestANodeThatIsCatchingUpNamesWhoIsMissingAsSoon(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		left := w.Follower()
		left.Stop()
		w.Leader().MustCreate("missed")
		left.FillDisk(0)
		left.Restart()
		time.Sleep(1500 * time.Millisecond)
		if leader := left.Status().Log.Leader; leader == "" || left.Informed() {
			t.Fatalf("the node has to know the leader (%q) and to lack an entry", leader)
		}
		w.Isolate(left)
		time.Sleep(left.cfg.Timeout + 5*time.Second) // each question to the others takes a second to fail
		others := w.Others(left)
		names(t, left, others[0].host, others[1].host)
	})
}

// names expects that a node says of writes all of those.
func names(t *testing.T, n *Node, those ...string) {
	t.Helper()
	reason := n.Unwritable()
	for _, one := range those {
		if !strings.Contains(reason, one) {
			t.Errorf("%s says of writes %q, without %q", n.host, reason, one)
		}
	}
	if strings.Contains(reason, "--init") {
		t.Errorf("%s belongs to a store and tells to begin another: %q", n.host, reason)
	}
}

func TestAnEvenNumberOfVotersIsWarnedAbout(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		if all := w.Leader().Survey(t.Context()).Warnings; len(all) > 0 {
			t.Errorf("three nodes vote, and it warns: %q", all)
		}
		if err := w.Change(peer.Remove, w.Follower()); err != nil {
			t.Fatal(err)
		}
		if all := w.Leader().Survey(t.Context()).Warnings; len(all) != 1 || !strings.Contains(all[0], "2 nodes vote") {
			t.Errorf("two nodes vote, and it warns: %q", all)
		}
	})
}
