package forward

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/api/audit"
)

const (
	// maxBatchRecords is the maximum number of records in a batch.
	maxBatchRecords = 1000
	// maxBatchBytes is the approximate maximum size of a batch, in bytes. A single record may exceed it.
	maxBatchBytes = 768 << 10
	// maxConsecutiveRejected is the maximum number of consecutive rejected records that can be skipped.
	maxConsecutiveRejected = 10
	// pollInterval is the pause between polls. After errors, it backs off exponentially up to maxBackoff.
	pollInterval = time.Second
	maxBackoff   = 30 * time.Second
	// sendTimeout is the timeout for one attempt.
	sendTimeout = 30 * time.Second
)

// Log is the audit log. [audit.Store] implements it.
type Log interface {
	Read(after uint64, limit int) ([]audit.Entry, error)
}

// Forwarder sends records to a receiver, in order, while this node is the leader.
type Forwarder struct {
	Log      Log
	Receiver Receiver
	// IsLeader reports whether this node is the leader.
	IsLeader func() bool
	// Position returns the sequence number of the last record that any node forwarded. Advance replicates a new
	// position to all nodes.
	Position func() uint64
	Advance  func(ctx context.Context, sequence uint64) error
	Logger   *slog.Logger

	failing atomic.Bool
}

// Failing reports whether this node is the leader and its latest attempt to forward has failed, or hangs.
func (f *Forwarder) Failing() bool { return f.failing.Load() && f.IsLeader() }

// Run forwards until ctx is done.
func (f *Forwarder) Run(ctx context.Context) error {
	defer f.Receiver.Close()
	pause := pollInterval
	for {
		more, err := f.forwardBatch(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && !f.failing.Swap(true):
			f.Logger.Warn("audit records cannot be forwarded", "error", err)
			pause = pollInterval
		case err != nil:
			pause = min(2*pause, maxBackoff)
		case f.failing.Swap(false):
			f.Logger.Info("audit record forwarding has resumed")
			pause = pollInterval
		}
		if more {
			continue
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return nil
		}
	}
}

// forwardBatch sends the next records, and reports whether there may be more.
func (f *Forwarder) forwardBatch(ctx context.Context) (more bool, err error) {
	if !f.IsLeader() {
		return false, nil
	}
	position := f.Position()
	entries, err := f.Log.Read(position, maxBatchRecords)
	if err != nil || len(entries) == 0 {
		return false, err
	}
	first, last, err := sequenceRange(entries)
	if err != nil {
		return false, err
	}
	if first > position+1 {
		f.Logger.Warn("audit records were removed before they were forwarded", "from", position+1, "to", first-1)
	}
	done, err := f.send(ctx, limitBatch(entries))
	if err != nil {
		return false, err
	}
	if done < len(entries) {
		_, last, err = sequenceRange(entries[:done])
	}
	return done < len(entries) || len(entries) == maxBatchRecords, errors.Join(err, f.Advance(ctx, last))
}

// limitBatch returns the longest prefix of entries that fits into one batch. By default, nginx rejects request
// bodies larger than 1 MiB.
func limitBatch(entries []audit.Entry) []audit.Entry {
	size := 0
	for i, e := range entries {
		if size += len(e.Hash) + len(e.Record) + len(`{"hash":"","record":}`) + 1; size > maxBatchBytes && i > 0 {
			return entries[:i]
		}
	}
	return entries
}

// send sends records, halving the batch while the receiver rejects it, and returns how many were delivered or
// skipped. A record that is rejected on its own is skipped only after the receiver accepts a later one: a
// receiver that rejects everything is misconfigured.
func (f *Forwarder) send(ctx context.Context, entries []audit.Entry) (done int, err error) {
	for n := len(entries); ; n = (n + 1) / 2 {
		if err = f.sendOnce(ctx, entries[:n]); !errors.Is(err, errRejected) {
			return n, err
		}
		if n == 1 {
			break
		}
	}
	for i := 1; i < min(len(entries), maxConsecutiveRejected+1); i++ {
		switch later := f.sendOnce(ctx, entries[i:i+1]); {
		case later == nil:
			first, last, _ := sequenceRange(entries[:i])
			f.Logger.Warn("audit records were rejected by the receiver and are not forwarded", "from", first, "to", last, "error", err)
			return i + 1, nil
		case !errors.Is(later, errRejected):
			return 0, later
		}
	}
	return 0, err
}

func (f *Forwarder) sendOnce(ctx context.Context, entries []audit.Entry) error {
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	overdue := time.AfterFunc(sendTimeout, func() { // a write to a file ignores ctx
		if !f.failing.Swap(true) {
			f.Logger.Warn("audit records cannot be forwarded", "error", "the receiver has not accepted them within "+sendTimeout.String())
		}
	})
	defer overdue.Stop()
	return f.Receiver.Send(ctx, entries)
}

func sequenceRange(entries []audit.Entry) (first, last uint64, err error) {
	for i, sequence := range []*uint64{&first, &last} {
		var r audit.Record
		if err := json.Unmarshal(entries[i*(len(entries)-1)].Record, &r); err != nil {
			return 0, 0, err
		}
		*sequence = r.Sequence
	}
	return first, last, nil
}
