package cluster

// The indexes of the state exceed those of the Raft log once the store has skipped some: see fsm/skip.go. Clients, sidecars
// and read indexes use the state's indexes, and this file converts them.

import (
	"context"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// stateIndex converts an index of the log. For an entry after a skip that this node has not applied, the result is too low.
func (n *store) stateIndex(entry uint64) uint64 { return entry + n.replica.skipped.Load() }

// waitApplied waits until this node's state has reached an index.
func (n *store) waitApplied(ctx context.Context, index iam.Index) error {
	return n.raft.WaitUntil(ctx, func(applied uint64) bool { return n.stateIndex(applied) >= uint64(index) })
}

// leaderReadIndex is raft.Node.ReadIndex for the state. The leader applies a skip before it acknowledges any later command.
func (n *store) leaderReadIndex(ctx context.Context) (uint64, error) {
	entry, err := n.raft.ReadIndex(ctx)
	if err != nil {
		return 0, err
	}
	return n.stateIndex(entry), nil
}

// SkipIndexes raises the store's index to at least to.
func (n takeoverNode) SkipIndexes(ctx context.Context, to iam.Index) error {
	if n.View().Index() >= to {
		return nil
	}
	if _, err := n.catchUp(ctx); err != nil { // a node that is still replaying its log does not know the feature level
		return err
	}
	return n.command(ctx, iam.SkipIndexes{To: to})
}

// onlySkipIndexes reports whether encoded commands do nothing else. A superseded store accepts them, in order to be kept.
func onlySkipIndexes(commands [][]byte) bool {
	for _, command := range commands {
		e, _, err := wire.DecodeEntry(command)
		if _, skips := e.Command.(iam.SkipIndexes); err != nil || !skips {
			return false
		}
	}
	return true
}
