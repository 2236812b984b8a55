package clustertest

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/recovery"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

func (n *Node) backup() []byte {
	n.world.t.Helper()
	var b bytes.Buffer
	if err := n.WriteSnapshot(n.world.t.Context(), &b, false); err != nil {
		n.world.t.Fatal(err)
	}
	return b.Bytes()
}

// restore replaces the disk of a stopped node by a backup.
func (n *Node) restore(backup []byte) error {
	if err := os.RemoveAll(n.cfg.Dir); err != nil {
		return err
	}
	_, err := cluster.Restore(n.cfg, bytes.NewReader(backup))
	return err
}

func (n *Node) mustRestore(backup []byte) {
	n.world.t.Helper()
	if err := n.restore(backup); err != nil {
		n.world.t.Fatal(err)
	}
	n.start()
}

func TestIndexesOfANewGenerationAreAboveAllEarlierOnes(t *testing.T) {
	within(t, 1, nil, func(t *testing.T, w *World) {
		n := w.Node(0)
		tenant := n.startTenant()
		backup := n.backup()
		for round, begin := range []func(){
			func() { n.mustRestore(backup) },
			func() { n.Recover(); n.start() },
			func() { n.mustRestore(backup) }, // the same backup again
		} {
			for i := range 5 {
				n.MustCreate(fmt.Sprint("user", round, "-", i))
			}
			time.Sleep(time.Second)
			last := n.View().Index()
			n.Stop()
			begin()
			if first := n.View().Index(); first <= last || first >= 1<<53 {
				t.Errorf("generation %d starts at %d, and its predecessor ended at %d", round+2, first, last)
			}
			tenant.Check(n.forTenant())
		}
		n.MustCreate("latest")
	})
}

func TestRestoreAndRecoverStopIfAQuorumResponds(t *testing.T) {
	within(t, 3, ownTLS, func(t *testing.T, w *World) {
		n := w.Follower()
		tenant := n.startTenant()
		backup := n.backup()
		n.Stop()
		if _, _, err := cluster.Recover(n.cfg); !errors.Is(err, recovery.ErrQuorum) {
			t.Errorf("recover: %v", err)
		}
		if err := n.restore(backup); !errors.Is(err, recovery.ErrQuorum) {
			t.Errorf("restore: %v", err)
		}
		drill := n.cfg
		drill.Dir, drill.Listen, drill.Peers = filepath.Join(t.TempDir(), "drill"), "elsewhere", []string{w.Leader().host}
		if _, err := cluster.Restore(drill, bytes.NewReader(backup)); !errors.Is(err, recovery.ErrQuorum) {
			t.Errorf("restore at another address, with a known peer: %v", err)
		}
		drill.Peers = nil
		if _, err := cluster.Restore(drill, bytes.NewReader(backup)); !errors.Is(err, recovery.ErrQuorum) {
			t.Errorf("restore at another address: %v", err)
		}
		drill.Drill = true
		if _, err := cluster.Restore(drill, bytes.NewReader(backup)); err != nil {
			t.Errorf("drill: %v", err)
		}
		if warnings := warningsOf(w.Leader()); strings.Contains(warnings, "restored") {
			t.Errorf("the queries raised an alarm: %s", warnings)
		}
		tenant.Check(w.Leader().forTenant())
		w.Follower().Stop()
		time.Sleep(5 * time.Second)
		if err := n.restore(backup); err != nil {
			t.Errorf("with one of three nodes running: %v", err)
		}
		n.start()
		tenant.Check(n.forTenant())
	})
}

