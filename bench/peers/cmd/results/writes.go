package main

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/peers/etcd"
	"github.com/doorward/doorward/bench/report"
)

const writeRounds = 7

// writeSection compares writes to three nodes with etcd.
func writeSection(p *page) error {
	return p.withCluster(p.doorward, func(ours *cluster) error {
		return p.withEtcd(maxWriters, func(theirs *etcd.Cluster) error {
			table := p.figures.Add("write", "etcd", theirs.Version, "rounds", writeRounds)
			if err := p.compareAtFollowers(table, ours, theirs); err != nil { // before many writers can cause an election
				return err
			}
			for _, writers := range []int{1, 16, 128, maxWriters} {
				if err := p.compareWrites(table, ours, theirs, writers); err != nil {
					return fmt.Errorf("%d writers: %w", writers, err)
				}
			}
			table.Settings = append(table.Settings, report.Setting{Name: "rounds repeated after an election", Value: fmt.Sprint(ours.leader.Elections)})
			return nil
		})
	})
}

// compareWrites adds a row for each call, and its point in the plot. All calls share etcd's rounds.
func (p *page) compareWrites(table *report.Table, ours *cluster, theirs *etcd.Cluster, writers int) error {
	calls := []string{logEntry, overHTTP, createUser, assumeRole, assumeWithPolicy}
	if writers == 128 {
		calls = append(calls, putUserPolicy)
	}
	var products []product
	for _, call := range calls {
		products = append(products, p.writeTo(call, ours, write{call, writers}))
	}
	products = append(products, p.writeToEtcd(theirs.Door(p.ctx), writers))
	if writers > etcd.Shared {
		products = append(products, p.writeToEtcd(theirs.SharedDoor(p.ctx), writers))
	}
	all, err := p.runRounds(writeRounds, products...)
	if err != nil {
		return err
	}
	for i, call := range calls {
		write{call, writers}.addRow(table, slices.Concat([]series{{"Doorward", all[i].samples}}, all[len(calls):]))
	}
	for _, rate := range rateMetric.listMedians(all...) {
		p.addPoint("writes", rate.Name, float64(writers), rate.Value)
	}
	p.say("write: %d writers measured", writers)
	return nil
}

func (p *page) compareAtFollowers(table *report.Table, ours *cluster, theirs *etcd.Cluster) error {
	w := write{atFollower, 1}
	all, err := p.runRounds(writeRounds, p.writeTo("Doorward", ours, w), p.writeToEtcd(theirs.FollowerDoor(p.ctx), 1))
	if err == nil {
		w.addRow(table, all)
	}
	return err
}

func (p *page) writeToEtcd(door bench.Door, writers int) product {
	return product{door.Name, func() (sample, error) {
		r, err := p.planWrites(writers).Drive(p.ctx, door, writers)
		if err != nil {
			return sample{}, err
		}
		return newSample(r, 0), nil
	}}
}

// withEtcd runs an etcd cluster during use.
func (p *page) withEtcd(connections int, use func(*etcd.Cluster) error) (err error) {
	program, err := p.findProgram("etcd")
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "doorward-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	cluster, err := etcd.Start(p.ctx, program, dir, connections)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	return use(cluster)
}
