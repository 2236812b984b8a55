package clustertest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

// Copy returns a copy of the disk of a node that has ended.
func (n *Node) Copy() string {
	n.world.t.Helper()
	<-n.done
	copied := n.world.t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(n.cfg.Dir)); err != nil {
		n.world.t.Fatal(err)
	}
	return copied
}

// PutBack makes the disk of a node that has ended what a copy has.
func (n *Node) PutBack(copied string) {
	n.world.t.Helper()
	<-n.done
	n.Node.Close()
	if err := os.RemoveAll(n.cfg.Dir); err != nil {
		n.world.t.Fatal(err)
	}
	if err := os.CopyFS(n.cfg.Dir, os.DirFS(copied)); err != nil {
		n.world.t.Fatal(err)
	}
}

// TestSidecarsFollowAStoreThatWasPutBack puts the disks of all nodes back to the copies of last
// night. What the sidecars have is of another history then, and further.
func TestSidecarsFollowAStoreThatWasPutBack(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		s := newStorm(w, 4)
		hosts := s.hosts(2)
		early := s.credential(w.Leader(), 0)
		var night []string
		for _, n := range w.nodes {
			n.Stop()
		}
		for _, n := range w.nodes {
			night = append(night, n.Copy())
		}
		for _, n := range w.nodes {
			n.Restart()
		}
		lost := s.credential(w.Leader(), 2)
		for i := range 40 {
			w.Leader().MustCreate("day" + string(rune('a'+i%26)) + string(rune('a'+i/26)))
		}
		for _, h := range hosts {
			h.caughtUp(w.Leader())
			if a, b := s.ask(h, early), s.ask(h, lost); !a.Allowed() || !b.Allowed() {
				t.Fatalf("%s at first: %s, %s", h.name, a.Message(), b.Message())
			}
		}
		for _, n := range w.nodes {
			n.Stop()
		}
		for i, n := range w.nodes {
			n.PutBack(night[i])
		}
		for _, n := range w.nodes {
			n.start()
		}
		owner := s.user(0)
		index := s.must(w.Leader(), iam.UpdateAccessKey{Owner: owner.Ref(), Key: early.AccessKeyID, Status: iam.Inactive})
		began := time.Now()
		for !s.confirmed(w.Leader(), index, len(hosts)) {
			if time.Since(began) > time.Minute {
				t.Fatal("the sidecars have not applied the revocation after a minute")
			}
		}
		warnings := w.Follower().Survey(t.Context()).Warnings // of each node that has heard of it
		if len(warnings) == 0 || slices.ContainsFunc(warnings, func(text string) bool { return !strings.Contains(text, "changes are lost") }) {
			t.Errorf("the status warns of %q", warnings)
		}
		fresh := s.credential(w.Leader(), 0+2)
		for _, h := range hosts {
			if d := s.ask(h, early); d.Allowed() {
				t.Errorf("%s allows what was revoked and confirmed", h.name)
			}
			if d := s.ask(h, fresh); !d.Allowed() {
				t.Errorf("%s refuses a new key: %s %s", h.name, d.Code(), d.Message())
			}
		}
	})
}

// Recover makes a node that has ended the only member of its store.
func (n *Node) Recover() {
	n.world.t.Helper()
	<-n.done
	n.Node.Close()
	if _, _, err := cluster.Recover(n.cfg); err != nil {
		n.world.t.Fatal(err)
	}
}

// TestRecoveredStoreAndTheOneBeforeRefuseEachOther recovers a node that was only cut off. Once the
// network heals there are two stores, and neither takes anything from the other.
func TestRecoveredStoreAndTheOneBeforeRefuseEachOther(t *testing.T) {
	tier.CI(t)
	within(t, 3, nil, func(t *testing.T, w *World) {
		recovered := w.Follower()
		old := w.Others(recovered)
		tenant := recovered.startTenant()
		w.Isolate(recovered)
		old[0].MustCreate("acknowledged")
		recovered.Stop()
		recovered.Recover()
		recovered.start()
		recovered.MustCreate("elsewhere")
		tenant.Check(recovered.forTenant())
		w.Heal()
		for restarts := range 2 {
			time.Sleep(20 * time.Second)
			for _, n := range w.nodes {
				v, err := n.Consistent(t.Context())
				if err != nil {
					t.Fatalf("%s answers nothing: %v", n.host, err)
				}
				_, has := v.User(iam.FirstAccount, "acknowledged")
				_, other := v.User(iam.FirstAccount, "elsewhere")
				if mine := n != recovered; has != mine || other == mine {
					t.Errorf("restarted %d times, %s has the user of the old store: %v, of the recovered one: %v", restarts, n.host, has, other)
				}
				warnings := strings.Join(n.Survey(t.Context()).Warnings, "\n")
				if !strings.Contains(warnings, "restored or recovered on") || !strings.Contains(warnings, "doorward cluster rejoin") {
					t.Errorf("%s warns of %q", n.host, warnings)
				}
			}
			for _, n := range w.nodes {
				n.Stop()
			}
			for _, n := range w.nodes {
				n.Restart()
			}
		}
	})
}

