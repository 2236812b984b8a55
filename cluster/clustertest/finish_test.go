package clustertest

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/tier"
)

func TestASidecarThatJoinedAfterTheBackupIsNamed(t *testing.T) {
	tier.CI(t)
	within(t, 1, ownTLS, func(t *testing.T, w *World) {
		n := w.Node(0)
		tenant := n.startTenant()
		tenant.Stop()
		backup := n.backup()
		late := w.member("late", n)
		late.caughtUp(n)
		n.Stop()
		n.mustRestore(backup)
		listed := func() []feed.Follower { return n.Fence(t.Context(), n.View().Index(), time.Second).Followers }
		time.Sleep(5 * time.Second)
		all := listed()
		if len(all) != 1 || !all[0].Rejected || !all[0].Serves || all[0].Name != "late" {
			t.Fatalf("a revocation names %+v", all)
		}
		time.Sleep(time.Until(all[0].Proved.Add(all[0].Limit)) + time.Second)
		if all := listed(); late.Status().Err == nil || len(all) != 1 || all[0].Serves {
			t.Errorf("after the announced time, the sidecar's error is %v, and a revocation names %+v", late.Status().Err, all)
		}
		late.stop()
		late.config.Token = w.Token(iam.MemberSidecar, "late")
		late.start(w)
		late.caughtUp(n)
		if all := listed(); len(all) != 1 || all[0].Rejected {
			t.Errorf("with a new token: %+v", all)
		}
		tenant.Check(n.forTenant())
	})
}

func TestAFinishedRecoveryReachesEveryNodeAndDoesNotCoverTheNext(t *testing.T) {
	within(t, 1, nil, func(t *testing.T, w *World) {
		first := w.Node(0)
		tenant := first.startTenant()
		first.Stop()
		first.Recover()
		first.start()
		second := w.Add()
		if err := second.Join(t.Context(), []string{first.host}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		earlier := second.Recovery()
		if !earlier.ClosesBuckets {
			t.Fatalf("after a recovery: %+v", earlier)
		}
		if err := second.Takeover.Past.FinishRecovery(earlier.Began); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		second.Stop()
		first.Stop()
		first.Restart()
		tenant.Check(w.Leader().forTenant())
		if r := first.Recovery(); r.Since != 0 {
			t.Errorf("after another node has finished it: %+v", r)
		}
		backup := first.backup()
		first.Stop()
		first.mustRestore(backup)
		w.Leader()
		if r := first.Recovery(); !r.ClosesBuckets || r.Since <= earlier.Began {
			t.Errorf("after the next restore: %+v; the finished recovery was %+v", r, earlier)
		}
	})
}

func TestEachStoreOfASplitBrainIsReportedOnce(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		tenant, recovered := w.Leader().startTenant(), w.Follower()
		time.Sleep(time.Second)
		w.Isolate(recovered)
		recovered.Stop()
		recovered.Recover()
		recovered.start()
		time.Sleep(5 * time.Second)
		tenant.Check(recovered.forTenant())
		w.Heal()
		time.Sleep(30 * time.Second)
		for _, n := range w.nodes {
			if warnings := warningsOf(n); strings.Count(warnings, "doorward cluster keep") != 1 {
				t.Errorf("%s warns of %q", n.host, warnings)
			}
		}
	})
}

func TestABrokenLinkToTheLeaderIsNamedAtEveryNode(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		leader, cut := w.Leader(), w.Follower()
		third := w.nodes[slices.IndexFunc(w.nodes, func(n *Node) bool { return n != leader && n != cut })]
		w.Cut(leader, cut)
		time.Sleep(20 * time.Second)
		link := "between " + cut.host + " and the leader at " + leader.host
		s := third.Survey(t.Context())
		for _, m := range s.Members {
			if strings.Contains(m.Link, link) != (m.Address == cut.host) || s.CutOff != "" {
				t.Errorf("the third node reports %q of %s, and %q of itself", m.Link, m.Address, s.CutOff)
			}
		}
		if s := cut.Survey(t.Context()); !strings.Contains(s.CutOff, link) || !strings.Contains(s.Unwritable, link) {
			t.Errorf("the follower reports %q and %q", s.CutOff, s.Unwritable)
		}
		leader.Stop()
		third.Stop()
		time.Sleep(10 * time.Second)
		if s := cut.Survey(t.Context()); s.CutOff != "" {
			t.Errorf("without any leader, the follower reports %q", s.CutOff)
		}
	})
}

// A sidecar that reconnects would miss the fence of a revocation or a freeze.
func TestFinishingARecoveryDisconnectsNoSidecar(t *testing.T) {
	within(t, 1, ownTLS, func(t *testing.T, w *World) {
		n := w.Node(0)
		tenant := n.startTenant()
		tenant.Stop()
		s := w.member("s3", n)
		n.Stop()
		n.Recover()
		n.start()
		time.Sleep(10 * time.Second)
		s.caughtUp(n)
		var cutoff atomic.Int64 // of a follower in the node's process
		go n.Feed().Follow(t.Context(), wire.Position{}, func(frame wire.Frame) error {
			if history, ok := frame.(wire.History); ok {
				cutoff.Store(int64(history.Forked))
			}
			return nil
		})
		connected := time.Now()
		time.Sleep(time.Second)
		if got := iam.Time(cutoff.Load()); got != n.Recovery().Since || got == 0 {
			t.Fatalf("after a recovery, the cutoff is %v", got)
		}
		if err := n.Takeover.Past.FinishRecovery(n.Recovery().Began); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if iam.Time(cutoff.Load()) != state.NoCutoff {
			t.Error("the follower has not received the end of the recovery")
		}
		followers := n.Sidecars(t.Context()).Followers
		at := slices.IndexFunc(followers, func(f feed.Follower) bool { return f.Name == "s3" })
		if at < 0 || followers[at].Since.After(connected) {
			t.Errorf("the sidecar has reconnected: %+v", followers)
		}
		tenant.Check(n.forTenant())
	})
}
