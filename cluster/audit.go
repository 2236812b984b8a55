package cluster

import (
	"cmp"
	"context"
	"errors"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/cluster/lineage"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/recovery"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/raft"
)

// AuditLog stores the cluster's audit log in a node's local files. Package audit implements it.
type AuditLog interface {
	// Open is called after this process has locked the data directory.
	Open() error
	// Place returns the position of the last record.
	Place() iam.AuditHead
	// Put appends ordered records, skipping duplicates and records after a gap. A record without text marks all
	// earlier records as unavailable.
	Put([]iam.AuditRecord) error
	// Rewind truncates the records after a sequence number, before the Raft log replays them.
	Rewind(to uint64) error
	// Sync returns when all records are durable.
	Sync() error
	// Since returns about size bytes of records after a sequence number. If the oldest retained record is later than
	// that, the first record returned has no text.
	Since(after uint64, size int) ([]iam.AuditRecord, error)
	// Newest returns about size bytes of the newest records. If older ones are omitted, the first has no text.
	Newest(size int64) ([]iam.AuditRecord, error)
	// Expire deletes the files that exceed the age limit.
	Expire(now time.Time) error
	// IsProgressing reports, without blocking, whether a sync has returned since the last call.
	IsProgressing() bool
	Close() error
}

var errNoAuditLog = errors.New("this node has no audit log")

// recorder writes a node's audit log as Raft entries are applied.
type recorder struct {
	audit           AuditLog // nil if the node has no audit log
	log             *slog.Logger
	writeAttempted  bool        // a write has been attempted since startup
	lastWriteFailed bool        // the last write failed
	recordsLost     atomic.Bool // no node has the records between the audit log and the state
}

// record appends the audit records of applied entries, which follow the position behind. A failed disk write is
// retried later, and changes are rejected until it succeeds.
func (r *recorder) record(behind iam.AuditHead, applied []fsm.Applied) {
	var records []iam.AuditRecord
	for _, a := range applied {
		records = append(records, a.Records...)
	}
	if r.audit == nil || len(records) == 0 {
		return
	}
	var err error
	if !r.writeAttempted {
		// Records that were not yet durable when the node stopped come after its newest snapshot.
		err, r.writeAttempted = r.audit.Rewind(behind.Sequence), true
	}
	if r.recordsLost.Swap(false) {
		r.log.Warn("audit records are missing: no node has them", "behind", r.audit.Place().Sequence, "up_to", behind.Sequence)
		records = append([]iam.AuditRecord{{AuditHead: behind}}, records...)
	}
	err = errors.Join(err, r.audit.Put(records))
	if err != nil && !r.lastWriteFailed {
		r.log.Error("the audit log cannot be written", "error", err)
	}
	r.lastWriteFailed = err != nil
}

func (r *recorder) isAuditProgressing() bool { return r.audit != nil && r.audit.IsProgressing() }

// Audit returns the audit log of this node, nil if it has none.
func (n *store) Audit() AuditLog { return n.cfg.Audit }

// PutRecords appends records of calls that changed nothing to the cluster's audit log.
func (n *store) PutRecords(ctx context.Context, records [][]byte) error {
	return n.command(ctx, iam.PutRecords{Records: records})
}

// Leads reports whether this node is the Raft leader.
func (n *store) Leads() bool { return n.raft.IsLeader() }

// auditLoop periodically syncs the audit log to disk, and fetches from other nodes the records of entries that
// this node skipped by installing a snapshot.
func (n *upkeep) auditLoop(ctx context.Context) error {
	tick := time.NewTicker(n.cfg.ReconcileEvery)
	defer tick.Stop()
	for failed := false; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		err := n.cfg.Audit.Sync()
		if err != nil {
			n.unrecorded.Store(nonEmpty(err.Error()))
		} else {
			n.unrecorded.Store(nil)
		}
		err = errors.Join(err, n.fetchRecords(ctx))
		if err != nil && !failed && ctx.Err() == nil {
			n.log.Warn("the audit log of this node is not complete yet", "error", err)
		}
		failed = err != nil
	}
}

// auditRetentionLoop deletes the audit log's files by age. A failure rejects no changes.
func (n *upkeep) auditRetentionLoop(ctx context.Context) error {
	for {
		select {
		case <-time.After(time.Minute):
		case <-ctx.Done():
			return ctx.Err()
		}
		now := n.cfg.Now()
		if !n.clockGuard.AllowsDeletion() {
			continue
		}
		if err := n.cfg.Audit.Expire(now); err != nil {
			n.log.Warn("cannot delete expired audit log files", "error", err)
		}
	}
}

