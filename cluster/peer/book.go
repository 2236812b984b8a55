package peer

import (
	"sync"

	"github.com/doorward/doorward/cluster/gossip"
	"github.com/doorward/doorward/raft"
)

// Book caches member addresses that are newer than those in the Raft configuration. If a whole cluster moves, no
// leader is reachable to update the configuration. Once a member's configured address changes, it takes
// precedence over the cached address.
type Book struct {
	mu    sync.Mutex
	known map[string]entry // by node ID
}

// entry holds a member's reported address and its configured address at the time of the report. The report may
// be wrong, so after a failure the other address is tried.
type entry struct {
	address, configured string
	unreachable         bool
}

// Learn records a member's reported address and its configured address.
func (b *Book) Learn(id, address, configured string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.known == nil {
		b.known = make(map[string]entry)
	}
	if e, ok := b.known[id]; !ok || e.address != address || e.configured != configured {
		b.known[id] = entry{address: address, configured: configured}
	}
}

// Lookup returns the best known address of a member, given its configured address.
func (b *Book) Lookup(id, configured string) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	e, ok := b.known[id]
	switch {
	case ok && e.configured == configured && !e.unreachable:
		return e.address
	case ok && e.configured != configured && e.address != configured:
		delete(b.known, id)
	}
	return configured
}

// Hear records the gossiped addresses of live members that differ from their configured addresses.
func (b *Book) Hear(said []gossip.Member, members []raft.Member) {
	where := make(map[string]string)
	for _, s := range said {
		if s.State == gossip.Alive && s.Address != "" {
			where[s.ID] = s.Address
		}
	}
	for _, m := range members {
		if address, ok := where[m.ID]; ok && address != m.Address {
			b.Learn(m.ID, address, m.Address)
		}
	}
}

// Missed records that a member was unreachable at an address.
func (b *Book) Missed(id, address string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if e, ok := b.known[id]; ok {
		e.unreachable = e.address == address
		b.known[id] = e
	}
}
