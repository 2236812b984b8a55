package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/cluster/feed"
	"github.com/doorward/doorward/cluster/lineage"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/clockguard"
	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/raft"
)

// store is what this node has of the replicated store: its log and state, the keys to its
// secrets, and the way to the other nodes.
type store struct {
	cfg     Config
	log     *slog.Logger
	machine *fsm.Machine
	replica *replica
	feed    *feed.Feed
	raft    *raft.Node
	keys    atomic.Pointer[keys] // nil until the node belongs to a cluster
	past    *lineage.History
	backups *backups

	mesh     *mesh.Mesh // nil for a node that is alone, as are the pools
	pool     *peer.Pool
	copies   *peer.Pool // for large copies, which must not delay or close the connections of pool
	book     peer.Book
	admitted func(pki.Identity) error // refuses members that were taken out
	site     func() string            // that sidecars are told
	was      string                   // the id that it had in a former store, if it is to join the later one

	isForwardingFailing atomic.Pointer[func() bool] // nil until the API runs
	checkClock          func() error                // see [selfCheck.rejectWrongClock]
	clockGuard          *clockguard.Guard

	refusal     atomic.Pointer[[]health.Finding] // why writes fail, through any node; see selfCheck
	unrecorded  atomic.Pointer[string]           // why the audit log cannot be written; see auditLoop
	auditBehind atomic.Pointer[time.Time]        // since when the audit log lacks records of the state; nil if it does not
	diverged    atomic.Bool                      // its state is not that of the others
	joining     atomic.Pointer[string]           // why it has not been let into a store yet
	removed     chan struct{}                    // closed when the node is no member any longer
	removing    sync.Once
	removeErr   error // of removing
	removal     error // why the node stops; set before removed is closed
}

func storeOf(cfg Config) (s *store, err error) {
	s = &store{cfg: cfg, log: cfg.Logger, machine: fsm.New(), removed: make(chan struct{})}
	if s.past, err = lineage.Open(cfg.Dir, cfg.Now, cfg.Logger); err != nil {
		return nil, err
	}
	s.backups, err = newBackups(cfg)
	return s, err
}

// Address returns where other nodes reach this one; empty if they cannot.
func (n *store) Address() string {
	if n.mesh == nil {
		return ""
	}
	return n.mesh.Address()
}

// Running is closed once the node takes part in its cluster.
func (n *store) Running() <-chan struct{} { return n.raft.Running() }

// ID returns the id of the node, which belongs to its data directory.
func (n *store) ID() string { return n.raft.ID() }

// View returns the newest local view, without waiting for anything.
func (n *store) View() *state.View { return n.machine.View() }

// Consistent returns a view that holds every command whose outcome anyone was told
// before the call (linearizable), and that is not below the floor. The error is
// [ErrUnavailable], [ErrTooOld], [ErrDiverged], [ErrStopped] or ctx's.
func (n *store) Consistent(ctx context.Context) (*state.View, error) {
	v, err := n.catchUp(ctx)
	if err != nil || v.Level() >= n.cfg.floor() || v.Store().ClusterID == "" {
		return v, err
	}
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
	defer cancel()
	if err := n.awaitFloor(ctx); err != nil {
		return nil, err
	}
	return n.View(), nil
}

// catchUp is Consistent for a store of any level.
func (n *store) catchUp(ctx context.Context) (*state.View, error) {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
	defer cancel()
	if n.diverged.Load() {
		return nil, ErrDiverged
	}
	index, err := n.readIndex(ctx)
	if err != nil {
		return nil, err
	}
	return n.WaitFor(ctx, index)
}

// WaitFor returns a local view at or past index. The error is [ErrUnavailable],
// [ErrStopped] or ctx's.
func (n *store) WaitFor(ctx context.Context, index iam.Index) (*state.View, error) {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
	defer cancel()
	if err := n.waitApplied(ctx, index); err != nil {
		return nil, n.explained(clusterError(err))
	}
	return n.View(), nil
}

// clusterError says what an error of the log means to the callers of a node.
func clusterError(err error) error {
	for _, pair := range [][2]error{
		{raft.ErrUnknownOutcome, ErrUnknownOutcome},
		{peer.ErrNoAnswer, ErrUnknownOutcome},
		{raft.ErrOverloaded, ErrOverloaded},
		{raft.ErrDiskFull, ErrDiskFull},
		{raft.ErrTooLarge, ErrTooLarge},
		{raft.ErrStopped, ErrStopped},
		{raft.ErrDiskStalled, ErrUnavailable},
		{raft.ErrNotLeader, ErrUnavailable},
		{peer.ErrUnreachable, ErrUnavailable},
		{raft.ErrCancelled, ErrUnavailable},
		{context.DeadlineExceeded, ErrUnavailable},
	} {
		if errors.Is(err, pair[0]) {
			return fmt.Errorf("%w: %w", pair[1], err)
		}
	}
	return err
}

// explained adds to an error why the store cannot be reached, if that is known.
func (n *store) explained(err error) error {
	reason := n.Unwritable()
	if reason == "" {
		reason = n.raft.DiskFull() // what is committed never takes effect here
	}
	if reason != "" && errors.Is(err, ErrUnavailable) {
		return fmt.Errorf("%w: %s", ErrUnavailable, reason)
	}
	return err
}

// SetJoining notes why a node that is to join a store has not done so yet.
func (n *store) SetJoining(reason string) { n.joining.Store(&reason) }

// Joining says whom a node waits for that is to join a store; empty: it is not to, or it has.
func (n *store) Joining() string {
	if reason := n.joining.Load(); reason != nil && len(n.raft.Status().Members) == 0 {
		return *reason
	}
	return ""
}

// CheckWrites returns why writes fail now, through this node or any. It returns at most one finding.
func (n *store) CheckWrites() []health.Finding {
	if reason := n.Former(); reason != "" {
		return health.StoreReplaced.When(reason)
	}
	if found := n.checkLog(); len(found) > 0 {
		return found
	}
	if found := n.refusal.Load(); found != nil {
		return slices.Clone(*found)
	}
	return nil
}

// Unwritable returns the cause of [store.CheckWrites], or "".
func (n *store) Unwritable() string {
	if found := n.CheckWrites(); len(found) > 0 {
		return found[0].Cause
	}
	return ""
}
