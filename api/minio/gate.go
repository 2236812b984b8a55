package minio

import (
	"context"
	"sync"

	"github.com/doorward/doorward/iam"
)

// Gate is the admission control for encrypted bodies. One body is decrypted or encrypted at a time
// and the queue is bounded, so a flood of requests cannot exhaust the node's CPU and memory.
// The zero value is ready to use.
type Gate struct {
	turn    sync.Mutex
	mu      sync.Mutex
	waiting map[iam.AccessKeyID]int
	all     int
}

// The maximum number of requests in progress with encrypted bodies: in total, and per access key,
// so that one caller cannot fill the queue.
const (
	maxQueued       = 64
	maxQueuedPerKey = 32
)

// Enter reserves a place in the queue, and leave releases it.
func (g *Gate) Enter(key iam.AccessKeyID) (leave func(), err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.all >= maxQueued || g.waiting[key] >= maxQueuedPerKey {
		return nil, ErrBusy
	}
	if g.waiting == nil {
		g.waiting = map[iam.AccessKeyID]int{}
	}
	g.waiting[key]++
	g.all++
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.all--
		if g.waiting[key]--; g.waiting[key] == 0 {
			delete(g.waiting, key)
		}
	}, nil
}

// Do runs work exclusively, unless ctx is done before its turn.
func (g *Gate) Do(ctx context.Context, work func() ([]byte, error)) ([]byte, error) {
	g.turn.Lock()
	defer g.turn.Unlock()
	if ctx.Err() != nil {
		return nil, ErrBusy
	}
	return work()
}
