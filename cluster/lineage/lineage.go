// Package lineage tracks which history of its cluster a node has, and detects when another cluster has superseded it.
package lineage

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/platform"
	"github.com/doorward/doorward/raft"
)

// History identifies the history that this node has, and records evidence of divergence. A Raft index and term
// are ambiguous once a disk has been rolled back, or the cluster has been restored or recovered elsewhere.
type History struct {
	path string // file that persists has; a peer may connect before the state is loaded
	now  func() time.Time
	log  *slog.Logger
	has  atomic.Pointer[Place]
	file sync.Mutex // serializes updates of has and the file

	progress durable.Progress

	mu           sync.Mutex
	ahead        map[string]Ahead         // by sidecar or node
	nodes        map[string]divergentNode // by node
	logPositions positions
	led          mesh.Spans // newer than the periods in has
	lastLed      iam.Time   // when this process last saw a leader
}

// Place is this node's history and its position in that history.
type Place struct {
	mesh.History
	Index iam.Index `json:"index,omitempty"`
	Sum   string    `json:"sum,omitempty"` // checksum of the state at Index

	Nodes map[string]raft.Position `json:"nodes,omitempty"` // last known log positions, by node ID
	Ahead map[string]Ahead         `json:"ahead,omitempty"` // by sidecar or node

	Successor *peer.Successor `json:"successor,omitempty"` // the cluster that superseded this one
	Kept      bool            `json:"kept,omitempty"`      // this cluster was kept or recovered, and the node has no new certificate yet
	Dropped   []string        `json:"dropped,omitempty"`   // addresses of the members that this node dropped when it began the generation
	Replaced  []string        `json:"replaced,omitempty"`  // see [Origin]
	Finished  iam.Time        `json:"finished,omitempty"`  // the value of Began when an operator last finished a recovery

	HadVoters bool `json:"had_voters,omitempty"` // the cluster, or one that it continues, has had more than one voter
}

// Ahead describes a sidecar or node that had seen changes of this epoch that the cluster lacks.
type Ahead struct {
	Has   iam.Index `json:"has"`
	Store iam.Index `json:"store"`
	At    time.Time `json:"at"`
}

// divergentNode describes a node with a divergent history.
type divergentNode struct {
	reason, address string
	history         mesh.History
	at              time.Time
}

// File is the name of the lineage file in a node's data directory.
const File = "history.json"

const (
	lostChangesRetention   = 7 * 24 * time.Hour // how long the status reports lost changes
	divergentNodeRetention = time.Minute        // how long it reports a divergent node after the last contact
	maxTracked             = 1024               // maximum number of sidecars or nodes tracked
)

// Open loads the lineage file from a data directory. If the file is missing or undecodable, the history is
// unknown until the node has loaded its state.
func Open(dir string, now func() time.Time, log *slog.Logger) (*History, error) {
	h := &History{path: filepath.Join(dir, File), now: now, log: log}
	var has Place
	text, err := os.ReadFile(h.path)
	if platform.IsFileFailure(err) {
		return nil, err
	}
	if json.Unmarshal(text, &has) != nil {
		has = Place{}
	}
	h.has.Store(&has)
	h.logPositions.merge(has.Nodes)
	h.ahead, h.led = has.Ahead, has.Led
	return h, nil
}

// Get returns the history that the node has.
func (h *History) Get() mesh.History {
	has := h.has.Load()
	history := has.History
	h.mu.Lock()
	defer h.mu.Unlock()
	history.Led = h.led
	if has.Successor != nil {
		history.Led = nil
	}
	return history
}

// Place returns the full lineage record. The caller must not modify it.
func (h *History) Place() *Place { return h.has.Load() }

// Follow switches to the history of the applied state if its epoch differs.
func (h *History) Follow(s iam.Store) {
	epoch := h.has.Load().Epoch
	if s.Epoch == epoch {
		return
	}
	if epoch != 0 {
		h.logPositions.reset() // the positions refer to another log
	}
	if err := h.Save(s, Origin{}); err != nil {
		h.log.Warn("cannot save the history of the store", "error", err)
	}
}

// Save starts a new lineage record for a state and persists it.
func (h *History) Save(s iam.Store, from Origin) error {
	h.mu.Lock()
	h.led, h.lastLed = nil, 0
	h.mu.Unlock()
	return h.write(func(has *Place) {
		*has = Place{History: mesh.History{Epoch: s.Epoch, Began: s.Began, Fork: from.Fork, Forked: from.Forked}, Replaced: from.Replaced, Dropped: from.Dropped,
			HadVoters: has.HadVoters || len(from.Dropped) > 1}
	})
}

