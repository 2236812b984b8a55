package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/doorward/doorward/internal/health"
	"github.com/doorward/doorward/raft"
)

// yieldLoop makes a node that is unhealthy leave to others what they do better: it gives
// leadership away at once and sends its sidecars off. A sidecar that comes back is served,
// because it may reach no other node; it is sent off again after a while.
func (n *selfCheck) yieldLoop(ctx context.Context) error {
	tick := time.NewTicker(n.cfg.ReconcileEvery)
	defer tick.Stop()
	var said *health.Condition
	var sentOff time.Time
	for {
		changed := n.raft.Changed()
		settled := false // a new node gets its certificate a moment after the first changes
		select {
		case <-tick.C:
			settled = true
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
		if !n.troubled() {
			if said != nil {
				n.log.Info("node is healthy again", "node", n.ID(), "was", said.Code)
			}
			said, sentOff = nil, time.Time{}
			n.last.Store(false)
			continue
		}
		member, voter := n.heirs(ctx)
		n.last.Store(member == "")
		if !n.certain(ctx) {
			continue
		}
		if now := n.Ailment(); now.Condition != said && now.Condition != nil && (settled || now.Condition != health.NodeWithoutCertificate) {
			said = now.Condition
			n.complain(now)
		}
		if member != "" && time.Since(sentOff) >= n.cfg.CompareEvery {
			sentOff = time.Now()
			n.sidecars.guests.sendOff()
		}
		n.giveWay(ctx, voter)
	}
}

// troubled reports whether the node is unhealthy now: a secret that it could not open may
// be gone, or encrypted with another key.
func (n *selfCheck) troubled() bool {
	if n.lacking() != nil {
		n.look()
	}
	return n.Ailment().Condition != nil
}

// certain reports whether the node is unhealthy though the log may have had more to tell:
// a key that is missing while it is replayed may be needed no longer at its end.
func (n *selfCheck) certain(ctx context.Context) bool {
	return !lacksKey(n.Ailment()) || n.upToDate(ctx) && n.troubled()
}

func lacksKey(a health.Finding) bool {
	return a.Condition == health.EncryptionKeyMissing || a.Condition == health.PreviousKeyMissing
}

func (n *selfCheck) complain(a health.Finding) {
	if l := n.lacking(); l != nil && lacksKey(a) {
		n.log.Error("an encryption key is missing", "node", n.ID(), "reason", a.Cause, "missing_key", l.key,
			"sealed_with_it", l.of.Table+" "+l.of.Key, "has_key", n.keys.Load().seal.ID(), "from", n.cfg.Root.String())
		return
	}
	n.log.Error("node is unhealthy", "node", n.ID(), "cause", a.Code, "reason", a.Cause)
}

// informTime is how long [Node.Informed] waits.
const informTime = 200 * time.Millisecond

// Informed reports whether all that was committed before the node was started is in effect here, and waits a
// moment for it. Until then the node shows its newest snapshot, in which revoked rights may be.
func (n *selfCheck) Informed() bool {
	if n.secrets.read.Load() {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), informTime)
	defer cancel()
	return n.upToDate(ctx)
}

// informLoop keeps confirming that the node's state is current. It waits apart from followLoop, which has to
// notice meanwhile if the leader is lost.
func (n *selfCheck) informLoop(ctx context.Context) error {
	tick := time.NewTicker(n.cfg.ReconcileEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		n.roster.Update(n.raft.Status().Members, n.cfg.Now())
		if leader, _ := n.raft.Leader(); leader != "" && (!n.secrets.read.Load() || n.staleness() >= confirmEvery) {
			n.upToDate(ctx)
		}
	}
}

// upToDate waits until all that is committed now is in effect here. It reports false if
// that cannot be had.
func (n *selfCheck) upToDate(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
	defer cancel()
	began := n.cfg.Now()
	index, err := n.readIndex(ctx)
	if err == nil {
		_, err = n.WaitFor(ctx, index)
	}
	if err == nil && (n.Former() == "" || n.confirmed.Load() == nil) { // a superseded store lacks its successor's revocations
		n.confirmed.Store(&began)
	}
	if err == nil && !n.secrets.read.Load() {
		if l := n.look(); l != nil && !l.some && n.reread(l.key) {
			n.members.gossip.renew()
			n.look()
		}
		n.secrets.read.Store(true)
		n.verifier.schedule()
	}
	return err == nil
}

// heirs returns a member that is healthy and has caught up, and one that may lead; empty if
// there is none.
func (n *selfCheck) heirs(ctx context.Context) (member, voter string) {
	if n.pool == nil {
		return "", ""
	}
	for _, m := range n.members.Survey(ctx).Members {
		if m.Member.ID == n.ID() || !m.Well() || m.Lag > n.cfg.CatchUp {
			continue
		}
		if member = m.Member.ID; m.Voter {
			voter = m.Member.ID
		}
	}
	return member, voter
}

// giveWay has a voter lead if this node does.
func (n *selfCheck) giveWay(ctx context.Context, voter string) {
	if voter == "" || !n.raft.IsLeader() || !n.raft.StalledSince().IsZero() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
	defer cancel()
	if err := n.raft.Transfer(ctx, voter); err != nil && !errors.Is(err, raft.ErrNotLeader) {
		n.log.Warn("cannot transfer leadership", "to", voter, "error", err)
	}
}