// fetchRecords returns when the audit log has caught up with the state, or no node can supply the missing records now.
func (n *upkeep) fetchRecords(ctx context.Context) error {
	latest := n.replica.latest.Load()
	if latest == nil {
		return nil
	}
	goal := latest.Audit().Head.Sequence
	if n.cfg.Audit.Place().Sequence >= goal || n.replica.recordsLost.Load() {
		n.auditBehind.Store(nil)
		return nil
	}
	n.auditBehind.CompareAndSwap(nil, new(time.Now()))
	return catchUp(ctx, n.store, goal, &n.replica.recordsLost, peer.DerivedLog[[]iam.AuditRecord]{
		End:    func() uint64 { return n.cfg.Audit.Place().Sequence },
		Range:  recordRange,
		Append: n.cfg.Audit.Put,
		Fetch: func(ctx context.Context, m raft.Member, after uint64) ([]iam.AuditRecord, error) {
			return n.copies.Records(ctx, m.ID, m.Address, after)
		},
	})
}

// IsAuditIncomplete reports whether this node's audit log lacks records of the state that it has applied.
func (n *store) IsAuditIncomplete() bool {
	latest := n.replica.latest.Load() // which is stored after its records
	return latest != nil && n.cfg.Audit != nil && n.cfg.Audit.Place().Sequence < latest.Audit().Head.Sequence
}

// isAuditOverdue reports whether the audit log has been incomplete for a minute.
func (n *store) isAuditOverdue() bool {
	since := n.auditBehind.Load()
	return since != nil && time.Since(*since) >= time.Minute
}

// recordRange returns the sequence numbers that records cover, (from, to].
func recordRange(records []iam.AuditRecord) (from, to uint64) {
	if len(records) == 0 {
		return 0, 0
	}
	from = records[0].Sequence
	if len(records[0].Text) > 0 {
		from--
	}
	return from, records[len(records)-1].Sequence
}

// catchUp copies the entries of a log up to goal from other nodes. It sets lost if no node has them.
func catchUp[P any](ctx context.Context, n *store, goal uint64, lost *atomic.Bool, log peer.DerivedLog[P]) error {
	if lost.Load() {
		return nil
	}
	err := log.CatchUp(ctx, goal, n.ID(), n.raft.Status().Members, peer.PartTime)
	if errors.Is(err, peer.ErrNoSource) {
		lost.Store(true)
		return nil
	}
	return err
}

// backupRecords is the approximate size, in bytes, of the newest audit records included in a backup.
const backupRecords = 32 << 20

// recordsFor returns the audit records for a backup.
func (n *store) recordsFor(s *fsm.Snapshot) ([]iam.AuditRecord, error) {
	if n.cfg.Audit == nil || s.Audit().Head.Sequence == 0 {
		return nil, nil
	}
	records, err := n.cfg.Audit.Newest(backupRecords)
	for len(records) > 0 && records[len(records)-1].Sequence > s.Audit().Head.Sequence {
		records = records[:len(records)-1]
	}
	return records, err
}

// seed is the initial state of a cluster restored from a backup. Its audit log continues after the newest record
// in the backup or in the existing audit files.
type seed struct {
	*Node
	backup   *wire.Snapshot
	attached recovery.Attachment
	first    iam.Index // at which the cluster continues
}

// WriteTo is called after the directory has been verified to be empty.
func (s seed) WriteTo(w io.Writer) (int64, error) {
	if err := recovery.MarkRestore(s.cfg.Dir); err != nil {
		return 0, err
	}
	s.machine.Load(s.backup)
	s.machine.BeginEpoch(newEpoch(), iam.At(s.cfg.Now()), s.cfg.floor())
	s.machine.SkipTo(s.first)
	if err := s.usages.open(); err != nil {
		return 0, err
	}
	if err := s.RestoreUsage(&s.attached, s.backup.View.Store().Created); err != nil {
		return 0, err
	}
	head := s.machine.Audit().Head
	until := cmp.Or(s.attached.Current, s.backup.Header.Time)
	if log := s.cfg.Audit; log != nil {
		if err := log.Open(); err != nil {
			return 0, err
		}
		err := errors.Join(log.Put(s.backup.Records), log.Put([]iam.AuditRecord{{AuditHead: head}}))
		s.machine.ContinueAudit(log.Place())
		if err == nil {
			err = s.cfg.recordOffline(s.machine, Operation{Action: "Restore", Until: until, Covered: head.Sequence})
		}
		if err = errors.Join(err, log.Close()); err != nil {
			return 0, err
		}
	}
	// The snapshot is the commit point, so it is written last: a restore interrupted earlier can be repeated, and a
	// node that has the state also has the record of which cluster it belongs to.
	origin := lineage.Origin{
		Fork: mesh.Fork{Last: head, Committed: head}, Forked: mesh.Earliest(s.attached.Forked, until),
		Replaced: lineage.ListReplaced(s.backup.View, s.attached.Replaced), Dropped: recovery.AddressesOf(s.attached.Members),
	}
	if err := errors.Join(s.past.Save(s.machine.View().Store(), origin), s.writeRecord(s.recordOf(s.keys.Load()))); err != nil {
		return 0, err
	}
	return snapshot{Snapshot: s.machine.Snapshot()}.WriteTo(w)
}
