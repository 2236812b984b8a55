package durable

import (
	"sync"
	"time"
)

// maxBackgroundWait limits how long [Background.Run] waits.
const maxBackgroundWait = time.Second

// Background runs the writes of one file for callers that must continue if the disk hangs. The zero value is ready.
type Background struct {
	mu        sync.Mutex
	next      func()
	isRunning bool
}

// Run starts write, and waits for it briefly. While an earlier write is running, it returns at once, and only the newest write follows.
func (b *Background) Run(write func()) {
	b.mu.Lock()
	b.next = write
	wasRunning := b.isRunning
	b.isRunning = true
	b.mu.Unlock()
	if wasRunning {
		return
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for write := b.takeNext(); write != nil; write = b.takeNext() {
			write()
		}
	}()
	select {
	case <-done:
	case <-time.After(maxBackgroundWait):
	}
}

func (b *Background) takeNext() func() {
	b.mu.Lock()
	defer b.mu.Unlock()
	write := b.next
	b.next = nil
	b.isRunning = write != nil
	return write
}
