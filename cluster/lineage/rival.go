package lineage

// A live quorum is not superseded. If a cluster had a leader when a later generation began, the restore or takeover rested on a
// false premise, and each of the two may have revocations that the other lacks. They are rivals: both keep serving their own
// sidecars and raise an alarm, until an operator keeps one or rejoins the earlier one to the later.

import (
	"maps"
	"slices"
	"time"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
)

// electionGrace is the longest time without a leader that does not interrupt a period with one.
const electionGrace = 15 * time.Second

// ObserveLeader records that the cluster has a leader now. It does no I/O: see [History.SaveLeaderPeriods].
func (h *History) ObserveLeader() {
	if has := h.has.Load(); has.Epoch == 0 || has.Successor != nil {
		return
	}
	now := iam.At(h.now())
	h.mu.Lock()
	defer h.mu.Unlock()
	from := now
	if h.lastLed < now && now.Go().Sub(h.lastLed.Go()) < electionGrace {
		from = h.lastLed
	}
	h.led, h.lastLed = h.led.Merge(mesh.Span{From: from, To: now}), now
}

// SaveLeaderPeriods persists the periods in which the cluster had a leader, if they have changed.
func (h *History) SaveLeaderPeriods() {
	if has := h.has.Load(); has.Successor == nil && !slices.Equal(h.Get().Led, has.Led) {
		h.change(func(*Place) {})
	}
}

// Rival returns the latest cluster that was recently seen running beside this one while neither is superseded, or the zero value.
func (h *History) Rival() (rival peer.Successor) {
	own := h.Get()
	for _, node := range h.recentNodes() {
		if own.Contests(node.history) || node.history.Contests(own) {
			// The first generation has no start time, and zero means that there is no rival.
			if other := node.successor(); max(other.Began, 1) > rival.Began {
				rival = other
				rival.Began = max(other.Began, 1)
			}
		}
	}
	return rival
}

// IsContested reports whether an earlier cluster, which had a leader when this one began, was recently seen.
func (h *History) IsContested() bool {
	own := h.Get()
	return slices.ContainsFunc(h.recentNodes(), func(node divergentNode) bool { return node.history.Contests(own) })
}

// Replacement returns the later cluster that this one can rejoin: its successor or a rival. It returns nil if there is none.
func (h *History) Replacement() *peer.Successor {
	has := h.has.Load()
	if has.Successor != nil {
		return has.Successor
	}
	if rival := h.Rival(); rival.Began > max(has.Began, 1) {
		return &rival
	}
	return nil
}

// DivergentAddresses returns the addresses of the recently seen nodes with a divergent history.
func (h *History) DivergentAddresses() (addresses []string) {
	for _, node := range h.recentNodes() {
		addresses = append(addresses, node.address)
	}
	return addresses
}

// recentNodes returns the recently seen nodes with a divergent history, ordered by ID, and forgets the others.
func (h *History) recentNodes() (nodes []divergentNode) {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.nodes, func(_ string, a divergentNode) bool { return h.now().Sub(a.at) > divergentNodeRetention })
	for _, id := range slices.Sorted(maps.Keys(h.nodes)) {
		nodes = append(nodes, h.nodes[id])
	}
	return nodes
}

// successor describes the node's cluster.
func (n divergentNode) successor() peer.Successor {
	its := &n.history
	return peer.Successor{Began: its.Began, Reason: n.reason, Address: n.address, Fork: its.Fork, Forked: its.Forked, Chosen: its.Chosen}
}
