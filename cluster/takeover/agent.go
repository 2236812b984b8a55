// Package takeover lets the surviving nodes of a cluster continue after losing quorum, and rejoins the other nodes when they return.
//
// A running node can be ordered to continue as the only member of its cluster, or to join the cluster that
// superseded its own. Neither is possible while the Raft log is open, so the node persists the order and stops,
// and [ExecuteOrder] executes it at the next start. After a crash at any point, the next start completes the order.
package takeover

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/cluster/lineage"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/raft"
)

// Node is what an [Agent] needs of its node.
type Node interface {
	// Members queries the health of all members.
	Members(context.Context) []Member
	// Newest returns the time of the newest entry in the log.
	Newest() (iam.Time, error)
	// Records returns a batch of audit records after a sequence number.
	Records(after uint64) ([]iam.AuditRecord, error)
	// Consistent returns once all committed entries have been applied.
	Consistent(context.Context) (*state.View, error)
	// CheckKey reports an error if the node could not load its encryption key when it reopens.
	CheckKey() error
	// PrepareJoin is called before the node discards its log, and Join afterwards. SetJoining records why it has not joined yet.
	PrepareJoin() error
	Join(ctx context.Context, addresses []string) error
	SetJoining(reason string)
	// Certify issues the node a certificate that no cluster has revoked.
	Certify() error
	// SkipIndexes raises the index of the store to at least to.
	SkipIndexes(ctx context.Context, to iam.Index) error
	// SendOff closes the connections of the node's sidecars.
	SendOff()
	// SendCutoff sends the node's sidecars the time from which they close buckets without a record.
	SendCutoff()
}

// Member is a node of the cluster.
type Member struct {
	raft.Member
	Site       string
	NeverVotes bool

	Answers  bool   // the node responded; if false, the fields below are unknown
	Leader   string // the leader that the node follows
	Former   bool   // the node knows that its cluster is superseded
	Rival    string // the address of a node of a rival cluster that the node has seen
	Position raft.Position
}

// Config describes the node that an [Agent] runs on.
type Config struct {
	Node    Node
	Log     *raft.Node
	Pool    *peer.Pool // nil for a standalone node
	Past    *lineage.History
	Dir     string
	Address string
	Peers   []string // addresses of other nodes, as configured by the operator
	Timeout time.Duration
	Now     func() time.Time
	Logger  *slog.Logger
}

// Agent sends and executes orders. Its methods are safe for concurrent use.
type Agent struct {
	Config
	Begun *Order // the order executed when the node was opened, or nil

	rejoining     atomic.Pointer[Order]
	pendingOrders chan peer.Order // capacity 1
	reopen        chan struct{}
}

var errNoMember = errors.New("this node is not a member of a store")

// New returns an agent. Begun is the order that [ExecuteOrder] returned.
func New(cfg Config, begun *Order) *Agent {
	n := &Agent{Config: cfg, Begun: begun, pendingOrders: make(chan peer.Order, 1), reopen: make(chan struct{})}
	if begun != nil && begun.Recover {
		n.Past.Drop(begun.Dropped)
	} else {
		n.rejoining.Store(begun)
	}
	return n
}

// Reopen returns a channel that is closed once an order is durable. The node must then be stopped and reopened.
func (n *Agent) Reopen() <-chan struct{} { return n.reopen }

// Rejoins reports whether the node is in the process of joining the cluster that superseded its own.
func (n *Agent) Rejoins() bool { return n.rejoining.Load() != nil }
