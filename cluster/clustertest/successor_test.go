package clustertest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/peer"
)

func TestEvenVotersAreNoWarningIfANodeIsAboutToVote(t *testing.T) {
	for name, row := range map[string]struct {
		tune     func(*cluster.Config)
		isCutOff bool
		voters   int // that the leader reaches by itself
	}{
		"a healthy node":          {func(*cluster.Config) {}, false, 3},
		"an unreachable node":     {func(*cluster.Config) {}, true, 2},
		"a node that never votes": {func(c *cluster.Config) { c.NeverVotes = c.Listen == "host3" }, false, 2},
	} {
		t.Run(name, func(t *testing.T) {
			within(t, 3, row.tune, func(t *testing.T, w *World) {
				leaving := w.Follower()
				spare := w.join()
				time.Sleep(5 * time.Second)
				if row.isCutOff {
					w.Isolate(spare)
					time.Sleep(5 * time.Second)
				}
				if err := w.Change(peer.Remove, leaving); err != nil {
					t.Fatal(err)
				}
				if got := voters(w.Leader().Status().Log); got != 2 {
					t.Fatalf("%d nodes vote right after the removal, want 2", got)
				}
				warnings := w.Leader().Survey(t.Context()).Warnings
				isWarned := slices.ContainsFunc(warnings, func(text string) bool { return strings.Contains(text, "2 nodes vote") })
				time.Sleep(time.Minute)
				if got := voters(w.Leader().Status().Log); got != row.voters || isWarned != (got == 2) {
					t.Errorf("%d nodes vote, want %d; the warnings were %q", got, row.voters, warnings)
				}
			})
		})
	}
}
