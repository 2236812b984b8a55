package cluster

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/internal/health"
)

// selfCheck knows whether this node is healthy. One that is not leaves leadership and
// sidecars to others.
type selfCheck struct {
	*store
	members      *membership
	sidecars     *feedServer
	certificates *certificates
	secrets      secrets
	verifier     verifier
	trouble      atomic.Pointer[string]   // how the state of this node differs from that of the others
	late         atomic.Pointer[lateness] // what it has not followed
	ahead        atomic.Int64             // nanoseconds by which the clock of this node is wrong
	last         atomic.Bool              // no other member is healthy, as of when this one last was not

	confirmed atomic.Pointer[time.Time] // when the state was last known to be current; nil until the node is informed
	started   time.Time
	roster    peer.Roster

	lacksDescriptors atomic.Bool // see descriptorLoop
}

// Ailment returns why the node is unhealthy, or the zero value if it is healthy.
func (n *selfCheck) Ailment() health.Finding {
	if text := n.trouble.Load(); text != nil {
		return health.NodeDiverged.New("%s", *text)
	}
	if found := n.checkLog(); len(found) > 0 {
		return found[0]
	}
	if l := n.lacking(); l != nil {
		missing := health.EncryptionKeyMissing
		if l.some {
			missing = health.PreviousKeyMissing
		}
		if !n.secrets.read.Load() {
			return missing.New(reading)
		}
		return missing.New("%v", l)
	}
	if full := n.raft.DiskFull(); full != "" {
		return health.DiskFull.New("%s", full)
	}
	if n.lacksDescriptors.Load() {
		return health.FileDescriptorsExhausted.New("this node has too many open files")
	}
	if reason := n.unrecorded.Load(); reason != nil { // its folder may have a disk of its own
		return health.AuditLogUnwritable.New("the audit log of this node cannot be written: %s", *reason)
	}
	if late := n.late.Load(); late != nil && n.raft.Applied() < late.goal {
		return health.NodeLagging.New("%s", late.text)
	}
	if n.cfg.OwnTLS && !n.certificates.certified.Load() {
		return health.NodeWithoutCertificate.New("this node has no certificate yet")
	}
	if wrong := n.describeClockSkew(); wrong != "" {
		return health.NodeClockWrong.New("%s", wrong)
	}
	if n.verifier.isFailing.Load() { // last, because it can persist, and would hide the others
		return health.StateDamaged.New("the state of this node has not matched its checksums since its start, so backups fail and its Raft log grows")
	}
	return health.Finding{}
}

// Trouble returns the cause of [selfCheck.Ailment], or "".
func (n *selfCheck) Trouble() string { return n.Ailment().Cause }

// IsReplaceable reports whether another member was healthy when this node last was not.
func (n *selfCheck) IsReplaceable() bool { return !n.last.Load() && len(n.raft.Status().Members) > 1 }

// Unready returns why no client should use this node, not even to read, or "" if it serves.
func (n *selfCheck) Unready() string {
	if a := n.Ailment(); a.Condition != nil && len(health.Assess([]health.Finding{a}, n.IsReplaceable()).Stopped) > 0 {
		return a.Cause
	}
	return ""
}

// lateness is an index that this node should have had by now.
type lateness struct {
	goal uint64
	text string
}

// lateAfter is how long a node may take to put into effect what the leader had when it was
// asked.
const lateAfter = 5 * time.Second

// followLoop compares this node with the leader, and hears whether that takes writes. A
// node that does not follow would keep its sidecars until their max_staleness is over.
func (n *selfCheck) followLoop(ctx context.Context) error {
	tick := time.NewTicker(n.cfg.ReconcileEvery)
	defer tick.Stop()
	goal, since := uint64(0), time.Now()
	alone := leaderless{since: n.cfg.Now(), first: true}
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		leader, known := n.askLeader(ctx)
		if known {
			n.compareClock(leader)
			n.refusal.Store(new(health.WritesRejected.When(leader.Refusal)))
			alone.end(n.store)
		} else if n.clusterID() != "" {
			n.refusal.Store(new(alone.explain(ctx, n)))
		}
		applied := n.raft.Applied()
		if !known || applied >= goal {
			goal, since = leader.Applied, time.Now()
			n.late.Store(nil)
		} else if late := time.Since(since); late >= lateAfter {
			n.late.Store(&lateness{goal, fmt.Sprintf("this node does not follow the log: it is at index %d, and the leader was at %d %v ago", applied, goal, late.Round(time.Second))})
		}
	}
}

// askLeader returns how the leader is, if there is one that answers.
func (n *selfCheck) askLeader(ctx context.Context) (peer.Health, bool) {
	if n.raft.IsLeader() {
		return n.members.self(), true
	}
	id, address := n.raft.Leader()
	if id == "" || n.pool == nil || id == n.ID() {
		return peer.Health{}, false
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	h, err := n.requestHealth(ctx, id, address)
	return h, err == nil
}

func nonEmpty(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}
