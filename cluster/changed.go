package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/doorward/doorward/cluster/changes"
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
	for ctx.Err() == nil {
		_, to := n.cfg.History.Reach()
		if to >= latest.View().Index() || n.replica.Lost.Load() {
			return nil
		}
		part, err := n.requestHistory(ctx, to)
		if err != nil {
			return err
		}
		if part.To <= to {
			n.replica.Lost.Store(true)
			return nil
		}
		if err := n.cfg.History.Ingest(part); err != nil {
			return err
		}
		n.sealedWith = ""
	}
	return ctx.Err()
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

// requestHistory requests the changes after an index from the other nodes. It prefers a node that has all of them to
// one whose history starts later. It returns an empty part and no error if all nodes responded and none has any.
func (n *upkeep) requestHistory(ctx context.Context, after iam.Index) (best changes.Part, err error) {
	members := n.raft.Status().Members
	if !slices.ContainsFunc(members, func(m raft.Member) bool { return m.ID == n.ID() }) {
		return best, errors.New("this node is not a member yet")
	}
	for _, m := range members {
		if m.ID == n.ID() {
			continue
		}
		asking, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
		part, failed := n.pool.Changes(asking, m.ID, m.Address, after)
		cancel()
		switch {
		case failed != nil:
			err = errors.Join(err, fmt.Errorf("changes after %d: node %s: %w", after, m.ID, failed))
		case part.To > after && part.Behind <= after:
			return part, nil
		case part.To > after && (best.To == 0 || part.Behind < best.Behind):
			best = part
		}
	}
	if best.To > after {
		return best, nil
	}
	return best, err
}
