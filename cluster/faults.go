package cluster

import (
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

// maxAverageAppend is the average duration of appends above which a disk is reported as slow.
const maxAverageAppend = time.Second

// Faults returns the problems of this node's disk and files. It does not access the disk, or wait for anything that does.
func (n *store) Faults() peer.Faults {
	f := peer.Faults{StalledSince: n.raft.StalledSince(), DamagedSnapshot: n.raft.DamagedSnapshot()}
	if err := n.raft.Err(); err != nil {
		f.LogError = err.Error()
	}
	if average := n.raft.AverageAppend(); average > maxAverageAppend {
		f.SlowAppend = average
	}
	if n.cfg.History != nil {
		f.DamagedHistory = n.cfg.History.Damage()
		f.HistoryTrimmed = n.cfg.History.NewestTrim()
	}
	if err := n.replica.Err(); err != nil {
		f.HistoryError = err.Error()
	}
	var found []health.Finding
	if n.isAuditOverdue() {
		found = health.AuditLogIncomplete.When("its audit log has lacked the newest records for more than a minute")
	}
	if n.cfg.FindDrift != nil {
		found = append(found, n.cfg.FindDrift()...)
	}
	f.Drift = health.Encode(found, iam.MaxStatusText)
	if isFailing := n.isForwardingFailing.Load(); isFailing != nil {
		f.ForwardingFails = (*isFailing)()
	}
	return f
}

// WatchForwarding adds the state of the audit log's forwarder to [store.Faults]. isFailing must not block.
func (n *store) WatchForwarding(isFailing func() bool) { n.isForwardingFailing.Store(&isFailing) }

// checkLog returns why the Raft log cannot be written. Anonymous callers can read the cause.
func (n *store) checkLog() []health.Finding {
	if n.raft.Err() != nil {
		return health.LogStopped.When("the Raft log of this node has stopped because of an error")
	}
	if since := n.raft.StalledSince(); !since.IsZero() {
		return health.DiskStalled.When("the disk of this node has not completed a write since " + clock(since))
	}
	return nil
}
