package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/doorward/doorward/bench/peers/etcd"
	"github.com/doorward/doorward/bench/report"
)

const etcdFailover = "failover/etcd"

// failoverSection kills the leaders of Doorward and of etcd.
func failoverSection(p *page) error {
	ours, theirs := 50, 15
	if p.short {
		ours, theirs = 2, 2
	}
	if err := p.run("failover", "--kills", fmt.Sprint(ours)); err != nil {
		return err
	}
	rows := cmp.Or(p.figures.Find("failover"), &report.Table{}).Rows
	at := slices.IndexFunc(rows, func(row report.Row) bool { return row.Name == "leader killed, until a write" })
	if at < 0 {
		return errors.New("doorward bench failover has reported no time until a write")
	}
	return p.withEtcd(1, func(cluster *etcd.Cluster) error { return p.compareFailover(cluster, theirs, rows[at].Get("p50")) })
}

// compareFailover compares Doorward's median with each of etcd's outages.
func (p *page) compareFailover(cluster *etcd.Cluster, kills int, median float64) error {
	ours, theirs := series{name: "Doorward"}, series{name: "etcd"}
	for n := range kills {
		took, err := cluster.KillLeader(p.ctx)
		if err != nil {
			return fmt.Errorf("etcd, kill %d: %w", n+1, err)
		}
		ours.samples = append(ours.samples, sample{p50: median})
		theirs.samples = append(theirs.samples, sample{p50: float64(took)})
	}
	p.figures.Add(etcdFailover, "etcd", cluster.Version, "kills", kills).Row("median time until a write", p50Metric.compare(ours, theirs)...)
	return nil
}
