package peer

// Copies between nodes can be large, and a link can be slow. So a copy is limited by silence instead of by the timeout of a call.

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/doorward/doorward/raft"
)

const (
	// PartTime is the timeout for one part of a copy.
	PartTime = 5 * time.Minute
	// maxSilence is how long a copy waits while its connection carries no data.
	maxSilence = 10 * time.Second
)

var errSilent = errors.New("the connection has carried no data for " + maxSilence.String())

// NewCopyPool returns a pool whose calls end after ten seconds of silence, or after [PartTime]. Idle connections stay open.
func NewCopyPool(dial func(ctx context.Context, id, address string) (net.Conn, error)) *Pool {
	p := NewPool(dial)
	p.isForCopies = true
	return p
}

// Copier runs a copy with each member in the background, one at a time, so that the copy continues when its callers give up.
type Copier[T any] struct {
	copyWith func(context.Context, raft.Member) (T, error)
	ctx      context.Context // ends with Close
	cancel   context.CancelFunc
	running  sync.WaitGroup

	mu   sync.Mutex
	next map[raft.Member]*copyRun[T] // the queued copy of each member with a running one; nil if none
}

type copyRun[T any] struct {
	done  chan struct{} // closed when value and err are set
	value T
	err   error
}

// NewCopier returns a copier, which the caller must close.
func NewCopier[T any](copyWith func(context.Context, raft.Member) (T, error)) *Copier[T] {
	ctx, cancel := context.WithCancel(context.Background())
	return &Copier[T]{copyWith: copyWith, ctx: ctx, cancel: cancel, next: map[raft.Member]*copyRun[T]{}}
}

// Start requests a copy, and does not wait for it.
func (c *Copier[T]) Start(m raft.Member) { c.enqueue(m) }

// Await returns the result of a copy that starts after the call. Callers that wait at the same time share that copy.
func (c *Copier[T]) Await(ctx context.Context, m raft.Member) (none T, err error) {
	run := c.enqueue(m)
	select {
	case <-run.done:
		return run.value, run.err
	case <-c.ctx.Done():
		return none, net.ErrClosed
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

func (c *Copier[T]) enqueue(m raft.Member) *copyRun[T] {
	m = raft.Member{ID: m.ID, Address: m.Address} // a promotion starts no second copy
	c.mu.Lock()
	defer c.mu.Unlock()
	run, isBusy := c.next[m]
	if run == nil {
		run = &copyRun[T]{done: make(chan struct{})}
		c.next[m] = run
	}
	if !isBusy && c.ctx.Err() == nil {
		c.running.Go(func() { c.work(m) }) // ends with Close
	}
	return run
}

func (c *Copier[T]) work(m raft.Member) {
	for run := c.dequeue(m); run != nil; run = c.dequeue(m) {
		run.value, run.err = c.copyWith(c.ctx, m)
		close(run.done)
	}
}

// dequeue returns the queued copy with a member. If there is none, it marks the member as idle.
func (c *Copier[T]) dequeue(m raft.Member) *copyRun[T] {
	c.mu.Lock()
	defer c.mu.Unlock()
	run := c.next[m]
	c.next[m] = nil
	if run == nil {
		delete(c.next, m)
	}
	return run
}

// Close ends all copies, and waits for them.
func (c *Copier[T]) Close() {
	c.mu.Lock()
	c.cancel()
	c.mu.Unlock()
	c.running.Wait()
}
