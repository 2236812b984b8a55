package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

// auditCopyWait is how long a removal waits for another node to reach the last audit record. With the last query, it stays below
// Config.Timeout.
const auditCopyWait = 2 * time.Second

// checkAuditCopied rejects the removal of a member that responds, and has audit records that no remaining node has. A node
// copies the audit log in order, so its last record shows how far it has come.
func (n *store) checkAuditCopied(ctx context.Context, leaving raft.Member) error {
	latest := n.replica.latest.Load()
	if n.cfg.Audit == nil || latest == nil || len(n.others()) == 0 {
		return nil
	}
	deadline := time.Now().Add(auditCopyWait)
	last, own := latest.Audit().Head.Sequence, n.cfg.Audit.Place().Sequence
	if leaving.ID == n.ID() {
		last = min(last, own)
	} else if own >= last || !n.hasRecord(ctx, []raft.Member{leaving}, own+1, auditCopyWait) {
		return nil
	}
	for last > 0 && !n.isRecordRetained(ctx, leaving, last) {
		if time.Now().After(deadline) || !wait(ctx, nil) {
			return fmt.Errorf("%w: no other node that responds has the whole audit log of %s; wait until one has copied it, or use force and lose records", ErrMember, leaving.ID)
		}
	}
	return nil
}

// isRecordRetained reports whether a node other than the leaving one has reached an audit record.
func (n *store) isRecordRetained(ctx context.Context, leaving raft.Member, sequence uint64) bool {
	if leaving.ID != n.ID() && n.cfg.Audit.Place().Sequence >= sequence {
		return true
	}
	remaining := slices.DeleteFunc(n.others(), func(m raft.Member) bool { return m.ID == leaving.ID })
	return n.hasRecord(ctx, remaining, sequence, askTime)
}

// hasRecord reports whether the audit log of any of these other members has reached a sequence number.
func (n *store) hasRecord(ctx context.Context, members []raft.Member, sequence uint64, timeout time.Duration) bool {
	parts := peer.QueryAll(ctx, members, timeout, func(ctx context.Context, m raft.Member) ([]iam.AuditRecord, error) {
		for {
			records, err := n.pool.Records(ctx, m.ID, m.Address, sequence-1)
			if !errors.Is(err, peer.ErrNoAnswer) || !wait(ctx, nil) { // another request can break the shared connection
				return records, err
			}
		}
	}).Values()
	return len(slices.Concat(parts...)) > 0
}
