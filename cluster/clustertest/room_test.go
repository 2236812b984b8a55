package clustertest

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/internal/tier"
)

// fewBytes is what a disk has left that is full.
const fewBytes = 1 << 20

func TestLeaderWithAFullDiskHandsOverAtOnceAndTakesPartAgain(t *testing.T) {
	t.Parallel()
	in(t, 3, nil, func(t *testing.T, w *World) {
		full := w.Leader()
		full.FillDisk(fewBytes)
		w.Await("it notices", time.Second, func() bool { return full.Trouble() != "" })
		if took := writesAgain(t, w.Others(full)[0], "at once"); took > time.Second {
			t.Errorf("writes after %v", took)
		}
		if now := w.Leader(); now == full {
			t.Error("the node with the full disk still leads")
		}
		if reason := full.Trouble(); !strings.Contains(reason, full.cfg.Dir) || !strings.Contains(reason, "no space left on device") {
			t.Errorf("the node says %q, without its disk", reason)
		}
		w.Leader().MustCreate("without it")
		if _, err := full.Do(t.Context(), createUser("through it")); !errors.Is(err, cluster.ErrDiskFull) {
			t.Errorf("a write through it: %v, want ErrDiskFull at once, since it would not see it", err)
		}
		full.FillDisk(plentyOfRoom)
		w.Await("it takes part again", 2*time.Second, func() bool {
			return full.Trouble() == "" && full.View().Index() == w.Leader().View().Index()
		})
	})
}

// TestSidecarsMoveToANodeThatFollows fills the disk of the node that a sidecar follows, and
// in another store slows one down until it no longer keeps up.
func TestSidecarsMoveToANodeThatFollows(t *testing.T) {
	tier.CI(t)
	for name, harm := range map[string]func(*Node){
		"a full disk": func(n *Node) { n.FillDisk(fewBytes) },
		"a disk that is too slow": func(n *Node) {
			n.SlowDisk(5*time.Second - time.Millisecond)
		},
	} {
		t.Run(name, func(t *testing.T) {
			within(t, 3, nil, func(t *testing.T, w *World) {
				h := w.sidecar("s1", w.Follower())
				h.caughtUp(w.Leader())
				left := w.at(h.source.Node())
				harm(left)
				for i := range 30 {
					w.Others(left)[i%2].Do(t.Context(), createUser(name+string(rune('a'+i))))
					time.Sleep(time.Second)
				}
				if now := w.at(h.source.Node()); now == left {
					t.Errorf("the sidecar stays with %s, which says %q", left.host, left.Trouble())
				}
				if s := h.Status(); s.Staleness > 2*time.Second {
					t.Errorf("the sidecar is %v behind", s.Staleness)
				}
				left.SlowDisk(0)
				left.FillDisk(plentyOfRoom)
			})
		})
	}
}

// TestFullDisksRefuseWritesKeepReadsAndSayWhere fills one disk after another.
func TestFullDisksRefuseWritesKeepReadsAndSayWhere(t *testing.T) {
	t.Parallel()
	in(t, 3, nil, func(t *testing.T, w *World) {
		leader := w.Leader()
		for _, n := range w.Others(leader) {
			n.FillDisk(fewBytes)
		}
		time.Sleep(2 * time.Second)
		refused(t, w, w.Others(leader)[0].host)
		leader.FillDisk(fewBytes)
		time.Sleep(2 * time.Second)
		refused(t, w, w.Leader().cfg.Dir)
		for _, n := range w.nodes {
			n.FillDisk(plentyOfRoom)
		}
		time.Sleep(2 * time.Second)
		for _, n := range w.nodes {
			n.MustCreate("accepted at " + n.host)
			if reason := n.Unwritable(); reason != "" {
				t.Errorf("%s takes writes and says %q", n.host, reason)
			}
		}
	})
}

// refused expects that every node refuses a write, says on which disk there is no room, and
// reads.
func refused(t *testing.T, w *World, where string) {
	t.Helper()
	for _, n := range w.nodes {
		_, err := n.Do(t.Context(), createUser("refused"))
		if !errors.Is(err, cluster.ErrDiskFull) || !strings.Contains(err.Error(), "no space left on") {
			t.Errorf("a write at %s: %v, want ErrDiskFull and its reason", n.host, err)
		}
		if reason := n.Unwritable(); !strings.Contains(reason, where) {
			t.Errorf("%s says of writes %q, without %s", n.host, reason, where)
		}
		if _, err := w.Leader().Consistent(t.Context()); err != nil {
			t.Errorf("a consistent read: %v", err)
		}
	}
}
