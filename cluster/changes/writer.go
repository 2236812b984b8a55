package changes

import (
	"errors"
	"log/slog"
	"sync/atomic"

	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
)

// Writer writes a node's history as the Raft log is applied.
type Writer struct {
	History *Log // nil: none
	Logger  *slog.Logger
	Lost    atomic.Bool // no node has the entries between the history and the state

	writeAttempted  bool // an entry has been applied since startup
	lastWriteFailed bool // the last write failed

	resealed resealed
}

// Record appends the changes of applied entries. Changes that cannot be written now are fetched from other nodes later.
func (w *Writer) Record(applied []fsm.Applied) {
	if w.History == nil || len(applied) == 0 {
		return
	}
	var entries []iam.HistoryEntry
	for i := range applied {
		entries = append(entries, applied[i].History...)
	}
	behind := applied[0].Prev
	var err error
	if !w.writeAttempted {
		w.resealed = w.History.secretsAfter(behind)
		err, w.writeAttempted = w.History.TruncateAfter(behind), true
	}
	for i := range entries {
		w.resealed.restoreSecrets(&entries[i])
	}
	if w.Lost.Swap(false) {
		w.Logger.Warn("starting a new change history: no node has the earlier changes", "index", behind)
		err = errors.Join(err, w.History.Reset(behind))
	}
	err = errors.Join(err, w.History.Append(behind, applied[len(applied)-1].Index, entries))
	if err != nil && !w.lastWriteFailed {
		w.Logger.Error("the change history cannot be written", "error", err)
	}
	w.lastWriteFailed = err != nil
}