// TestALiveQuorumWins restores a backup on a host that is partitioned, so the restore cannot find the quorum.
func TestALiveQuorumWins(t *testing.T) {
	tier.CI(t)
	for _, kept := range []string{"quorum", "restored"} {
		t.Run("the operator keeps the "+kept+" store", func(t *testing.T) {
			within(t, 3, nil, func(t *testing.T, w *World) {
				restored := w.Follower()
				quorum := w.Others(restored)
				h := w.sidecar("s3", quorum[0])
				tenant := restored.startTenant()
				backup := restored.backup()
				quorum[0].MustCreate("after-the-backup")
				w.Isolate(restored)
				restored.Stop()
				if err := restored.restore(backup); err != nil {
					t.Fatal(err)
				}
				time.Sleep(5 * time.Second)
				for _, n := range quorum { // the periods with a leader survive a restart
					n.Stop()
				}
				for _, n := range quorum {
					n.Restart()
				}
				quorum[0].MustCreate("after-the-restart")
				h.caughtUp(quorum[0])
				restored.start()
				w.Heal()
				time.Sleep(15 * time.Second)

				for _, n := range quorum { // the sidecar reaches only the restored node
					w.net.Set("s3", n.host, true)
				}
				index := h.Status().Index
				time.Sleep(2 * time.Minute)
				if now := h.Status().Index; now != index {
					t.Fatalf("the sidecar went from index %d to %d", index, now)
				}
				w.Heal()
				quorum[1].MustCreate("beside-the-other")
				h.caughtUp(quorum[1])
				tenant.Check(quorum[1].forTenant())
				for _, n := range w.nodes {
					if warnings := warningsOf(n); n.Former() != "" || !strings.Contains(warnings, "split brain") {
						t.Errorf("%s is superseded (%q), and warns of %q", n.host, n.Former(), warnings)
					}
				}

				winner, losers := quorum[0], []*Node{restored}
				if kept == "restored" {
					winner, losers = restored, quorum
				}
				if err := winner.Takeover.Keep(t.Context()); err != nil {
					t.Fatal(err)
				}
				w.Await("the other store is superseded", time.Minute, func() bool {
					return !slices.ContainsFunc(losers, func(n *Node) bool { return n.Former() == "" })
				})
				winner.MustCreate("decided")
				tenant.Check(winner.forTenant())
				w.Await("the sidecar follows the kept store", time.Minute, func() bool { return h.Status().Index == winner.View().Index() })
				if _, err := losers[0].Takeover.Rejoin(t.Context()); err != nil {
					t.Fatal(err)
				}
				(&sites{World: w}).reopen(losers...)
				tenant.Check(losers[0].forTenant())
				if has := knows(t, losers[0], "after-the-backup"); has != (kept == "quorum") {
					t.Errorf("the rejoined node has the quorum's user: %v", has)
				}
			})
		})
	}
}

// TestAKeptStoreContinuesAboveTheAbandonedOne keeps the earlier store after the tenant's gateway has followed the later one.
func TestAKeptStoreContinuesAboveTheAbandonedOne(t *testing.T) {
	for name, skew := range map[string]time.Duration{"the clocks agree": 0, "the abandoned store's clock was ahead": 5 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			within(t, 3, nil, func(t *testing.T, w *World) {
				abandoned := w.Follower()
				kept := w.Others(abandoned)
				tenant := abandoned.startTenant()
				for _, n := range w.nodes {
					n.Stop()
				}
				abandoned.SetClock(skew)
				abandoned.Recover()
				abandoned.SetClock(0)
				abandoned.start()
				tenant.Check(abandoned.forTenant())
				for _, n := range kept {
					n.Restart()
				}
				w.Await("the earlier store is superseded", time.Minute, func() bool {
					return !slices.ContainsFunc(kept, func(n *Node) bool { return n.Former() == "" || n.Status().Log.Leader == "" })
				})
				follower := kept[slices.IndexFunc(kept, func(n *Node) bool { return n.Status().Log.Role != "Leader" })]
				if err := follower.Takeover.Keep(t.Context()); err != nil {
					t.Fatal(err)
				}
				highest := abandoned.View().Index()
				grows := func(when string, n *Node) {
					t.Helper()
					v, err := n.Consistent(t.Context())
					if err != nil || v.Index() <= highest {
						t.Fatalf("%s, %s is at %d, and clients have seen %d: %v", when, n.host, n.View().Index(), highest, err)
					}
					highest = v.Index()
					tenant.Check(n.forTenant())
					if confirmed, err := n.Feed().Confirm(t.Context()); err != nil || confirmed <= highest {
						t.Errorf("%s, %s confirms index %d, after changes beyond %d: %v", when, n.host, confirmed, highest, err)
					}
				}
				grows("after keep", follower)

				if _, err := abandoned.Takeover.Rejoin(t.Context()); err != nil {
					t.Fatal(err)
				}
				(&sites{World: w}).reopen(abandoned)
				grows("after the rejoin", abandoned)
				for _, n := range w.nodes {
					n.Stop()
					n.Restart()
				}
				grows("after a restart", follower)

				backup := follower.backup()
				for _, n := range w.nodes {
					n.Stop()
				}
				follower.Recover()
				follower.start()
				grows("after a recovery", follower)
				follower.Stop()
				if skew == 0 { // a restore relies on the clock
					follower.mustRestore(backup)
					grows("after a restore", follower)
				}
			})
		})
	}
}

