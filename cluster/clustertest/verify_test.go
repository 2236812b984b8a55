package clustertest

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

// createEverywhere creates a user, and waits until every node has it.
func (w *World) createEverywhere(name string) {
	w.Leader().MustCreate(name)
	time.Sleep(2 * time.Second) // also for the first verification
}

func (n *Node) statusOf(name string) iam.Status {
	n.world.t.Helper()
	v, err := n.Consistent(n.world.t.Context())
	n.must(err)
	u, ok := v.User(iam.FirstAccount, name)
	if !ok {
		n.world.t.Fatalf("%s has no user %s", n.host, name)
	}
	return u.Status
}

// checkHealthy lets every node verify and compare its state, and then writes through each.
func (w *World) checkHealthy() {
	w.t.Helper()
	time.Sleep(2 * time.Minute)
	for _, n := range w.nodes {
		if !n.running() || n.Trouble() != "" {
			w.t.Fatalf("%s is unhealthy: %v %s", n.host, n.err, n.Trouble())
		}
		n.MustCreate("through-" + n.host)
	}
	w.agree()
}

func TestADamagedLeaderExitsAndItsRestartRepairsIt(t *testing.T) {
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			within(t, size, WithHistory, func(t *testing.T, w *World) {
				leader, s := w.Leader(), newStorm(w, 1)
				name, key, h := s.user(0).Name, s.credential(leader, 0), w.sidecar("s3", leader)
				time.Sleep(2 * time.Second) // for the first verification
				leader.DamageUser(name)
				leader.DisableUser(name) // no replay accepts its precondition
				leader.AwaitExit(35 * time.Second)
				leader.Restart()
				w.checkHealthy()
				if d := s.ask(h, key); leader.statusOf(name) != iam.Active || !d.Allowed() {
					t.Error("the change with the damaged precondition was not lost, so the test has caused no damage")
				}
				if !w.tellsLoss() {
					t.Error("the status does not report the lost change")
				}
				leader.DisableUser(name)
				for _, n := range w.nodes {
					if n.statusOf(name) != iam.Inactive {
						t.Errorf("%s lacks the repeated change", n.host)
					}
				}
				h.caughtUp(leader)
				if d := s.ask(h, key); d.Allowed() {
					t.Error("the sidecar lacks the repeated change")
				}
			})
		})
	}
}

func TestADamagedFollowerLosesNothing(t *testing.T) {
	within(t, 3, WithHistory, func(t *testing.T, w *World) {
		leader, follower := w.Leader(), w.Follower()
		w.createEverywhere("ann")
		follower.DamageUser("ann")
		leader.DisableUser("ann")
		follower.AwaitExit(35 * time.Second)
		follower.Restart()
		w.checkHealthy()
		if follower.statusOf("ann") != iam.Inactive {
			t.Error("the restart has not repaired the node")
		}
		if w.tellsLoss() {
			t.Error("the status reports a loss")
		}
	})
}

// outvoteLeader damages both followers of three nodes alike, and returns the leader once it is out of service.
func (w *World) outvoteLeader() *Node {
	w.t.Helper()
	leader := w.Leader()
	w.createEverywhere("ann")
	for _, n := range w.Others(leader) {
		n.DamageUser("ann")
	}
	leader.DisableUser("ann")
	w.Await("the leader is outvoted", time.Minute, func() bool { return leader.Ailment().Condition == health.NodeDiverged })
	return leader
}

// comparesFirst makes the first node compare its state before the others verify theirs.
func comparesFirst(c *cluster.Config) {
	if c.Listen == "host0" {
		c.CompareEvery /= 3
	}
}

func TestAnIntactNodeThatDamagedOnesOutvoteReturnsToService(t *testing.T) {
	within(t, 3, comparesFirst, func(t *testing.T, w *World) {
		intact := w.outvoteLeader()
		for _, n := range w.Others(intact) {
			n.AwaitExit(35 * time.Second)
			n.Restart()
		}
		w.checkHealthy()
		for _, n := range w.nodes {
			if n.statusOf("ann") != iam.Inactive {
				t.Errorf("%s lacks the change that the intact leader acknowledged", n.host)
			}
		}
	})
}

