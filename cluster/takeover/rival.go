package takeover

// During a split brain, the two clusters must discover each other, and sidecars must find the authoritative one.

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"time"

	"github.com/doorward/doorward/cluster/recovery"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

const (
	// watchEvery is the interval at which a node checks whether its cluster has been superseded or kept.
	watchEvery = time.Second
	// After a restore, recovery or takeover, the first node contacts the members that it dropped every contactInterval, for a period of contactPeriod.
	contactInterval = 10 * time.Second
	contactPeriod   = 30 * 24 * time.Hour
	// leaderSaveInterval is the interval for persisting that the cluster still has a leader. Any other write of the lineage record persists it too.
	leaderSaveInterval = 10 * time.Minute
)

// Watch disconnects sidecars if superseded, renews the certificate if kept, and contacts dropped members, until ctx is done.
func (n *Agent) Watch(ctx context.Context) error {
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	defer n.Past.SaveLeaderPeriods()
	var greeted time.Time
	saved, cutoff := time.Now(), n.Past.Place().Cutoff()
	for failed := false; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		if leader, _ := n.Log.Leader(); leader != "" {
			n.Past.ObserveLeader()
		}
		if time.Since(saved) >= leaderSaveInterval {
			saved = time.Now()
			n.Past.SaveLeaderPeriods()
		}
		has := n.Past.Place()
		if has.Successor != nil {
			n.Node.SendOff()
		} else if has.Cutoff() != cutoff {
			cutoff = has.Cutoff()
			n.Node.SendCutoff()
		}
		if has.Kept { // the other cluster revoked this node's certificate, and its sidecars have the revocation
			err := n.Node.Certify()
			if err == nil {
				n.Past.Certified()
			} else if !failed {
				n.Logger.Warn("routine task failed", "error", err)
			}
			failed = err != nil
		}
		if has.Chosen && has.Successor == nil && n.Log.IsLeader() { // Keep may have run without a leader
			_ = n.Node.SkipIndexes(ctx, recovery.FirstIndex(0, has.Began)) // the next tick retries, and the status reports why writes fail
		}
		if time.Since(greeted) >= contactInterval {
			greeted = time.Now()
			n.contactAll(ctx, n.watchedAddresses())
		}
	}
}

// watchedAddresses returns where another cluster may be running. Dropped members that ran their own takeover would never contact
// this node, and the alarm about a rival lasts only while the two are in contact.
func (n *Agent) watchedAddresses() (addresses []string) {
	if has := n.Past.Place(); n.Now().Sub(has.Began.Go()) < contactPeriod {
		addresses = has.Dropped
	}
	if n.Past.Rival().Began != 0 {
		addresses = slices.Concat(addresses, n.Past.DivergentAddresses())
	}
	return slices.Compact(slices.Sorted(slices.Values(addresses)))
}

// RejectSidecar returns why a sidecar with the given state must not follow this node, or "" if it may. While a live quorum contests
// this cluster, only sidecars that already follow this cluster are admitted: any other would lose the quorum's revocations.
func (n *Agent) RejectSidecar(from wire.Position) string {
	if from.Epoch == n.Past.Place().Epoch || !n.Past.IsContested() {
		return ""
	}
	time.Sleep(retryDelay) // a sidecar that reaches no other node reconnects immediately
	return "this node was restored or recovered while its store had a leader elsewhere: see doorward cluster status"
}

// RedirectSidecar redirects a sidecar to the successor if this cluster is superseded, and reports whether it is.
func (n *Agent) RedirectSidecar(sidecar net.Conn) (sent bool) {
	if n.Past.Former() == "" {
		return false
	}
	time.Sleep(retryDelay) // a sidecar that reaches no other node reconnects immediately
	frame, err := wire.AppendFrame(nil, wire.GoAway{Reason: "another store has replaced the store of this node", Peers: n.knownAddresses()})
	if err = errors.Join(err, sidecar.SetDeadline(time.Now().Add(identifyTimeout))); err == nil {
		_, err = sidecar.Write(frame)
	}
	if err == nil {
		_, _ = io.Copy(io.Discard, sidecar) // closing with unread bytes could reset the connection and lose the frame
	}
	return true
}

// ErrNothingToKeep rejects Keep when no successor or rival is known. An undiscovered successor would still supersede this cluster.
var ErrNothingToKeep = errors.New("no store is known to have replaced this one, so nothing was changed. If one has and is unreachable, run this command again when the network is restored")

// Keep makes this node's cluster supersede its successor or rival. It waits up to Timeout for the other nodes to receive the decision.
func (n *Agent) Keep(ctx context.Context) error {
	n.findOtherCluster(ctx, n.Node.Members(ctx))
	other := n.Past.Rival()
	if successor := n.Past.Place().Successor; successor != nil {
		other = *successor
	}
	if other.Began == 0 {
		return ErrNothingToKeep
	}
	// The indexes are skipped first, so that sidecars never switch to a lower index.
	now := n.Now()
	if leader, _ := n.Log.Leader(); leader != "" {
		if err := n.Node.SkipIndexes(ctx, recovery.FirstIndex(recovery.FirstIndex(0, other.Began), iam.At(now))); err != nil {
			return err
		}
	}
	if err := n.Past.KeepCluster(now); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, n.Timeout)
	defer cancel()
	if n.Pool != nil { // the other cluster receives the decision in the handshake, if it has not revoked the certificate
		if n.Node.Certify() == nil { // otherwise Watch tries again, and logs the error
			n.Past.Certified()
		}
		n.contactAll(ctx, n.Past.DivergentAddresses())
	}
	for slices.ContainsFunc(n.Node.Members(ctx), func(m Member) bool { return m.Former }) {
		select {
		case <-time.After(retryDelay):
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}