func (n *Node) use(bytes uint64) {
	n.RecordUsage([]iam.Usage{{
		Hour: iam.At(time.Now()).Hour(), Account: iam.FirstAccount, Bucket: "photos", Principal: iam.FirstAccount.Root(), Kind: iam.UsageWrite, Requests: 1, Received: bytes,
	}})
}

// wantUsage checks the bytes in a node's report, and returns its gaps.
func (n *Node) wantUsage(when string, want uint64) [][2]iam.Time {
	t := n.world.t
	t.Helper()
	today := iam.At(time.Now()).Day().Time().Hour()
	q := iam.UsageOf{From: today - 24, To: today + 24}
	rows, silent, err := n.Usage(t.Context(), q)
	var got uint64
	for _, row := range rows {
		got += row.Received
	}
	if err != nil || got != want {
		t.Errorf("%s: %s reports %d bytes, want %d: %v", when, n.host, got, want, err)
	}
	return n.UsageGaps(q, silent)
}

func TestUsageSurvivesTheLossOfNodesAndIsInBackups(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		first, lost, retired := w.Node(0), w.Node(1), w.Node(2)
		tenant := first.startTenant()
		first.use(1)
		lost.use(10)
		retired.use(100)
		time.Sleep(10 * time.Second)
		if gaps := first.wantUsage("with all nodes", 111); len(gaps) > 0 {
			t.Errorf("with all nodes, the report lacks %v", gaps)
		}

		retired.use(100)
		retired.Stop()
		if err := w.Change(peer.Remove, retired); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if gaps := first.wantUsage("after a shutdown and removal", 211); len(gaps) > 0 {
			t.Errorf("after a shutdown and removal, the report lacks %v", gaps)
		}

		backup := first.backup()
		w.Isolate(lost)
		lost.use(1000)
		unseen := iam.At(time.Now())
		covers := func(gaps [][2]iam.Time) bool { return len(gaps) == 1 && gaps[0][0] <= unseen && unseen < gaps[0][1] }
		time.Sleep(10 * time.Second)
		if gaps := first.wantUsage("during a partition", 211); !covers(gaps) {
			t.Errorf("during a partition, the report lacks %v", gaps)
		}
		if _, err := first.Takeover.TakeOver(t.Context()); err != nil {
			t.Fatal(err)
		}
		(&sites{World: w}).reopen(first)
		tenant.Check(first.forTenant())
		time.Sleep(10 * time.Second)
		if gaps := first.wantUsage("after a takeover", 211); !covers(gaps) || gaps[0][1] >= iam.At(time.Now()) {
			t.Errorf("after a takeover, the report lacks %v", gaps)
		}

		w.Heal()
		if _, err := lost.Takeover.Rejoin(t.Context()); err != nil {
			t.Fatal(err)
		}
		(&sites{World: w}).reopen(lost)
		tenant.Check(lost.forTenant())
		time.Sleep(10 * time.Second)
		for _, n := range []*Node{first, lost} { // the node has a new ID, and its usage counts once
			if gaps := n.wantUsage("after a rejoin", 1211); len(gaps) > 0 {
				t.Errorf("after a rejoin, the report of %s lacks %v", n.host, gaps)
			}
		}

		lost.Stop()
		first.Stop()
		first.mustRestore(backup)
		lost.Wipe()
		if err := lost.Join(t.Context(), []string{first.host}); err != nil {
			t.Fatal(err)
		}
		knows(t, lost, "any")
		tenant.Check(first.forTenant())
		for _, n := range []*Node{lost, first} {
			if gaps := n.wantUsage("after a restore", 211); !covers(gaps) {
				t.Errorf("after a restore, the report of %s lacks %v", n.host, gaps)
			}
		}
	})
}