// write applies change to a copy of the lineage record, publishes the copy and persists it.
func (h *History) write(change func(*Place)) error {
	h.file.Lock()
	defer h.file.Unlock()
	has := *h.has.Load()
	change(&has)
	h.mu.Lock()
	has.Ahead, has.Led = maps.Clone(h.ahead), h.led
	h.mu.Unlock()
	h.has.Store(&has)
	text, err := json.Marshal(has)
	if err != nil {
		return err
	}
	return h.progress.Write(h.path, append(text, '\n'))
}

// IsProgressing reports whether a sync of the file has returned since the last call.
func (h *History) IsProgressing() bool { return h.progress.HasAdvanced() }

// RecordDivergence records a node with a divergent history.
func (h *History) RecordDivergence(id, address string, theirs mesh.History, reason string) {
	node := divergentNode{reason, address, theirs, h.now()}
	h.recordSuccessor(node.successor())
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.nodes == nil {
		h.nodes = make(map[string]divergentNode)
	}
	was, known := h.nodes[id]
	if !known && len(h.nodes) == maxTracked {
		return
	}
	if !known || h.now().Sub(was.at) > divergentNodeRetention {
		h.log.Error("a node has another history of this store", "node", id, "reason", reason)
	}
	h.nodes[id] = node
}

// Reconciled removes a node that has abandoned its divergent history.
func (h *History) Reconciled(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.nodes, id)
}

// Others returns a description of each recently seen node with a divergent history.
func (h *History) Others() (reasons []string) {
	for _, node := range h.recentNodes() {
		reasons = append(reasons, node.reason)
	}
	return reasons
}

// RecordVoters records that the cluster has had more than one voter.
func (h *History) RecordVoters() {
	if !h.Place().HadVoters {
		h.change(func(has *Place) { has.HadVoters = true })
	}
}

// RecordLostChanges records a sidecar or node that has seen changes that this cluster lacks.
func (h *History) RecordLostChanges(member string, has, index iam.Index) {
	h.log.Error("changes are lost: a member had seen more than the store has", "member", member, "seen_up_to", uint64(has), "store_at", uint64(index))
	h.mu.Lock()
	if h.ahead == nil {
		h.ahead = make(map[string]Ahead)
	}
	if was, known := h.ahead[member]; (known || len(h.ahead) < maxTracked) && was.Has <= has {
		h.ahead[member] = Ahead{Has: has, Store: index, At: h.now()}
	}
	h.mu.Unlock()
	if err := h.write(func(*Place) {}); err != nil {
		h.log.Warn("cannot save the history of the store", "error", err)
	}
}

// Lost returns the recent report of lost changes with the highest index, or the zero value if there is none.
func (h *History) Lost() (most Ahead) {
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.ahead, func(_ string, a Ahead) bool { return h.now().Sub(a.At) > lostChangesRetention })
	for _, a := range h.ahead {
		if a.Has > most.Has {
			most = a
		}
	}
	return most
}

// LostChangesTopic is the topic of the warning about lost changes. The topic of any other is the epoch of a conflicting store.
const LostChangesTopic = "lost changes"

// Warnings returns warnings about other stores and lost changes, by topic. A store's nodes share one warning. The successor has
// none, because [History.Former] describes it.
func (h *History) Warnings() map[string]string {
	all, successor := map[string]string{}, h.Place().Successor
	for _, node := range h.recentNodes() {
		if successor == nil || successor.Began != node.history.Began {
			all[strconv.FormatUint(node.history.Epoch, 10)] = node.reason
		}
	}
	if lost := h.Lost(); lost.Has > 0 {
		all[LostChangesTopic] = fmt.Sprintf("changes are lost: on %s the store was at index %d, and an S3 host or node had seen other changes up to %d; node disks were rolled back to an older state, or a node has restarted because the state in its memory was damaged",
			lost.At.UTC().Format(time.DateTime+" UTC"), lost.Store, lost.Has)
	}
	return all
}

// Changes returns a lower bound on the number of lost changes.
func (a Ahead) Changes() float64 {
	switch {
	case a.Has == 0:
		return 0
	case a.Has <= a.Store: // the cluster has different changes at these indexes
		return 1
	}
	return float64(a.Has - a.Store)
}