// TestSidecarsStayWithTheRecoveredStore has both stores run: a sidecar that has seen the later one
// does not go back.
func TestSidecarsStayWithTheRecoveredStore(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		tenant := w.Node(0).startTenant()
		h := w.sidecar("s1", w.Node(1))
		h.caughtUp(w.Leader())
		for _, n := range w.nodes {
			n.Stop()
		}
		w.Node(0).Recover()
		w.Node(0).start()
		w.Node(0).MustCreate("later")
		h.caughtUp(w.Node(0))
		w.Node(0).Stop()
		time.Sleep(time.Second) // of simulated time: the node's last writes arrive
		at := h.Status().Index
		w.Node(1).start()
		w.Node(2).start()
		for i := range 50 {
			w.Node(1 + i%2).MustCreate(fmt.Sprint("before", i))
		}
		time.Sleep(5 * time.Second)
		if now := h.Status(); now.Index != at {
			t.Errorf("the sidecar is at %d, and was at %d in the recovered store", now.Index, at)
		}
		w.Node(0).start()
		w.Node(0).MustCreate("latest")
		tenant.Check(w.Node(0).forTenant())
		h.caughtUp(w.Node(0))
	})
}

// TestChangesThatAPutBackDiskForgotAreMissed has two nodes confirm changes. One gets an older copy
// of its disk, and goes on with the third, which never heard of them, until the other comes back.
func TestChangesThatAPutBackDiskForgotAreMissed(t *testing.T) {
	tier.CI(t)
	for name, off := range map[string]bool{"the other was off": true, "the other was cut off": false} {
		t.Run(name, func(t *testing.T) {
			within(t, 3, nil, func(t *testing.T, w *World) {
				put, late, knows := w.Node(0), w.Node(1), w.Node(2)
				put.Stop()
				copied := put.Copy()
				put.Restart()
				w.AwaitVoters(3)
				// Who is late must not have missed an election: it could elect in the same term again, and nobody could
				// tell the entries of the two leaders apart.
				for attempt, term := 0, uint64(0); term == 0 || term != knows.Status().Log.Term; attempt++ {
					late.Stop()
					late.Restart()
					w.AwaitVoters(3)
					if w.Leader() == late {
						continue
					}
					w.Await("who will be late has heard of the election", time.Minute, func() bool {
						heard, leads := late.Status().Log, w.Leader().Status().Log
						term = leads.Term
						return heard.Leader == leads.ID && heard.Term == term
					})
					late.Stop()
					for i := range 20 {
						knows.MustCreate(fmt.Sprint("confirmed", attempt, "-", i))
					}
					time.Sleep(10 * time.Second)
				}
				w.Isolate(knows)
				if off {
					knows.Stop()
				}
				put.Stop()
				put.PutBack(copied)
				put.start()
				late.Restart()
				for i := range 5 {
					late.MustCreate(fmt.Sprint("forgetful", i))
				}
				w.Heal()
				if !off {
					w.Await("the node whose state is not that of the log ends", time.Minute, func() bool { return !knows.running() })
				}
				knows.Restart()
				time.Sleep(20 * time.Second)
				v, err := knows.Consistent(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				if v.Sum() != late.View().Sum() {
					t.Error("the nodes differ")
				}
				for range 2 {
					w.Await("the connection to the restarted node is replaced", time.Minute, func() bool {
						return !slices.ContainsFunc(late.Survey(t.Context()).Members, func(m cluster.MemberState) bool { return m.Gone != "" })
					})
					if warnings := strings.Join(late.Survey(t.Context()).Warnings, "\n"); !strings.Contains(warnings, "changes are lost") {
						t.Errorf("the status warns of %q", warnings)
					}
					knows.Stop() // who has noticed does not forget it
					knows.Restart()
					w.AwaitVoters(3)
				}
			})
		})
	}
}

// TestAPutBackDiskDoesNotElectANodeThatLacksChanges has two nodes confirm changes while the third is
// off. Then all start anew, one of the two with an older copy of its disk, and the third, which can
// reach it alone, is the first to stand for election.
func TestAPutBackDiskDoesNotElectANodeThatLacksChanges(t *testing.T) {
	tier.CI(t)
	for name, present := range map[string]bool{"with the third": true, "without it": false} {
		t.Run(name, func(t *testing.T) {
			within(t, 3, nil, func(t *testing.T, w *World) {
				turns := slices.SortedFunc(slices.Values(w.nodes), func(a, b *Node) int { return strings.Compare(a.ID(), b.ID()) })
				late, put, knows := turns[0], turns[1], turns[2]
				put.Stop()
				copied := put.Copy()
				put.Restart()
				w.AwaitVoters(3)
				late.Stop()
				for i := range 20 {
					knows.MustCreate(fmt.Sprint("confirmed", i))
				}
				time.Sleep(3 * time.Second)
				put.Stop()
				knows.Stop()
				put.PutBack(copied)
				w.Cut(late, knows) // or its newer term would keep the other from standing
				put.start()
				if present {
					late.Restart()
				}
				knows.Restart()
				put.MustCreate("afterwards")
				for i := range 20 {
					if _, there := put.View().User(iam.FirstAccount, fmt.Sprint("confirmed", i)); !there {
						t.Fatalf("confirmed%d is lost", i)
					}
				}
				w.Heal()
				if !present {
					late.Restart()
				}
				w.AwaitVoters(3)
				w.Await("all have the same", time.Minute, func() bool {
					return put.View().Sum() == knows.View().Sum() && late.View().Sum() == knows.View().Sum()
				})
			})
		})
	}
}

// TestRolledBackNodesDoNotReuseATerm puts two disks back so soon that the third node has not noted how
// far they were. Two leaders in one term would write different entries that Raft takes for the same.
func TestRolledBackNodesDoNotReuseATerm(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		copies := map[*Node]string{}
		for _, n := range w.nodes {
			n.Stop()
			copies[n] = n.Copy()
		}
		for _, n := range w.nodes {
			n.Restart()
		}
		intact := w.Leader()
		intact.MustCreate("lost")
		led := intact.Status().Log.Term
		w.Isolate(intact) // or it would hand over
		for _, n := range w.Others(intact) {
			n.Stop()
			n.PutBack(copies[n])
		}
		intact.Stop()
		w.Heal()
		for _, n := range w.nodes {
			n.Restart()
		}
		time.Sleep(intact.cfg.Raft.Heartbeat / 2) // for which they ask one another
		w.Isolate(intact)
		time.Sleep(5 * time.Second)
		if term := w.Leader().Status().Log.Term; term <= led {
			t.Errorf("a node leads in term %d, and another has entries of term %d", term, led)
		}
	})
}

