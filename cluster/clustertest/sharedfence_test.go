package clustertest

import (
	"testing"
	"time"

	"github.com/doorward/doorward/internal/tier"
)

// TestARepeatedFenceWaitsItsOwnTime starts a second fence shortly before the first one ends. The sidecar returns in between.
func TestARepeatedFenceWaitsItsOwnTime(t *testing.T) {
	tier.CI(t)
	within(t, 3, nil, func(t *testing.T, w *World) {
		w.sidecar("s", w.Leader()).caughtUp(w.Leader())
		cut := func(isCut bool) {
			for _, n := range w.nodes {
				w.net.Set(n.host, "s", isCut)
				w.net.Set("s", n.host, isCut)
			}
		}
		cut(true)
		w.Leader().MustCreate("one")
		const limit = 4 * time.Second
		at, first := w.Leader().View().Index(), make(chan bool)
		go func() { first <- w.Leader().Fence(t.Context(), at, limit).Followers[0].Index >= at }()
		time.AfterFunc(limit+time.Second/2, func() { cut(false) })
		time.Sleep(limit - time.Second/2)
		repeated := w.Leader().Fence(t.Context(), at, limit).Followers[0].Index >= at
		if isApplied := <-first; isApplied || !repeated {
			t.Errorf("the first fence reports the change as applied: %v; the second: %v", isApplied, repeated)
		}
	})
}
