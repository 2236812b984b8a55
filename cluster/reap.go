package cluster

import (
	"context"
	"time"

	"github.com/doorward/doorward/cluster/gossip"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/raft"
)

// fewestVoters is how many voters a removal of a dead one leaves at least, unless
// another member stands by to vote in its place: two voters survive no failure, and
// the dead one might come back.
const fewestVoters = 3

// reap removes one member that is dead, if there is one and the store is better off
// without it.
func (n *membership) reap(ctx context.Context, members []raft.Member) {
	id := n.deadMember(members)
	if id == "" {
		return
	}
	n.reaped = time.Now()
	silence := time.Since(n.health.get(id).silentSince).Round(time.Second)
	if err := n.Change(ctx, peer.Change{Op: peer.Remove, ID: id}); err != nil {
		n.log.Warn("cannot remove a dead node", "node", id, "error", err)
		return
	}
	n.log.Warn("dead node removed", "node", id, "silent_for", silence.String())
}

// deadMember returns a member that should be removed now, empty if there is none: one
// without a vote before one with. One is removed at a time, and the next after the
// others have been stable without it.
func (n *membership) deadMember(members []raft.Member) string {
	if n.cfg.RemoveDeadAfter == 0 || time.Since(n.reaped) < n.cfg.Stable {
		return ""
	}
	heard := n.gossip.Heard()
	isGossipBlocked := n.cfg.Gossip != "" && !hearsAnybody(heard, n.ID())
	dead := ""
	for _, m := range members {
		switch {
		case isGossipBlocked && !n.isAddressReused(m, members): // other nodes may still reach it
		case m.ID == n.ID() || !n.isDead(m, heard[m.ID], n.maxSilence(m, members)):
		case !m.Voter:
			return m.ID
		case dead == "" && n.dispensable(m, members):
			dead = m.ID
		}
	}
	return dead
}

// maxSilence returns how long a member can be silent before it is removed.
func (n *membership) maxSilence(m raft.Member, members []raft.Member) time.Duration {
	if n.isAddressReused(m, members) {
		return min(n.cfg.Stable, n.cfg.RemoveDeadAfter)
	}
	return n.cfg.RemoveDeadAfter
}

// isAddressReused reports whether a stable nonvoter has the address of m, which therefore cannot return. A voter at that address
// proves nothing, because two voters may have exchanged their addresses.
func (n *membership) isAddressReused(m raft.Member, members []raft.Member) bool {
	for _, other := range members {
		if h := n.health.get(other.ID); other.ID != m.ID && other.Address == m.Address && !other.Voter && h.stableFor(n.cfg.Stable) {
			return true
		}
	}
	return false
}

// isDead reports whether a member has been silent to the log and to questions of this
// leader for long enough. The gossip may object: it hears from those that the leader
// alone does not reach.
func (n *membership) isDead(m raft.Member, heard gossip.State, maxSilence time.Duration) bool {
	since := n.health.get(m.ID).silentSince
	silent := !since.IsZero() && time.Since(since) >= maxSilence && m.Silent >= maxSilence
	return silent && heard != gossip.Alive && heard != gossip.Suspect
}

// dispensable reports whether a majority of the other voters is well, and there are
// enough of them or somebody who stands by.
func (n *membership) dispensable(m raft.Member, members []raft.Member) bool {
	voters, well := n.without(m.ID, members)
	_, ready := n.ready(members)
	return well >= voters/2+1 && (voters >= fewestVoters || len(ready) > 0)
}

func hearsAnybody(heard map[string]gossip.State, but string) bool {
	for id, state := range heard {
		if id != but && state == gossip.Alive {
			return true
		}
	}
	return false
}