// A new leader's first entry is no command, so the store has no state at that index to compare with.
func TestANodeReportsALostChangeWhoseIndexAnElectionHasTaken(t *testing.T) {
	tier.CI(t)
	within(t, 3, nil, func(t *testing.T, w *World) {
		intact, copies := w.copyFollowers()
		w.loseChange(intact, copies)
		w.checkLossIsReported(intact)
	})
}

// Before and after the rollback, the node stops before its first periodic check for lost changes.
func TestANodeReportsALostChangeAfterShortRuns(t *testing.T) {
	tier.CI(t)
	within(t, 3, nil, func(t *testing.T, w *World) {
		intact, copies := w.copyFollowers()
		intact.Stop()
		intact.Restart()
		w.loseChange(intact, copies)
		intact.MustCreate("later")
		intact.Stop()
		intact.Restart()
		w.checkLossIsReported(intact)
	})
}

// Without a leader, a node does not apply its log again, so it stops at an earlier index than the one that it has saved.
func TestANodeThatStopsBeforeItFindsALeaderReportsNoLoss(t *testing.T) {
	tier.CI(t)
	within(t, 3, nil, func(t *testing.T, w *World) {
		first := w.Leader()
		first.MustCreate("retained")
		time.Sleep(noticed)
		for _, n := range w.nodes {
			n.Stop()
		}
		first.start()
		time.Sleep(time.Second)
		first.Stop()
		w.Verify()
	})
}

// copyFollowers returns the leader, and copies of the other nodes' disks.
func (w *World) copyFollowers() (leader *Node, copies map[*Node]string) {
	w.t.Helper()
	time.Sleep(noticed)
	leader = w.Leader()
	copies = map[*Node]string{}
	for _, n := range w.Others(leader) {
		n.Stop()
		copies[n] = n.Copy()
		n.Restart()
		time.Sleep(noticed)
	}
	return leader, copies
}

// loseChange commits a change, rolls the other nodes back, and restarts the intact node last.
func (w *World) loseChange(intact *Node, copies map[*Node]string) {
	w.t.Helper()
	intact.MustCreate("lost")
	w.Isolate(intact) // or it would hand over
	for _, n := range w.nodes {
		n.Stop()
	}
	w.Heal()
	for n, copied := range copies {
		n.PutBack(copied)
		n.start()
	}
	// A second election, because the first can reuse the term of the lost change, and the intact node would then keep it.
	leader := w.Leader()
	leader.Stop()
	leader.Restart()
	w.Leader().MustCreate("afterwards")
	intact.Restart()
}

func (w *World) checkLossIsReported(intact *Node) {
	w.t.Helper()
	time.Sleep(noticed)
	if _, exists := intact.View().User(iam.FirstAccount, "lost"); exists {
		w.t.Fatal("the scenario has lost no change")
	}
	if !w.tellsLoss() {
		w.t.Error("the status does not report the loss")
	}
}