func TestAnOutvotedNodeNeedsAMajorityToReturn(t *testing.T) {
	within(t, 3, comparesFirst, func(t *testing.T, w *World) {
		intact := w.outvoteLeader()
		others := w.Others(intact)
		for _, n := range others {
			n.AwaitExit(35 * time.Second)
		}
		time.Sleep(2 * time.Minute)
		if _, err := intact.Consistent(t.Context()); !errors.Is(err, cluster.ErrDiverged) {
			t.Errorf("while no other node responds, a read returns %v", err)
		}
		others[0].Restart()
		w.Await("the intact node returns", time.Minute, func() bool { return intact.Trouble() == "" })
		intact.MustCreate("with-two-of-three")
		others[1].Restart()
	})
}

func TestADamagedStateIsNeverSavedAsASnapshot(t *testing.T) {
	verifyRarely := func(c *cluster.Config) {
		ShortLogs(c)
		c.CompareEvery = time.Hour
	}
	for name, damage := range map[string]func(*Node){
		"a user": func(n *Node) { n.DamageUser("ann") },
		"a sealed secret": func(n *Node) {
			for key := range n.View().AccessKeys("") {
				key.Secret[0] ^= 1
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			within(t, 1, verifyRarely, func(t *testing.T, w *World) {
				n := w.Node(0)
				w.createEverywhere("ann")
				n.AwaitSnapshot()
				saved := n.files("snapshots/*")
				damage(n)
				var created []string
				for i := 0; i < 100 && n.running(); i++ {
					name := fmt.Sprint("after", i)
					if r, err := n.Do(t.Context(), createUser(name)); err == nil && r.Err == nil {
						created = append(created, name)
					}
				}
				n.AwaitExit(10 * time.Second)
				if now := n.files("snapshots/*"); !slices.Equal(now, saved) {
					t.Errorf("the snapshots were %q, and are %q", saved, now)
				}
				n.Restart()
				for _, name := range append(created, "ann") {
					n.statusOf(name)
				}
				w.checkHealthy()
			})
		})
	}
}

func TestAFalseAlarmAtEveryStartStopsNoNode(t *testing.T) {
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			within(t, size, ShortLogs, func(t *testing.T, w *World) {
				w.createEverywhere("ann")
				w.Node(0).AwaitSnapshot()
				for _, n := range w.nodes {
					n.Stop()
					n.Restart()
					n.DamageUser("ann")
				}
				time.Sleep(5 * time.Second)
				for _, n := range w.nodes {
					if a := n.Ailment(); a.Condition != health.StateDamaged || n.Unready() != "" {
						t.Fatalf("%s reports %q, and is unready because of %q", n.host, a.Cause, n.Unready())
					}
				}
				saved := w.Node(0).files("snapshots/*.sum")
				w.Node(0).AwaitSnapshot() // its changes succeed
				time.Sleep(2 * time.Minute)
				if now := w.Node(0).files("snapshots/*.sum"); !slices.Equal(now, saved) {
					t.Errorf("the snapshots were %q, and are %q", saved, now)
				}
				for _, n := range w.nodes {
					n.DamageUser("ann") // back
				}
				w.checkHealthy()
				if slices.Equal(w.Node(0).files("snapshots/*.sum"), saved) {
					t.Error("the node takes no snapshot after the alarm has ended")
				}
			})
		})
	}
}

// A false alarm can begin with an entry that the node has not applied yet, at every start.
func TestAVerificationBeforeTheNodeIsInformedDoesNotCount(t *testing.T) {
	within(t, 3, ShortLogs, func(t *testing.T, w *World) {
		n := w.Follower()
		w.createEverywhere("ann")
		n.AwaitSnapshot()
		n.Stop()
		w.Isolate(n)
		n.Restart()
		time.Sleep(2 * time.Minute)
		n.DamageUser("ann")
		w.Heal()
		time.Sleep(2 * time.Minute)
		if !n.running() || n.Ailment().Condition != health.StateDamaged {
			t.Errorf("the node has the error %v, and reports %q", n.err, n.Trouble())
		}
		n.DamageUser("ann") // back
	})
}
