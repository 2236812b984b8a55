package cluster

import (
	"context"
	"path/filepath"

	"github.com/doorward/doorward/cluster/metering"
	"github.com/doorward/doorward/cluster/usage"
	"github.com/doorward/doorward/raft"
)

// usageDir is the folder in the data directory that has the usage.
const usageDir = "usage"

// usages connects the node to its meter, which stores the usage that sidecars report.
type usages struct {
	*store
	*metering.Meter
	usageTable *usage.Table
	totals     *usage.Totals
	buckets    *usage.Buckets
}

func (n *usages) open() (err error) {
	n.Meter, err = metering.Open(metering.Config{
		Dir: filepath.Join(n.cfg.Dir, usageDir), ID: n.ID, View: n.View, Pool: n.pool, Copies: n.copies, Now: n.cfg.Now, Logger: n.log,
		Members: func() []raft.Member { return n.raft.Status().Members }, Others: n.others, Guard: n.clockGuard,
	})
	if err != nil {
		return err
	}
	n.usageTable, n.totals, n.buckets = n.Tables()
	return nil
}

func (n *usages) loop(ctx context.Context) error { return n.RunMeter(ctx) }
