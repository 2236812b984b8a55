package lineage

import (
	"maps"
	"sync"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

// positions holds the furthest known log position of each node, by ID.
type positions struct {
	mu  sync.Mutex
	all map[string]raft.Position
}

func (p *positions) merge(of map[string]raft.Position) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.all == nil {
		p.all = make(map[string]raft.Position)
	}
	for id, at := range of {
		if _, known := p.all[id]; known || len(p.all) < maxTracked {
			p.all[id] = p.all[id].Furthest(at)
		}
	}
}

// of returns the positions of members.
func (p *positions) of(members []raft.Member) map[string]raft.Position {
	p.mu.Lock()
	defer p.mu.Unlock()
	some := make(map[string]raft.Position)
	for _, m := range members {
		if at, known := p.all[m.ID]; known {
			some[m.ID] = at
		}
	}
	return some
}

func (p *positions) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.all)
}

// MergePositions merges log positions, by node ID, retaining the furthest for each node.
func (h *History) MergePositions(of map[string]raft.Position) { h.logPositions.merge(of) }

// Positions returns the known log positions of members, by node ID.
func (h *History) Positions(members []raft.Member) map[string]raft.Position {
	return h.logPositions.of(members)
}

// SaveProgress persists the positions of this node and the other members. Sum is the checksum of the state at index.
func (h *History) SaveProgress(index iam.Index, sum string, members []raft.Member) {
	has, nodes := h.has.Load(), h.logPositions.of(members)
	if has.Epoch == 0 || has.Index == index && maps.Equal(has.Nodes, nodes) {
		return
	}
	h.change(func(now *Place) {
		if now.Epoch == has.Epoch {
			now.Index, now.Sum, now.Nodes = index, sum, nodes
		}
	})
}

// ForgetSum removes the checksum from the saved progress, because it is that of a damaged state. The positions stay.
func (h *History) ForgetSum() {
	h.change(func(now *Place) { now.Sum = "" })
}
