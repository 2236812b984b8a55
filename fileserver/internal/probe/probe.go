// Package probe tests a file system that can hang. A system call on a hung mount cannot be canceled, and occupies a thread.
package probe

import (
	"errors"
	"sync"
	"time"
)

// lifetime is how long callers rely on a result. Only the requests in that time can get stuck on a mount that hangs.
const lifetime = time.Second

// ErrHung is the result of a test that has exceeded its timeout.
var ErrHung = errors.New("does not respond")

// Probe runs a test, of which at most one is running.
type Probe struct {
	Test    func() error
	Timeout time.Duration

	mu     sync.Mutex
	latest *run
}

type run struct {
	began time.Time
	done  chan struct{}
	err   error
}

func (r *run) isDone() bool {
	select {
	case <-r.done:
		return true
	default:
		return false
	}
}

// Start begins the test unless it is running or recent, so that the timeouts of several probes can overlap.
func (p *Probe) Start() { p.start() }

func (p *Probe) start() *run {
	p.mu.Lock()
	defer p.mu.Unlock()
	if r := p.latest; r != nil && (!r.isDone() || time.Since(r.began) <= lifetime) {
		return r
	}
	r := &run{began: time.Now(), done: make(chan struct{})}
	p.latest = r
	go func() {
		defer close(r.done)
		r.err = p.Test()
	}()
	return r
}

// Check returns the result of a recent test, or [ErrHung].
func (p *Probe) Check() error {
	r := p.start()
	if r.isDone() {
		return r.err
	}
	select {
	case <-r.done:
		return r.err
	case <-time.After(p.Timeout - time.Since(r.began)):
		return ErrHung
	}
}
