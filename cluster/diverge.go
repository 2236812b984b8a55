package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/raft"
)

// compareLoop compares this node's state with the others'. Replicas that have applied
// the same log cannot differ. An outvoted node reports that in its log and in Trouble,
// which readiness follows, gives leadership away, and answers no consistent read and no
// write. It keeps comparing, because the others may be the damaged ones, which a restart
// repairs. The sum covers what sidecars see; sealed secrets and remembered requests it does not.
func (n *selfCheck) compareLoop(ctx context.Context) error {
	tick := time.NewTicker(n.cfg.CompareEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			n.compare(ctx)
		case <-ctx.Done():
			return ctx.Err()
		}
		if n.diverged.Load() {
			n.abdicate(ctx) // it may have been elected again
		}
	}
}

// compare asks every member for its sum where this node is now. Those that are not
// there yet, or not any more, do not count.
func (n *selfCheck) compare(ctx context.Context) {
	index, sum := n.feed.Head()
	mine := sum.String()
	leader, _ := n.raft.Leader()
	holders := map[string][]string{mine: {n.ID()}}
	for _, r := range peer.QueryAll(ctx, n.others(), n.cfg.Timeout, func(ctx context.Context, m raft.Member) (string, error) {
		return n.pool.SumAt(ctx, m.ID, m.Address, uint64(index))
	}) {
		if r.Value != "" {
			holders[r.Value] = append(holders[r.Value], r.Member.ID)
		}
	}
	for theirs, ids := range holders {
		more := len(ids) > len(holders[mine])
		if theirs != mine && (more || len(ids) == len(holders[mine]) && slices.Contains(ids, leader)) {
			n.diverge(uint64(index), mine, theirs, ids)
			return
		}
	}
	if n.diverged.Load() && isMajority(n.raft.Status().Members, holders[mine]) {
		n.trouble.Store(nil)
		n.diverged.Store(false)
	}
}

// isMajority reports whether the nodes include most of the voters.
func isMajority(members []raft.Member, ids []string) bool {
	among := slices.DeleteFunc(slices.Clone(members), func(m raft.Member) bool { return !slices.Contains(ids, m.ID) })
	return countVoters(among) > countVoters(members)/2
}

// diverge takes this node out of service, unless it is already.
func (n *selfCheck) diverge(index uint64, mine, theirs string, ids []string) {
	if n.diverged.Swap(true) {
		return
	}
	n.log.Error("state differs from that of other nodes", "node", n.ID(), "index", index, "sum", mine, "other_sum", theirs, "others", ids)
	trouble := fmt.Sprintf("the state at index %d differs from that of %d other nodes; this node returns to service when a majority has its state", index, len(ids))
	n.trouble.Store(&trouble)
}

// abdicate gives leadership away, if this node has it.
func (n *selfCheck) abdicate(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
	defer cancel()
	if err := n.members.handOver(ctx); err != nil {
		n.log.Error("cannot transfer leadership", "error", err)
	}
}
