package cluster

import (
	"context"
	"fmt"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/iam"
)

// Former returns the reason why this node rejects changes and should get no traffic: another cluster has
// superseded its own. It returns "" if none has.
func (n *store) Former() string { return n.past.Former() }

// checkNotSuperseded returns an error if the cluster is superseded, because changes would be lost.
func (n *store) checkNotSuperseded() error {
	if reason := n.Former(); reason != "" {
		return fmt.Errorf("%w: %s", ErrFormer, reason)
	}
	return nil
}

// confirmReadIndex returns the read index that sidecars must catch up to. A superseded cluster returns an error, or sidecars would keep allowing what
// its successor has revoked. They then look for a node of the successor, and stop after max_staleness if they find none.
func (n *store) confirmReadIndex(ctx context.Context) (iam.Index, error) {
	if err := n.checkNotSuperseded(); err != nil {
		return 0, err
	}
	return n.readIndex(ctx)
}

// currentHistory returns the history for a handshake. The other node's generation may have begun since the leader was last observed.
func (n *store) currentHistory() mesh.History {
	if leader, _ := n.raft.Leader(); leader != "" {
		n.past.ObserveLeader()
	}
	return n.past.Get()
}
