package call

import (
	"sync"
	"time"
)

// MinuteCounter counts events by key, and resets all counts every minute. The zero value is ready.
type MinuteCounter struct {
	mu     sync.Mutex
	since  time.Time
	counts map[string]int
}

// Add counts an event, and returns the count of its key.
func (m *MinuteCounter) Add(key string, now time.Time) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	if now.Sub(m.since).Abs() >= time.Minute {
		m.since = now
		m.counts = map[string]int{}
	}
	m.counts[key]++
	return m.counts[key]
}
