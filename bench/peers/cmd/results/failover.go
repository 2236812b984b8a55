package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/doorward/doorward/bench/peers/etcd"
	"github.com/doorward/doorward/bench/report"
)

// The rows and the table that the summary refers to.
const (
	leaderKilled             = "leader killed, until a write"
	etcdFailover, etcdKilled = "failover/etcd", "etcd's leader killed, until its next write"
)

// failoverSection kills the leaders of Doorward and of etcd.
func failoverSection(p *page) error {
	ours, theirs := 50, 15 // only etcd's median is compared
	if p.short {
		ours, theirs = 2, 2
	}
	return errors.Join(p.run("failover", "--kills", fmt.Sprint(ours)), p.measureEtcdFailover(theirs))
}

func (p *page) measureEtcdFailover(kills int) error {
	return p.withEtcd(1, func(cluster *etcd.Cluster) error {
		outages := hdrhistogram.New(1, int64(time.Minute), 3)
		for n := range kills {
			took, err := cluster.KillLeader(p.ctx)
			if err == nil {
				err = outages.RecordValue(int64(took))
			}
			if err != nil {
				return fmt.Errorf("etcd, kill %d: %w", n+1, err)
			}
		}
		p.figures.Add(etcdFailover, "etcd", cluster.Version, "nodes", 3, "kills", kills).Row(etcdKilled,
			report.Figure{Name: "min", Unit: report.Nanoseconds, Value: float64(outages.Min())},
			report.Figure{Name: "p50", Unit: report.Nanoseconds, Value: float64(outages.ValueAtPercentile(50))},
			report.Figure{Name: "max", Unit: report.Nanoseconds, Value: float64(outages.Max())})
		return nil
	})
}

// withEtcd runs an etcd cluster during use.
func (p *page) withEtcd(connections int, use func(*etcd.Cluster) error) error {
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	cluster, err := etcd.Start(p.ctx, filepath.Join(filepath.Dir(p.doorward), "etcd"), dir, connections)
	if err != nil {
		return err
	}
	return errors.Join(use(cluster), cluster.Close())
}

// withBothEtcds runs a cluster without authentication and one with it during use.
func (p *page) withBothEtcds(use func(plain, authenticated *etcd.Cluster) error) error {
	const connections = 32
	return p.withEtcd(connections, func(plain *etcd.Cluster) error {
		return p.withEtcd(connections, func(authenticated *etcd.Cluster) error {
			if err := authenticated.Authenticate(p.ctx); err != nil {
				return err
			}
			return use(plain, authenticated)
		})
	})
}
