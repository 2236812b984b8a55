package cluster

import (
	"context"
	"sync/atomic"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// forwardingRewind replaces the replicated position of the audit log's forwarder while that is too high. A damaged node also
// forwards the records of the changes that it then loses. Later records reuse their numbers, and the position never goes back.
type forwardingRewind struct {
	position atomic.Pointer[uint64] // nil: the replicated position is valid
}

// update is called with the positions before and after applied entries.
func (r *forwardingRewind) update(before, after wire.Audit) {
	switch {
	case after.Forwarded == before.Forwarded:
	case after.Forwarded > after.Head.Sequence:
		r.position.CompareAndSwap(nil, new(before.Forwarded))
	default:
		r.position.Store(nil)
	}
}

// IsForwarder reports whether this node is the leader, and has replayed its log. Until then, its position is outdated, and its
// audit log can have the records of lost changes. It does not block.
func (n *store) IsForwarder() bool { return n.Leads() && n.replica.secrets.read.Load() }

// Forwarded returns the sequence of the last audit record that was forwarded.
func (n *store) Forwarded() uint64 {
	latest := n.replica.latest.Load() // first, because it is stored after the rewind
	if rewound := n.replica.rewind.position.Load(); rewound != nil {
		return *rewound
	}
	if latest == nil {
		return 0
	}
	return latest.Audit().Forwarded
}

// PutForwarded replicates the sequence number of the last forwarded audit record to all nodes.
func (n *store) PutForwarded(ctx context.Context, sequence uint64) error {
	if rewound := n.replica.rewind.position.Load(); rewound != nil {
		n.replica.rewind.position.CompareAndSwap(rewound, &sequence)
	}
	return n.command(ctx, iam.PutForwarded{Sequence: sequence})
}
