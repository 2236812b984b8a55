package audit

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"
)

// Limits of what one node adds to the store's log beside changes.
const (
	// maxWaiting is how many bytes of records wait; those beyond are dropped and counted.
	maxWaiting = 4 << 20
	// batchSize is about how many bytes of records share an entry of the replicated log.
	batchSize = 256 << 10
	// batchPause is the least time between two such entries.
	batchPause = 100 * time.Millisecond
	// batchTime bounds the wait for the replicated log.
	batchTime = 5 * time.Second
)

// Recorder is the audit log as the API of one node writes and reads it. The record of a
// change travels in the log entry of that change. Those of other calls share entries, which
// [Recorder.Run] proposes. As long as not all nodes know the log of the store, the node keeps
// a log of its own calls instead.
type Recorder struct {
	Node  string // its id
	Dir   string // of the node's own log
	Keep  Keep
	Store *Store
	// Shared reports whether all nodes know the log of the store.
	Shared func() bool
	// Propose adds records to the log of the store.
	Propose func(context.Context, [][]byte) error

	mu      sync.Mutex // guards the rest
	own     *Log       // nil: not needed yet
	waiting [][]byte
	size    int    // of waiting, in bytes
	dropped uint64 // since the last entry
	lost    uint64 // dropped since the start

	sending sync.Mutex // held while records are proposed, so that they keep their order
}

// Encode returns a record as the log entry of its change carries it; nil if it has to be
// appended after the change.
func (r *Recorder) Encode(record Record) ([]byte, error) {
	if !r.Shared() {
		return nil, nil
	}
	return r.encode(record)
}

func (r *Recorder) encode(record Record) ([]byte, error) {
	record.Node = r.Node
	text, err := json.Marshal(record)
	if err != nil {
		return nil, fmt.Errorf("audit: %w", err)
	}
	return readable(text), nil
}

// Append records a call whose record did not travel with a change. If durable, it survives
// the loss of this node when Append returns nil.
func (r *Recorder) Append(ctx context.Context, record Record, durable bool) error {
	if !r.Shared() {
		own, err := r.ownLog()
		if err != nil {
			return err
		}
		return own.Append(record, durable)
	}
	text, err := r.encode(record)
	if err != nil {
		return err
	}
	if durable {
		return r.Propose(ctx, [][]byte{text})
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.size+len(text) > maxWaiting {
		r.dropped++
		r.lost++
		return nil
	}
	r.waiting, r.size = append(r.waiting, text), r.size+len(text)
	return nil
}

func (r *Recorder) ownLog() (log *Log, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.own == nil {
		r.own, err = Open(r.Dir, r.Node, r.Keep)
	}
	return r.own, err
}

// Run proposes what waits until ctx is done, and then the rest.
func (r *Recorder) Run(ctx context.Context) error {
	tick := time.NewTicker(batchPause)
	defer tick.Stop()
	for ctx.Err() == nil {
		select {
		case <-tick.C:
			_ = r.send(ctx) // what is left waits for the next time
		case <-ctx.Done():
		}
	}
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	err := r.Flush(ending)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.own != nil {
		err = errors.Join(err, r.own.Close())
	}
	return err
}

// Flush returns when all that was appended before is in the log of the store.
func (r *Recorder) Flush(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, batchTime)
	defer cancel()
	for left := maxWaiting / batchSize; left >= 0; left-- {
		if err := r.send(ctx); err != nil {
			return err
		}
		r.mu.Lock()
		empty := len(r.waiting) == 0
		r.mu.Unlock()
		if empty {
			return nil
		}
	}
	return nil // the rest came meanwhile
}

// send proposes one entry of what waits.
func (r *Recorder) send(ctx context.Context) error {
	r.sending.Lock()
	defer r.sending.Unlock()
	batch, size, dropped := r.batch()
	if len(batch) == 0 {
		return nil
	}
	records := batch
	if dropped > 0 {
		text, err := r.encode(Record{
			Time: time.Now().UTC().Format(time.RFC3339Nano), Action: "RecordsDropped", Outcome: "ok",
			Parameters: map[string]string{"count": strconv.FormatUint(dropped, 10)},
		})
		if err != nil {
			return err
		}
		records = append(records[:len(records):len(records)], text)
	}
	ctx, cancel := context.WithTimeout(ctx, batchTime)
	defer cancel()
	if err := r.Propose(ctx, records); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting, r.size, r.dropped = r.waiting[len(batch):], r.size-size, r.dropped-dropped
	return nil
}

// batch returns what the next entry holds, its size, and how many records were dropped.
func (r *Recorder) batch() (batch [][]byte, size int, dropped uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	count := 0
	for count < len(r.waiting) && size < batchSize {
		size += len(r.waiting[count])
		count++
	}
	return r.waiting[:count:count], size, r.dropped
}

// Dropped is how many records had no room since the start.
func (r *Recorder) Dropped() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lost
}

// Err is why records cannot be written, nil if the last attempt succeeded.
func (r *Recorder) Err() error {
	r.mu.Lock()
	own := r.own
	r.mu.Unlock()
	if own != nil && !r.Shared() {
		return own.Err()
	}
	return r.Store.Err()
}

// Head is the sequence and the hash of the newest record.
func (r *Recorder) Head() (uint64, Hash, error) {
	if r.Shared() {
		place := r.Store.Place()
		return place.Sequence, place.Hash, nil
	}
	own, err := r.ownLog()
	if err != nil {
		return 0, Hash{}, err
	}
	sequence, hash := own.Head()
	return sequence, hash, nil
}

// Read returns up to limit entries behind a sequence, oldest first.
func (r *Recorder) Read(after uint64, limit int) ([]Entry, error) {
	if r.Shared() {
		return r.Store.Read(after, limit)
	}
	return Read(r.Dir, after, limit)
}
