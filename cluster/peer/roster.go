package peer

import (
	"slices"
	"sync"
	"time"

	"github.com/doorward/doorward/raft"
)

// Roster detects the removal of members. The zero value is ready to use.
type Roster struct {
	mu      sync.Mutex
	members []raft.Member
	shrunk  time.Time
}

// Update records the current members, and returns when a removal was last detected.
func (r *Roster) Update(members []raft.Member, now time.Time) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, was := range r.members {
		if !slices.ContainsFunc(members, func(m raft.Member) bool { return m.ID == was.ID }) {
			r.shrunk = now
		}
	}
	r.members = members
	return r.shrunk
}

// Unreached returns the value of [Health.Unreached] for a node's members.
func Unreached(members []raft.Member) map[string]time.Duration {
	all := make(map[string]time.Duration)
	for _, m := range members {
		if m.Silent > 0 {
			all[m.ID] = m.Silent
		}
	}
	return all
}
