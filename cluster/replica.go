package cluster

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/cluster/lineage"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/raft"
)

// replica joins the log to the state machine, and the state machine to the feed.
type replica struct {
	machine  *fsm.Machine
	raft     *raft.Node
	feed     *feed.Feed
	secrets  *secrets                     // of the node
	keys     *atomic.Pointer[keys]        // of the node
	latest   atomic.Pointer[fsm.Snapshot] // of the machine as View shows it
	skipped  atomic.Uint64                // fsm.Machine.Skipped, set after the feed has the entry
	past     *lineage.History
	verifier *verifier
	rewind   forwardingRewind
	recorder
	changes.Writer
}

var _ raft.StateMachine = (*replica)(nil)

// Apply puts entries into effect: first the view, then the feed, so that whoever
// reads of a change in the feed finds it in the view.
func (r *replica) Apply(entries []raft.Entry) ([][]any, error) {
	batch := make([]fsm.Entry, len(entries))
	for i, e := range entries {
		batch[i] = fsm.Entry{Index: iam.Index(e.Index), Commands: e.Commands}
	}
	before := r.machine.Audit()
	applied, err := r.machine.Apply(batch)
	if err != nil {
		return nil, err
	}
	r.raft.TimeWrite("audit log", func() { r.record(before.Head, applied) }, r.isAuditProgressing)
	r.raft.TimeWrite("history", func() { r.Record(applied) }, r.History.IsProgressing)
	results := make([][]any, len(applied))
	steps := make([]feed.Step, len(applied))
	for i, a := range applied {
		results[i] = make([]any, len(a.Results))
		for j, result := range a.Results {
			results[i][j] = result
		}
		steps[i] = feed.Step{Prev: a.Prev, Index: a.Index, Sum: a.Sum, Levels: a.Levels, Changes: a.Changes, Size: size(entries[i])}
		r.secrets.changed(r.keys.Load(), a.Changes)
		for _, alarm := range a.Alarms {
			r.log.Error("command failed and had no effect", "index", a.Index, "reason", alarm)
		}
	}
	r.rewind.update(before, r.machine.Audit())
	r.latest.Store(r.machine.Snapshot())
	r.recordEpoch()
	r.feed.Publish(steps)
	r.skipped.Store(uint64(r.machine.Skipped()))
	return results, nil
}

// recordEpoch writes a file if the state has a new epoch.
func (r *replica) recordEpoch() {
	r.raft.TimeWrite("epoch", func() { r.past.Follow(r.machine.View().Store()) }, r.past.IsProgressing)
}

func size(e raft.Entry) (n int) {
	for _, c := range e.Commands {
		n += len(c)
	}
	return n
}

// Snapshot captures the machine, which costs nothing. It fails while the history lacks changes, so that a restart can replay them.
func (r *replica) Snapshot() (_ raft.Snapshot, err error) {
	r.raft.TimeWrite("history", func() { err = r.Flush() }, r.History.IsProgressing)
	if err != nil {
		return nil, err
	}
	return snapshot{Snapshot: r.machine.Snapshot(), audit: r.audit, changes: r.History, onDamage: r.verifier.schedule}, nil
}

// Restore replaces the state, and begins a new era of the feed.
func (r *replica) Restore(in io.Reader) (uint64, error) {
	err := r.machine.Restore(in, SideBySide)
	if errors.Is(err, wire.ErrCorrupt) {
		return 0, fmt.Errorf("%w: %w", raft.ErrCorrupt, err)
	}
	if err != nil {
		return 0, err
	}
	r.secrets.doubts.Add(1)
	v := r.machine.View()
	r.latest.Store(r.machine.Snapshot())
	r.recordEpoch()
	r.feed.Reset(v)
	r.skipped.Store(uint64(r.machine.Skipped()))
	return uint64(v.Index() - r.machine.Skipped()), nil
}

// SideBySide runs tasks at once, each on a processor that is free, and returns when all
// have ended.
func SideBySide(tasks ...func()) {
	var running sync.WaitGroup
	for _, task := range tasks[1:] {
		running.Go(task) // ends with the task, which is awaited below
	}
	tasks[0]()
	running.Wait()
}

// snapshot is written when the audit log and the history are on the disk up to there, because the log is
// shortened behind it.
type snapshot struct {
	*fsm.Snapshot
	audit    AuditLog     // nil: none
	changes  *changes.Log // nil: none
	onDamage func()       // if set, is called when the state fails its verification
}

// WriteTo writes the snapshot; the term is in the log's description of it. If it fails, the snapshot is discarded.
func (s snapshot) WriteTo(w io.Writer) (int64, error) {
	if s.audit != nil {
		if err := s.audit.Sync(); err != nil {
			return 0, err
		}
	}
	if s.changes != nil {
		if err := s.changes.Checkpoint(); err != nil {
			return 0, err
		}
	}
	counted := &counter{w: w}
	if err := s.Write(counted, 0); err != nil {
		return counted.n, err
	}
	if s.IsIntact() { // after the write, so that it covers damage during the write
		return counted.n, nil
	}
	if s.onDamage != nil {
		s.onDamage()
	}
	return counted.n, ErrDamaged
}

func (s snapshot) Release() {}

type counter struct {
	w io.Writer
	n int64
}

func (c *counter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	c.n += int64(n)
	return n, err
}
