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
	most = 1000
	// maxBatchBytes is the approximate maximum size of a batch, in bytes. A single record may exceed it.
	largest = 768 << 10
	// maxConsecutiveRejected is the maximum number of consecutive rejected records that can be skipped.
	refusedInARow = 10
	// pollInterval is the pause between polls. After errors, it backs off exponentially up to maxBackoff.
	idle    = time.Second
	longest = 30 * time.Second
	// sendTimeout is the timeout for one attempt.
	sendTime = 30 * time.Second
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
	Leads func() bool
	// Position returns the sequence number of the last record that any node forwarded. Advance replicates a new
	// position to all nodes.
	Position func() uint64
	Advance  func(ctx context.Context, sequence uint64) error
	Logger   *slog.Logger

	failing atomic.Bool
}

// Failing reports whether this node is the leader and its latest attempt to forward failed.
func (f *Forwarder) Failing() bool { return f.failing.Load() && f.Leads() }

// Run forwards until ctx is done.
func (f *Forwarder) Run(ctx context.Context) error {
	defer f.Receiver.Close()
	pause := idle
	for {
		more, err := f.step(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && !f.failing.Swap(true):
			f.Logger.Warn("audit records cannot be forwarded", "error", err)
			pause = idle
		case err != nil:
			pause = min(2*pause, longest)
		case f.failing.Swap(false):
			f.Logger.Info("audit record forwarding has resumed")
			pause = idle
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
func (f *Forwarder) step(ctx context.Context) (more bool, err error) {
	if !f.Leads() {
		return false, nil
	}
	position := f.Position()
	entries, err := f.Log.Read(position, most)
	if err != nil || len(entries) == 0 {
		return false, err
	}
	first, last, err := ends(entries)
	if err != nil {
		return false, err
	}
	if first > position+1 {
		f.Logger.Warn("audit records were removed before they were forwarded", "from", position+1, "to", first-1)
	}
	done, err := f.send(ctx, fitting(entries))
	if err != nil {
		return false, err
	}
	if done < len(entries) {
		_, last, err = ends(entries[:done])
	}
	return done < len(entries) || len(entries) == most, errors.Join(err, f.Advance(ctx, last))
}

// limitBatch returns the longest prefix of entries that fits into one batch. By default, nginx rejects request
// bodies larger than 1 MiB.
func fitting(entries []audit.Entry) []audit.Entry {
	size := 0
	for i, e := range entries {
		if size += len(e.Hash) + len(e.Record) + len(`{"hash":"","record":}`) + 1; size > largest && i > 0 {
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
		if err = f.sendOnce(ctx, entries[:n]); !errors.Is(err, errRefused) {
			return n, err
		}
		if n == 1 {
			break
		}
	}
	for i := 1; i < min(len(entries), refusedInARow+1); i++ {
		switch later := f.sendOnce(ctx, entries[i:i+1]); {
		case later == nil:
			first, last, _ := ends(entries[:i])
			f.Logger.Warn("audit records were rejected by the receiver and are not forwarded", "from", first, "to", last, "error", err)
			return i + 1, nil
		case !errors.Is(later, errRefused):
			return 0, later
		}
	}
	return 0, err
}

func (f *Forwarder) sendOnce(ctx context.Context, entries []audit.Entry) error {
	ctx, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	return f.Receiver.Send(ctx, entries)
}

func ends(entries []audit.Entry) (first, last uint64, err error) {
	for i, sequence := range []*uint64{&first, &last} {
		var r audit.Record
		if err := json.Unmarshal(entries[i*(len(entries)-1)].Record, &r); err != nil {
			return 0, 0, err
		}
		*sequence = r.Sequence
	}
	return first, last, nil
}
