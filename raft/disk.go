package raft

import (
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// disk stands between the stores and the file system: it times every operation,
// turns the first failure into the end of the node, and knows how much room is
// left.
type disk struct {
	hook func(DiskOp) error // nil: none
	fail func(error)        // stops the node
	room *room

	latency atomic.Int64 // of writes to the log, a moving average in nanoseconds
	appends recentAppends
	failed  atomic.Bool
	running atomic.Bool // the library's goroutines exist
	ending  atomic.Bool // the node is being stopped

	mu      sync.Mutex
	pending map[*operation]struct{}
}

// operation is one that the disk has not answered yet.
type operation struct {
	op     DiskOp
	began  time.Time
	warned bool

	isProgressing func() bool // see [Node.TimeWrite]; may be nil
}

func newDisk(hook func(DiskOp) error, room *room, fail func(error)) *disk {
	return &disk{hook: hook, fail: fail, room: room, pending: make(map[*operation]struct{})}
}

// do carries an operation out. A failure is final: nothing is known about what the
// kernel kept of the bytes, so no later operation is tried.
func (d *disk) do(op DiskOp, f func() error) error {
	if d.failed.Load() {
		return ErrDiskFailed
	}
	err := d.timed(op, f)
	if err != nil && !d.failed.Swap(true) {
		d.fail(fmt.Errorf("%w: %s: %w", ErrDiskFailed, op, err))
	}
	return err
}

// timed carries an operation out that may fail without consequence.
func (d *disk) timed(op DiskOp, f func() error) error {
	o := &operation{op: op, began: time.Now()}
	d.begin(o)
	defer func() {
		d.end(o)
		if op == OpAppend {
			d.appends.add(time.Since(o.began))
		}
		if op == OpAppend || op == OpVote {
			d.measure(time.Since(o.began))
		}
	}()
	if d.hook != nil {
		if err := d.hook(op); err != nil {
			return err
		}
	}
	return f()
}

func (d *disk) begin(o *operation) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pending[o] = struct{}{}
}

func (d *disk) end(o *operation) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.pending, o)
}

// measure lets the latest operation count for an eighth. Two at the same time may
// lose one, which a moving average does not mind.
func (d *disk) measure(took time.Duration) {
	before := d.latency.Load()
	if before == 0 {
		before = int64(took)
	}
	d.latency.Store(before + (int64(took)-before)/8)
}

// slow returns the operation that has been waited for longest and for how long,
// of those that the log waits for. Snapshots are written beside it, and only the end of the
// node waits for them.
func (d *disk) slow(now time.Time) (worst *operation, waited time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for o := range d.pending {
		if (o.op == OpSnapshotWrite || o.op == OpSnapshotClose) && !d.ending.Load() {
			continue
		}
		if o.isProgressing != nil && o.isProgressing() {
			o.began = now
		}
		if age := now.Sub(o.began); age > waited {
			worst, waited = o, age
		}
	}
	return worst, waited
}

// abandon ends the library's goroutine that is asking, where the library would
// panic at an error and take the process along before it has said why. The node
// has been stopped by then. It returns only while no such goroutine exists.
func (d *disk) abandon() {
	if d.running.Load() {
		runtime.Goexit()
	}
}
