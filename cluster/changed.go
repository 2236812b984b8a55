package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

// History returns this node's change history, or nil if the node stores none.
func (n *store) History() *changes.Log { return n.cfg.History }

// historyLoop syncs, prunes and re-encrypts the change history, and fetches from other nodes the parts that this node did not apply.
func (n *upkeep) historyLoop(ctx context.Context) error {
	tick := time.NewTicker(n.cfg.ReconcileEvery)
	defer tick.Stop()
	for failed := 0; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		err := errors.Join(n.cfg.History.Sync(), n.fetchHistory(ctx), n.cfg.History.Forget(), n.resealHistory())
		if err == nil {
			failed = 0
			continue
		}
		if failed++; failed == 1 && ctx.Err() == nil {
			n.log.Warn("the change history of this node is not complete yet", "error", err)
		}
		if _, to := n.cfg.History.Reach(); to == 0 && failed == maxHistoryFailures {
			n.replica.Lost.Store(true)
		}
	}
}

// maxHistoryFailures is the number of consecutive failures after which a node with no history stops waiting for
// unresponsive nodes and starts an empty history. It records no changes while it waits.
const maxHistoryFailures = 60

// fetchHistory returns when the history has caught up with the state, or no node can supply the missing part now.
func (n *upkeep) fetchHistory(ctx context.Context) error {
	latest := n.replica.latest.Load() // published only after its changes were passed to the history
	if latest == nil {
		return nil
	}
	return catchUp(ctx, n.store, uint64(latest.View().Index()), &n.replica.Lost, peer.DerivedLog[changes.Part]{
		End:    func() uint64 { _, to := n.cfg.History.Reach(); return uint64(to) },
		Range:  func(p changes.Part) (from, to uint64) { return uint64(p.Behind), uint64(p.To) },
		Append: func(p changes.Part) error { n.sealedWith = ""; return n.cfg.History.Ingest(p) },
		Fetch: func(ctx context.Context, m raft.Member, after uint64) (changes.Part, error) {
			return n.pool.Changes(ctx, m.ID, m.Address, iam.Index(after))
		},
	})
}

// resealHistory re-encrypts the secrets in the history with the current encryption key: after startup, a key rotation, or
// fetching older changes from another node. Secrets that no key of this node can decrypt are dropped.
func (n *upkeep) resealHistory() error {
	k := n.keys.Load()
	if k == nil || n.sealedWith == k.seal.ID() || !n.replica.secrets.read.Load() { // entries still to be replayed have other secrets
		return nil
	}
	err := n.cfg.History.Rewrite(func(e *iam.HistoryEntry) (changed bool) {
		for i := range e.Changed {
			for _, c := range []*iam.Change{&e.Changed[i].Was, &e.Changed[i].Is} {
				changed = k.reseal(c) || changed
			}
		}
		return changed
	})
	if err == nil {
		n.sealedWith = k.seal.ID()
	}
	return err
}

// reseal re-encrypts a record's secret if it was encrypted with a key other than the current one, and reports whether it was.
func (k *keys) reseal(c *iam.Change) bool {
	secret := secretIn(c)
	if len(secret) == 0 || !k.seal.Stale(secret) {
		return false
	}
	renew := func(id iam.AccessKeyID) iam.Sealed {
		text, err := k.seal.Open(k.record(id), secret)
		if err != nil {
			return nil
		}
		return k.seal.Seal(k.record(id), text)
	}
	switch {
	case c.AccessKey != nil:
		c.AccessKey.Secret = renew(c.AccessKey.ID)
	case c.Provider != nil:
		c.Provider.SignIn.Secret = renew(c.Provider.SecretID())
	}
	return true
}
