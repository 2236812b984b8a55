package clustertest

import (
	"testing"
	"time"

	"github.com/doorward/doorward/internal/tier"
)

func TestASidecarLoadsItsFirstSnapshotOverASlowLink(t *testing.T) {
	tier.CI(t)
	for name, users := range map[string]int{"many small records": 1000, "a few large records": 100} {
		t.Run(name, func(t *testing.T) {
			within(t, 3, nil, func(t *testing.T, w *World) {
				createLargeUsers(w.Leader(), users, 1_200_000)
				w.net.LimitRate("s1", Megabit)
				h := w.sidecar("s1", w.Node(0))
				w.Await("the sidecar has a state", time.Minute, func() bool { return h.count(&h.restored) > 0 })
				h.caughtUp(w.Leader())
				if lost := h.count(&h.lost); lost > 0 {
					t.Errorf("the sidecar has left its node %d times", lost)
				}
			})
		})
	}
}
