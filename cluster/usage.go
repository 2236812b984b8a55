package cluster

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/recovery"
	"github.com/doorward/doorward/cluster/usage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

// usages stores the usage that this node's sidecars report, and copies of the daily totals of all other nodes.
type usages struct {
	*store
	usageTable *usage.Table
	totals     *usage.Totals
	buckets    *usage.Buckets
}

const (
	usageDir = "usage"
	// A node that crashes loses the usage recorded since the last save. The save interval is 100 times the duration
	// of the last save, clamped to these bounds.
	minUsageSaveInterval, maxUsageSaveInterval = 5 * time.Second, time.Minute
	// usageQueryTimeout is the timeout for a query to another node.
	usageQueryTimeout = 5 * time.Second
	// sizePollInterval is the interval for polling other nodes for bucket sizes.
	sizePollInterval = 10 * time.Second
	// totalsLevel is the feature level from which nodes copy their daily totals to each other.
	totalsLevel = 12
	// idleSyncInterval is the interval for synchronizing the totals while this node records no usage.
	idleSyncInterval = time.Minute
)

func (n *usages) open() {
	var err error
	if n.usageTable, err = usage.Open(filepath.Join(n.cfg.Dir, usageDir), iam.At(n.cfg.Now())); err != nil {
		n.log.Warn("some usage data cannot be read", "error", err)
	}
	if n.totals, err = usage.OpenTotals(n.usageTable, iam.At(n.cfg.Now())); err != nil {
		n.log.Warn("some usage data cannot be read", "error", err)
	}
	if n.buckets, err = usage.OpenBuckets(filepath.Join(n.cfg.Dir, usageDir), iam.At(n.cfg.Now())); err != nil {
		n.log.Warn("some usage data cannot be read", "error", err)
	}
}

// RecordUsage records the usage of requests.
func (n *usages) RecordUsage(told []iam.Usage) {
	n.usageTable.Add(told, iam.At(n.cfg.Now()), n.View().Store().Account)
}

// RecordStored records bucket sizes. An entry without a time is a query: the last known size of its bucket is returned.
func (n *usages) RecordStored(told []iam.Stored) (known []iam.Stored) {
	n.buckets.Add(told, iam.At(n.cfg.Now()))
	for _, m := range told {
		if m.At != 0 {
			continue
		}
		if last, is := n.buckets.Of(m.Bucket); is {
			known = append(known, last)
		}
	}
	return known
}

// Stored returns the last measured size of a bucket.
func (n *usages) Stored(bucket string) (iam.Stored, bool) { return n.buckets.Of(bucket) }

// AllStored returns the last measured size of every bucket that has been measured.
func (n *usages) AllStored() []iam.Stored { return n.buckets.Since(0) }

// pullBucketSizes pulls bucket sizes from the other nodes. The map asked holds the cursor for each node.
func (n *usages) pullBucketSizes(ctx context.Context, asked map[string]iam.Time) {
	for _, r := range peer.QueryAll(ctx, n.others(), usageQueryTimeout, func(ctx context.Context, m raft.Member) (peer.Stored, error) {
		return n.pool.Stored(ctx, m.ID, m.Address, asked[m.ID])
	}) {
		if r.Err == nil { // on failure, the next poll retries
			n.RecordStored(r.Value.All)
			asked[r.Member.ID] = r.Value.To
		}
	}
}

// Usage sums the usage from all nodes, and returns the IDs of the members that did not respond. Daily totals take the place
// of those members, and of nodes that were removed or lost.
func (n *usages) Usage(ctx context.Context, q iam.UsageOf) (all []iam.Usage, silent []string, err error) {
	type response struct {
		source string
		rows   []iam.Usage
	}
	own, err := n.usageTable.Query(ctx, q)
	if err != nil {
		return nil, nil, err
	}
	responses := peer.QueryAll(ctx, n.others(), usageQueryTimeout, func(ctx context.Context, m raft.Member) (r response, err error) {
		if r.source, err = n.syncTotalsWith(ctx, m); err == nil {
			r.rows, err = n.pool.Usage(ctx, m.ID, m.Address, q)
		}
		return r, err
	})
	parts, live := [][]iam.Usage{own}, []string{}
	for _, r := range responses.Values() {
		parts, live = append(parts, r.rows), append(live, r.source)
	}
	copied, err := n.totals.Query(ctx, q, live)
	if err == nil {
		all, err = usage.Sum(append(parts, copied)...)
	}
	return all, responses.Failed(), err
}

