package raft

import (
	"sync"
	"time"
)

// recentAppends sums up the appends that have completed in the last minute.
type recentAppends struct {
	mu      sync.Mutex
	seconds [60]appendSum // a ring
	newest  int
}

type appendSum struct {
	since time.Time
	took  time.Duration
	count int
}

func (r *recentAppends) add(took time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.seconds[r.newest].since) >= time.Second {
		r.newest = (r.newest + 1) % len(r.seconds)
		r.seconds[r.newest] = appendSum{since: time.Now()}
	}
	r.seconds[r.newest].took += took
	r.seconds[r.newest].count++
}

func (r *recentAppends) average() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all appendSum
	oldest := time.Now().Add(-time.Minute)
	for _, s := range r.seconds {
		if s.since.After(oldest) {
			all.took += s.took
			all.count += s.count
		}
	}
	return all.took / time.Duration(max(all.count, 1))
}

// AverageAppend returns the average duration of the last minute's appends to the log, or zero if there were none.
func (n *Node) AverageAppend() time.Duration { return n.disk.appends.average() }
