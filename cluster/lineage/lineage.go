// Package lineage knows which history of its store a node has, and whether another store has taken the place of that one.
package lineage

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/raft"
)

// History is which history of its store this node has, and what it has heard against it. An
// index and a term do not say whose they are once a disk was put back, or a store was restored
// or recovered elsewhere.
type History struct {
	path string // of the file with that which the node has: its state may come after its first peer
	now  func() time.Time
	log  *slog.Logger
	has  atomic.Pointer[Place]
	file sync.Mutex // one change of has and the file at a time

	mu    sync.Mutex
	ahead map[string]Ahead   // by sidecar or node
	nodes map[string]another // by node
	were  positions
}

// Place is how far this node has come in which history.
type Place struct {
	mesh.History
	Index iam.Index `json:"index,omitempty"`
	Sum   string    `json:"sum,omitempty"` // of the state at Index

	Nodes map[string]raft.Position `json:"nodes,omitempty"` // how far each was, by id
	Ahead map[string]Ahead         `json:"ahead,omitempty"` // by sidecar or node

	Successor *peer.Successor `json:"successor,omitempty"` // the store that has taken the place of this one
	Kept      bool            `json:"kept,omitempty"`      // this one has taken its place again, and the node has no new certificate yet
	Dropped   []string        `json:"dropped,omitempty"`   // addresses of the members without which this node has taken over
}

// Ahead is a sidecar or node that had seen more of this epoch than the store has.
type Ahead struct {
	Has   iam.Index `json:"has"`
	Store iam.Index `json:"store"`
	At    time.Time `json:"at"`
}

// another is a node with another history.
type another struct {
	reason, address string
	began           iam.Time
	at              time.Time
}

// File is in the data directory of a node.
const File = "history.json"

const (
	aheadFor   = 7 * 24 * time.Hour // for how long a status tells of lost changes
	anotherFor = time.Minute        // and of a node that is not heard of any more
	maxHeard   = 1024               // sidecars or nodes that are remembered
)

// Open reads what a data directory says. Without a file that can be read the node knows
// its history when it has its state.
func Open(dir string, now func() time.Time, log *slog.Logger) *History {
	h := &History{path: filepath.Join(dir, File), now: now, log: log}
	var has Place
	if text, err := os.ReadFile(h.path); err == nil && json.Unmarshal(text, &has) != nil {
		has = Place{}
	}
	h.has.Store(&has)
	h.were.learn(has.Nodes)
	h.ahead = has.Ahead
	return h
}

// Get returns the history that the node has.
func (h *History) Get() mesh.History { return h.has.Load().History }

// Place returns all that the node knows of it. Nothing in it may be changed.
func (h *History) Place() *Place { return h.has.Load() }

// Follow notes the history of the state that is in effect.
func (h *History) Follow(s iam.Store) {
	if s.Epoch == h.Get().Epoch {
		return
	}
	if h.Get().Epoch != 0 {
		h.were.forget() // they were that far in another log
	}
	if err := h.Save(s, mesh.Fork{}); err != nil {
		h.log.Warn("the history of the store is not saved", "error", err)
	}
}

// Save begins the history of a state.
func (h *History) Save(s iam.Store, fork mesh.Fork) error {
	return h.write(func(has *Place) { *has = Place{History: mesh.History{Epoch: s.Epoch, Began: s.Began, Fork: fork}} })
}

// write changes what the node has, and its file.
func (h *History) write(change func(*Place)) error {
	h.file.Lock()
	defer h.file.Unlock()
	has := *h.has.Load()
	change(&has)
	h.mu.Lock()
	has.Ahead = maps.Clone(h.ahead)
	h.mu.Unlock()
	h.has.Store(&has)
	text, err := json.Marshal(has)
	if err != nil {
		return err
	}
	return durable.Write(h.path, append(text, '\n'))
}

// Contradicted notes a node with another history.
func (h *History) Contradicted(id, address string, theirs mesh.History, reason string) {
	h.succeeded(peer.Successor{Began: theirs.Began, Reason: reason, Fork: theirs.Fork, Address: address})
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.nodes == nil {
		h.nodes = make(map[string]another)
	}
	was, known := h.nodes[id]
	if !known && len(h.nodes) == maxHeard {
		return
	}
	if !known || h.now().Sub(was.at) > anotherFor {
		h.log.Error("a node has another history of this store", "node", id, "reason", reason)
	}
	h.nodes[id] = another{reason, address, theirs.Began, h.now()}
}

// Reconciled forgets a node that has given its history up.
func (h *History) Reconciled(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.nodes, id)
}

// Others returns what was heard lately of nodes with another history.
func (h *History) Others() (reasons []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.nodes, func(_ string, a another) bool { return h.now().Sub(a.at) > anotherFor })
	for _, id := range slices.Sorted(maps.Keys(h.nodes)) {
		reasons = append(reasons, h.nodes[id].reason)
	}
	return reasons
}

// Outrun notes a sidecar or node that has seen changes which this store does not have.
func (h *History) Outrun(member string, has, index iam.Index) {
	h.log.Error("changes are lost: a member had seen more than the store has", "member", member, "seen_up_to", uint64(has), "store_at", uint64(index))
	h.mu.Lock()
	if h.ahead == nil {
		h.ahead = make(map[string]Ahead)
	}
	if was, known := h.ahead[member]; (known || len(h.ahead) < maxHeard) && was.Has <= has {
		h.ahead[member] = Ahead{Has: has, Store: index, At: h.now()}
	}
	h.mu.Unlock()
	if err := h.write(func(*Place) {}); err != nil {
		h.log.Warn("the history of the store is not saved", "error", err)
	}
}

// Lost returns the most that a sidecar had seen beyond the store, zero if none had lately.
func (h *History) Lost() (most Ahead) {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.ahead, func(_ string, a Ahead) bool { return h.now().Sub(a.At) > aheadFor })
	for _, a := range h.ahead {
		if a.Has > most.Has {
			most = a
		}
	}
	return most
}

// Contradictions says what this node has heard against the history of its store.
func (h *History) Contradictions() []string {
	all := h.Others()
	if lost := h.Lost(); lost.Has > 0 {
		all = append(all, fmt.Sprintf("changes are lost: on %s the store was at index %d, and a sidecar or node had seen other changes up to %d; disks of nodes were put back to an older state. "+
			"Make the changes since then again; an audit log that is forwarded has them", lost.At.UTC().Format(time.DateTime+" UTC"), lost.Store, lost.Has))
	}
	return all
}

// Changes is how many were lost, at least.
func (a Ahead) Changes() float64 {
	switch {
	case a.Has == 0:
		return 0
	case a.Has <= a.Store: // the store has others at these indexes
		return 1
	}
	return float64(a.Has - a.Store)
}
