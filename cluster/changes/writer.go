package changes

import (
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
)

// maxUnwritten is the number of changed records above which a [Writer] drops the entries that it could not write.
const maxUnwritten = 10_000

var errDropped = errors.New("too many changes were waiting for the disk: restart this node, which then replays them")

// Writer writes a node's history as the Raft log is applied. It repeats a failed write, because a single node cannot fetch the
// entries, and would discard all history before the gap. Its methods are safe for concurrent use.
type Writer struct {
	History *Log // nil: none
	Logger  *slog.Logger
	Lost    atomic.Bool // no node has the entries between the history and the state

	failure atomic.Pointer[error] // of the last write; nil if it succeeded

	mu        sync.Mutex
	unwritten batch
	dropped   iam.Index // the end of the last batch that exceeded maxUnwritten
	start     iam.Index // after which this process has begun to apply entries
	isStarted bool
	isRewound bool // the history was truncated after start
	resealed  resealed
}

// batch has the entries after the index behind, up to the index to. The zero value is empty.
type batch struct {
	behind, to iam.Index
	entries    []iam.HistoryEntry
	records    int
}

// Record appends the changes of applied entries. After a failure, the next Record or [Writer.Flush] repeats the write.
func (w *Writer) Record(applied []fsm.Applied) {
	if w.History == nil || len(applied) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	b, behind := &w.unwritten, applied[0].Prev
	if !w.isStarted {
		w.start, w.isStarted = behind, true
	}
	if b.records > maxUnwritten {
		w.dropped = b.to
	}
	if b.records > maxUnwritten || b.to != behind { // after a snapshot from another node, that node has the entries
		*b = batch{behind: behind}
	}
	for i := range applied {
		b.to = applied[i].Index
		for _, e := range applied[i].History {
			b.entries = append(b.entries, e)
			b.records += len(e.Changed) + len(e.Silent)
		}
	}
	_ = w.flushLocked() // see [Writer.Err]
}

// Flush repeats a failed write. While it fails, no snapshot may be taken, because only the Raft log has the changes.
func (w *Writer) Flush() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.Err() == nil {
		return nil
	}
	return w.flushLocked()
}

// Err returns why changes are unwritten, or nil. It does not wait for the disk.
func (w *Writer) Err() error {
	if err := w.failure.Load(); err != nil {
		return *err
	}
	return nil
}

func (w *Writer) flushLocked() error {
	if err := w.writeLocked(); err != nil {
		if w.failure.Swap(&err) == nil {
			w.Logger.Error("the change history cannot be written", "error", err)
		}
		return err
	}
	w.unwritten = batch{}
	w.failure.Store(nil)
	return nil
}

func (w *Writer) writeLocked() error {
	if err := w.rewindLocked(); err != nil {
		return err
	}
	b := &w.unwritten
	isLost := w.Lost.Swap(false)
	_, end := w.History.Reach()
	if end < w.dropped { // until another node supplies the entries
		return errDropped
	}
	if isLost && end < b.behind { // unwritten entries also look lost
		w.Logger.Warn("starting a new change history: no node has the earlier changes", "index", b.behind)
		if err := w.History.Reset(b.behind); err != nil {
			return err
		}
	}
	for i := range b.entries {
		w.resealed.restoreSecrets(&b.entries[i])
	}
	return w.History.Append(b.behind, b.to, b.entries)
}

// rewindLocked removes the entries that the Raft log replays, unless that is done.
func (w *Writer) rewindLocked() (err error) {
	if w.isRewound {
		return nil
	}
	if w.resealed == nil { // a failed truncation may have removed some
		if w.resealed, err = w.History.secretsAfter(w.start); err != nil {
			return err
		}
	}
	err = w.History.TruncateAfter(w.start)
	w.isRewound = err == nil
	return err
}
