package cluster

// A copy of a data directory has the ID of its node. If both used that node's vote, a partition could elect two leaders in one term.

import (
	"context"
	"errors"
	"fmt"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/raft"
)

var errDuplicate = fmt.Errorf("cluster: %w: to add this host as a new node, run `doorward cluster set-aside` with its settings, "+
	"remove the setting init, and join with a new token", peer.ErrDuplicate)

// isDuplicate reports whether a member still responds at its address, while another process claims a new address for it. A member
// that only has a new name responds at both, and advertises the new one.
func (n *membership) isDuplicate(ctx context.Context, m raft.Member, claimed string) bool {
	if m.ID == n.ID() {
		return claimed != n.Address()
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	card, err := n.pool.Meet(ctx, m.Address)
	return err == nil && card.ID == m.ID && card.Address != "" && card.Address != claimed
}

// stopIfDuplicate evaluates the response to this node's new address. A copy stops permanently, because it would otherwise take the
// vote during the original's next restart.
func (n *membership) stopIfDuplicate(response error) {
	if !errors.Is(response, peer.ErrDuplicate) {
		return
	}
	n.log.Error("this node is a copy of a running node", "node", n.ID())
	if err := n.retire(clusterRecord{Cluster: n.clusterID(), Removed: true, Duplicate: true}); err != nil {
		n.log.Error("cannot record that the node was removed", "error", err)
	}
}
