package store

import (
	"context"
	"log/slog"
	"time"

	"github.com/doorward/doorward/cluster"
)

const (
	// settleEvery is how often the leader looks for expired sign-ins, and for follow-up steps that a crashed node has left undone.
	settleEvery = 5 * time.Minute
	// leadershipEvery is how often a node checks whether it has become the leader.
	leadershipEvery = 2 * time.Second
)

// settleLoop calls settle when this node becomes the leader, and then periodically while it leads. A rise of the feature level can link
// disabled users with others, so it starts a round too.
func settleLoop(ctx context.Context, ticks <-chan time.Time, leads func() bool, level func() uint16, settle func(context.Context) error, log *slog.Logger) {
	current := level()
	leadsAtSameLevel := func() bool {
		before := current
		current = level()
		return leads() && current == before
	}
	whileLeading(ctx, ticks, leadsAtSameLevel, settleEvery, func() {
		if err := settle(ctx); err != nil && ctx.Err() == nil {
			log.Warn("follow-up steps of earlier changes failed", "error", err)
		}
	})
}

// whileLeading calls run at the first tick at which this node leads, and then at intervals.
func whileLeading(ctx context.Context, ticks <-chan time.Time, leads func() bool, interval time.Duration, run func()) {
	var last time.Time // zero: not since this node became the leader
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticks:
			if !leads() {
				last = time.Time{}
			} else if now.Sub(last) >= interval {
				last = now
				run()
			}
		}
	}
}

func isLeader(node *cluster.Node) bool {
	status := node.LogStatus()
	return status.ID != "" && status.Leader == status.ID
}
