package cluster

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/usage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

// usages stores the usage that this node's sidecars report.
type usages struct {
	*store
	usageTable *usage.Table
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
)

func (n *usages) open() {
	var err error
	if n.usageTable, err = usage.Open(filepath.Join(n.cfg.Dir, usageDir), iam.At(n.cfg.Now())); err != nil {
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

// Usage sums the usage from all nodes, and returns the IDs of the nodes that did not respond.
func (n *usages) Usage(ctx context.Context, q iam.UsageOf) (all []iam.Usage, silent []string, err error) {
	own, err := n.usageTable.Of(q)
	if err != nil || n.pool == nil {
		return own, nil, err
	}
	responses := peer.QueryAll(ctx, n.others(), usageQueryTimeout, func(ctx context.Context, m raft.Member) ([]iam.Usage, error) {
		return n.pool.Usage(ctx, m.ID, m.Address, q)
	})
	all, err = usage.Sum(append(responses.Values(), own)...)
	return all, responses.Failed(), err
}

// loop polls for bucket sizes, and saves the usage periodically and at shutdown.
func (n *usages) loop(ctx context.Context) error {
	due, ask := time.NewTimer(minUsageSaveInterval), time.NewTicker(sizePollInterval)
	defer due.Stop()
	defer ask.Stop()
	asked := make(map[string]iam.Time)
	for {
		select {
		case <-ask.C:
			n.pullBucketSizes(ctx, asked)
			continue
		case <-due.C:
		case <-ctx.Done():
			n.save()
			return ctx.Err()
		}
		began := time.Now()
		n.save()
		due.Reset(min(max(100*time.Since(began), minUsageSaveInterval), maxUsageSaveInterval))
	}
}

func (n *usages) save() {
	now := iam.At(n.cfg.Now())
	if err := errors.Join(n.usageTable.Save(now), n.buckets.Save(now)); err != nil {
		n.log.Warn("cannot save usage data", "error", err)
	}
}
