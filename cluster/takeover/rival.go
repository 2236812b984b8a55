package takeover

// During a split brain, the two clusters must discover each other, and sidecars must find the authoritative one.

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"time"

	"github.com/doorward/doorward/iam/wire"
)

const (
	// watchEvery is the interval at which a node checks whether its cluster has been superseded or kept.
	watchEvery = time.Second
	// After a takeover, the first node contacts the members that it dropped every contactInterval, for a period of contactPeriod.
	contactInterval = 10 * time.Second
	contactPeriod   = 30 * 24 * time.Hour
)

// Watch disconnects sidecars if superseded, renews the certificate if kept, and contacts dropped members, until ctx is done.
func (n *Agent) Watch(ctx context.Context) error {
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	var greeted time.Time
	for failed := false; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		if n.Past.Former() != "" {
			n.Node.SendOff()
		}
		has := n.Past.Place()
		if has.Kept { // the other cluster revoked this node's certificate, and its sidecars have the revocation
			err := n.Node.Certify()
			if err == nil {
				n.Past.Certified()
			} else if !failed {
				n.Logger.Warn("routine task failed", "error", err)
			}
			failed = err != nil
		}
		// Dropped members that ran their own takeover would never contact this node.
		if len(has.Dropped) > 0 && time.Since(greeted) >= contactInterval && n.Now().Sub(has.Began.Go()) < contactPeriod {
			greeted = time.Now()
			n.contactAll(ctx, has.Dropped)
		}
	}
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

// ErrNothingToKeep rejects Keep when no successor is known. An undiscovered successor would still supersede this cluster.
var ErrNothingToKeep = errors.New("no store is known to have replaced this one, so nothing was changed. If one has and is unreachable, run this command again when the network is restored")

// Keep makes this node's superseded cluster authoritative again. It waits up to Timeout for the other nodes to receive the decision.
func (n *Agent) Keep(ctx context.Context) error {
	if n.Past.Former() == "" {
		return ErrNothingToKeep
	}
	if err := n.Past.KeepCluster(n.Now()); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, n.Timeout)
	defer cancel()
	for slices.ContainsFunc(n.Node.Members(ctx), func(m Member) bool { return m.Former }) {
		select {
		case <-time.After(retryDelay):
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}
