package cluster

// Disk rollback detection. A node whose disk was restored from an older copy has lost entries that it
// acknowledged. To detect this, nodes exchange their log positions in health checks and persist them.

import (
	"context"
	"net"
	"time"

	"github.com/doorward/doorward/cluster/lineage"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/raft"
)

// requestHealth requests a node's health and merges the log positions, lineage and backup times that it reports.
func (n *store) requestHealth(ctx context.Context, id, address string) (peer.Health, error) {
	h, err := n.pool.Health(ctx, id, address)
	if err == nil {
		n.past.MergePositions(h.Nodes)
		n.past.MergeLineage(&h)
		n.backups.mergeTimes(backupTimes{h.Backup, h.WholeBackup})
	}
	return h, err
}

// memberPositions returns this node's current log position and the last known positions of the other members.
func (n *store) memberPositions() map[string]raft.Position {
	if at := n.raft.Position(); at != (raft.Position{}) {
		n.past.MergePositions(map[string]raft.Position{n.ID(): at})
	}
	return n.past.Positions(n.raft.Status().Members)
}

// recallTimeout is how long a starting node delays its vote for a member that has accepted the connection.
const recallTimeout = 2 * time.Second

// previousPosition implements raft.Config.Recall. A node that has lost entries votes only for a candidate that has every
// entry known now, because the others may have advanced since they last saw this node. No node votes in a term for which
// another node has entries: that term already had a leader, even if the votes were lost.
func (n *store) previousPosition(ctx context.Context) (was raft.Position) {
	is := n.raft.Position()
	if n.pool == nil {
		return was
	}
	var others raft.Position
	var led uint64
	for _, r := range peer.QueryAll(ctx, n.others(), recallTimeout, n.waitForHealth) {
		h, id := r.Value, r.Member.ID // h is empty if the member did not respond
		was, others = was.Furthest(h.Nodes[n.ID()]), others.Furthest(h.Nodes[id])
		if epoch := n.past.Get().Epoch; epoch == 0 || epoch == h.Epoch { // a recovered cluster's terms are not comparable
			led = max(led, h.Nodes[id].LogTerm)
		}
	}
	if !is.Forgot(was) {
		return raft.Position{Term: led}
	}
	// The others may report a position that this node has reached during the query. Its vote stays restricted even then, because a
	// rolled-back node can also have caught up in part.
	if n.raft.Position().Forgot(was) {
		n.log.Error("the disk of this node was rolled back to an older copy", "node", n.ID(), "is_at", is.Last, "was_at", was.Last, "is_in_term", is.Term, "was_in_term", was.Term)
	}
	return was.Furthest(others)
}

// waitForHealth queries a member until it is running. A member that is down must not delay an election, so it has only half the
// heartbeat timeout to accept the connection. The node's pool could be waiting for another caller's connection.
func (n *store) waitForHealth(ctx context.Context, m raft.Member) (peer.Health, error) {
	deadline := time.Now().Add(n.cfg.Raft.Heartbeat / 2)
	pool := peer.NewPool(func(ctx context.Context, id, address string) (net.Conn, error) {
		return n.mesh.DialBy(ctx, deadline, mesh.RPC, id, n.book.Lookup(id, address))
	})
	defer pool.Close()
	for {
		h, err := pool.Health(ctx, m.ID, m.Address)
		if h.Term > 0 || err != nil && !time.Now().Before(deadline) {
			return h, err
		}
		select {
		case <-time.After(n.cfg.Raft.Heartbeat / 20):
		case <-ctx.Done():
			return peer.Health{}, ctx.Err()
		}
	}
}

// dataLossLoop reports data loss if the cluster lacks changes that this node applied before its restart: other nodes may
// have lost entries that they acknowledged. After that check, it periodically saves this node's progress.
func (n *selfCheck) dataLossLoop(ctx context.Context) error {
	tick := time.NewTicker(n.cfg.MeetEvery)
	defer tick.Stop()
	was := *n.past.Place()
	for recalled := was.Index == 0; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			// The node cannot query the leader now. If it has applied the saved index again, the check needs no query.
			if at, _ := n.feed.Head(); !recalled && at >= was.Index {
				n.checkDataLoss(was)
				recalled = true
			}
			if recalled {
				n.saveProgress()
			}
			return ctx.Err()
		}
		if !recalled && n.upToDate(ctx) {
			n.checkDataLoss(was)
			recalled = true
		}
		if recalled {
			n.saveProgress()
		}
	}
}

func (n *selfCheck) checkDataLoss(was lineage.Place) {
	at, _ := n.feed.Head()
	sum, known := n.feed.SumAt(was.Index)
	isMissing := !known && was.Index > n.feed.Floor() // the log ends earlier, or an election has taken that index
	differs := known && was.Sum != "" && sum.String() != was.Sum
	if was.Epoch == n.past.Get().Epoch && (isMissing || differs) {
		n.past.RecordLostChanges("node "+n.ID(), was.Index, at)
	}
}

func (n *selfCheck) saveProgress() {
	index, sum := n.feed.Head()
	n.past.SaveProgress(index, sum.String(), n.raft.Status().Members)
}
