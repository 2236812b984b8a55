package lineage

import (
	"time"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
)

// Split brain: two clusters can share one origin, namely a recovered or restored cluster and the nodes that were presumed lost. The
// later cluster supersedes the former one, whose changes would be lost when its nodes rejoin the later one. The nodes of the former
// cluster therefore reject changes, even after losing contact with the successor, until an operator chooses to keep their cluster.
// It then counts as the later one: sidecars switch to it, and the nodes of the other cluster reject changes.

// recordSuccessor records that another cluster has superseded this one.
func (h *History) recordSuccessor(by peer.Successor) {
	has := h.has.Load()
	if !isNewerSuccessor(by, has) {
		return
	}
	if has.Successor == nil || has.Successor.Began < by.Began {
		h.log.Error("changes are rejected: another store has replaced this one", "reason", by.Reason)
	}
	h.change(func(has *Place) {
		if isNewerSuccessor(by, has) {
			has.Successor = &by
		}
	})
}

// isNewerSuccessor reports whether by should replace the recorded successor. A new node of the successor may not know the fork point yet.
func isNewerSuccessor(by peer.Successor, has *Place) bool {
	known := has.Successor
	return by.Began > has.Began && (known == nil || known.Began < by.Began || known.Began == by.Began && known.Fork == mesh.Fork{} && by.Fork != mesh.Fork{})
}

// KeepCluster makes this cluster the later one, if it has been superseded.
func (h *History) KeepCluster(now time.Time) error {
	return h.write(func(has *Place) {
		if has.Successor != nil {
			has.Began, has.Fork, has.Successor = max(iam.At(now), has.Successor.Began+1), has.Successor.Fork, nil
			has.Kept = true
		}
	})
}

// MergeLineage merges the lineage that another node of the same epoch reports.
func (h *History) MergeLineage(told *peer.Health) {
	has := h.has.Load()
	if told.Epoch == 0 || told.Epoch != has.Epoch {
		return
	}
	if told.Began > has.Began || told.Began == has.Began && has.Fork == (mesh.Fork{}) && told.Fork != has.Fork {
		h.change(func(has *Place) {
			if has.Epoch == told.Epoch && has.Began <= told.Began {
				has.Kept = has.Kept || has.Began < told.Began
				has.Began, has.Fork = told.Began, told.Fork
				if has.Successor != nil && has.Successor.Began < told.Began {
					has.Successor = nil
				}
			}
		})
	}
	if told.Successor.Began != 0 {
		h.recordSuccessor(told.Successor)
	}
}

func (h *History) change(change func(*Place)) {
	if err := h.write(change); err != nil {
		h.log.Warn("cannot save the history of the store", "error", err)
	}
}

// Former returns the reason why changes to this cluster would be lost, or "" if it has not been superseded.
func (h *History) Former() string {
	if by := h.has.Load().Successor; by != nil {
		return by.Reason + ". To keep this store instead, run `doorward cluster keep` here"
	}
	return ""
}

// SuccessorAddresses returns the known node addresses of the cluster that superseded this one.
func (h *History) SuccessorAddresses() (addresses []string) {
	has := h.has.Load()
	if has.Successor != nil && has.Successor.Address != "" {
		addresses = append(addresses, has.Successor.Address)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, node := range h.nodes {
		if node.began > has.Began {
			addresses = append(addresses, node.address)
		}
	}
	return addresses
}

// Certified records that the node has obtained a new certificate since its cluster was kept.
func (h *History) Certified() { h.change(func(has *Place) { has.Kept = false }) }

// Drop records the addresses of the members that this node dropped in a takeover.
func (h *History) Drop(addresses []string) { h.change(func(has *Place) { has.Dropped = addresses }) }
