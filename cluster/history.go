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
		err := errors.Join(n.replica.Flush(), n.cfg.History.Sync(), n.fetchHistory(ctx), n.repairHistory(ctx), n.cfg.History.Forget(), n.resealHistory())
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
	end := func() uint64 { _, to := n.cfg.History.Reach(); return uint64(to) }
	ingest := func(p changes.Part) error { n.sealedWith = ""; return n.cfg.History.Ingest(p) }
	return catchUp(ctx, n.store, uint64(latest.View().Index()), &n.replica.Lost, n.remoteHistory(end, ingest))
}

// remoteHistory returns the means to copy parts of the history from other nodes.
func (n *store) remoteHistory(end func() uint64, add func(changes.Part) error) peer.DerivedLog[changes.Part] {
	return peer.DerivedLog[changes.Part]{
		End:    end,
		Append: add,
		Range:  func(p changes.Part) (from, to uint64) { return uint64(p.Behind), uint64(p.To) },
		Fetch: func(ctx context.Context, m raft.Member, after uint64) (changes.Part, error) {
			return n.copies.Changes(ctx, m.ID, m.Address, iam.Index(after))
		},
	}
}

// repairRetry is the time between two attempts to repair a history file.
const repairRetry = 10 * time.Second

// repairHistory fetches the changes of damaged or missing history files from other nodes.
func (n *upkeep) repairHistory(ctx context.Context) error {
	all := n.cfg.History.Damage()
	if len(all) < n.damagedFiles {
		n.sealedWith = "" // a file that was put back may have secrets under a former key
	}
	n.damagedFiles = len(all)
	retry := time.Since(n.repairedAt) >= repairRetry
	var unreachable error
	for _, d := range all {
		if d.RepairError != "" && !retry {
			continue
		}
		n.repairedAt = time.Now()
		if d.RepairError == "" {
			n.log.Warn("a history file is damaged or missing; fetching it from another node", "file", d.Path)
		}
		err := n.cfg.History.Repair(d, func() ([]changes.Part, error) {
			if unreachable != nil { // each attempt would wait for the timeout
				return nil, unreachable
			}
			return n.fetchRange(ctx, d.After, d.Through)
		})
		switch {
		case err == nil:
			n.sealedWith = ""
			n.log.Info("history file repaired", "file", d.Path)
		case d.RepairError == "" && ctx.Err() == nil:
			n.log.Error("cannot repair a history file", "file", d.Path, "error", err)
		}
		if errors.Is(err, peer.ErrNoAnswer) || errors.Is(err, context.DeadlineExceeded) {
			unreachable = err
		}
	}
	return ctx.Err()
}

// fetchRange returns consecutive parts of the other nodes' histories that cover a range of indexes.
func (n *store) fetchRange(ctx context.Context, after, through iam.Index) (parts []changes.Part, err error) {
	end := func() uint64 { return uint64(after) }
	add := func(p changes.Part) error {
		if p.Behind > after {
			return peer.ErrNoSource
		}
		parts = append(parts, p)
		after = p.To
		return nil
	}
	err = n.remoteHistory(end, add).CatchUp(ctx, uint64(through), n.ID(), n.raft.Status().Members, peer.PartTime)
	return parts, err
}

// resealHistory re-encrypts the secrets in the history with the current encryption key: after startup, a key rotation, or
// fetching older changes from another node. Secrets that no key of this node can decrypt are dropped.
func (n *upkeep) resealHistory() error {
	k := n.keys.Load()
	if k == nil || n.sealedWith == k.seal.ID() || !n.replica.secrets.read.Load() || n.replica.Err() != nil { // entries still to be replayed or written have other secrets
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