// UsageGaps returns the periods of a query of which usage may be missing, as pairs of start and end. Silent comes from [usages.Usage].
func (n *usages) UsageGaps(q iam.UsageOf, silent []string) (periods [][2]iam.Time) {
	responding := slices.DeleteFunc(idsOf(n.others()), func(id string) bool { return slices.Contains(silent, id) })
	for _, gap := range n.totals.Gaps(q, responding, silent, iam.At(n.cfg.Now())) {
		periods = append(periods, [2]iam.Time{gap.From, gap.To})
	}
	return periods
}

func idsOf(members []raft.Member) (ids []string) {
	for _, m := range members {
		ids = append(ids, m.ID)
	}
	return ids
}

// syncTotals synchronizes the daily totals with all members that respond in time.
func (n *usages) syncTotals(ctx context.Context, timeout time.Duration) {
	peer.QueryAll(ctx, n.others(), timeout, n.syncTotalsWith) // on failure, the next call retries
}

// syncTotalsWith returns the ID of the member's own source of usage, or "" while nodes do not copy their totals.
func (n *usages) syncTotalsWith(ctx context.Context, m raft.Member) (source string, err error) {
	if n.View().Level() < totalsLevel {
		return "", nil
	}
	return n.totals.Sync(iam.At(n.cfg.Now()), func(request usage.Exchange) (usage.Exchange, error) {
		return n.pool.ExchangeUsage(ctx, m.ID, m.Address, request)
	})
}

// restoreUsage stores the totals of a backup. If the backup lacks the usage of a node, all time since created is a gap.
func (n *usages) restoreUsage(from *recovery.Attachment, created iam.Time) error {
	n.open()
	now, updates := iam.At(n.cfg.Now()), from.Usage
	if !from.HasAllUsage() {
		updates = append(updates, usage.Missing(usage.Gap{From: created, To: now}))
	}
	return n.totals.Merge(updates, now)
}

// loop polls for bucket sizes, and saves and copies the usage periodically and at shutdown.
func (n *usages) loop(ctx context.Context) error {
	due, ask := time.NewTimer(0), time.NewTicker(sizePollInterval)
	defer due.Stop()
	defer ask.Stop()
	asked := make(map[string]iam.Time)
	for synced := time.Now(); ; {
		select {
		case <-ask.C:
			n.pullBucketSizes(ctx, asked)
			continue
		case <-due.C:
		case <-ctx.Done():
			n.save(ctx, true)
			n.syncTotals(context.WithoutCancel(ctx), askTime/2)
			return ctx.Err()
		}
		began := time.Now()
		changed := n.save(ctx, false)
		due.Reset(min(max(100*time.Since(began), minUsageSaveInterval), maxUsageSaveInterval))
		if changed || time.Since(synced) >= idleSyncInterval {
			n.syncTotals(ctx, usageQueryTimeout)
			synced = time.Now()
		}
	}
}

// save writes the usage to disk, and reports whether this node's totals have changed.
func (n *usages) save(ctx context.Context, stopping bool) (changed bool) {
	now := iam.At(n.cfg.Now())
	changed, err := n.totals.Save(ctx, n.ID(), now, stopping)
	if err := errors.Join(err, n.totals.Retire(idsOf(n.raft.Status().Members), now), n.buckets.Save(now)); err != nil {
		n.log.Warn("cannot save usage data", "error", err)
	}
	return changed
}
