package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/peers/etcd"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/iam"
)

// release is the folder into which `make latest-release` builds, and releaseName its version.
const release, releaseName = "f8a1b658", "0.22"

// changeDoors are the operations of the section at one product, in the order of changeRows.
type changeDoors struct {
	name  string
	doors []bench.Door
}

var changeRows = []string{"AssumeRole", "AssumeRole with a session policy", "PutUserPolicy"}

// changeSection compares writes to three nodes with the last release and with etcd. The last door is at a follower.
func changeSection(p *page) (err error) {
	b := bench.Write{Nodes: 3, Writers: []int{comparedWriters}, For: 2 * time.Second, Progress: bench.Progress{To: os.Stderr}}
	var all []changeDoors
	for _, build := range [][2]string{{"Doorward", p.doorward}, {releaseName, filepath.Join(filepath.Dir(p.doorward), release, "doorward")}} {
		b.Program = build[1]
		store, done, failed := b.Store(p.ctx)
		if failed != nil {
			return failed
		}
		defer func() { err = errors.Join(err, done()) }()
		doors, failed := p.openChangeDoors(b, store)
		if failed != nil {
			return failed
		}
		all = append(all, changeDoors{build[0], doors})
	}
	return p.withEtcd(32, func(cluster *etcd.Cluster) error {
		put := cluster.Door(p.ctx)
		return p.compareChanges(b, append(all, changeDoors{"etcd", []bench.Door{put, put, put, cluster.FollowerDoor(p.ctx)}}))
	})
}

func (p *page) compareChanges(b bench.Write, all []changeDoors) error {
	compare := func(door, writers int, unit report.Unit, value func(*load.Result) float64) ([]report.Figure, error) {
		var contestants []contestant
		for _, product := range all {
			contestants = append(contestants, contestant{product.name, func() (float64, error) {
				r, err := b.Drive(p.ctx, product.doors[door], writers)
				if err != nil {
					return 0, err
				}
				return value(r), nil
			}})
		}
		return p.alternate(5, unit, contestants...)
	}
	table := p.figures.Add("changes")
	for door, name := range changeRows {
		figures, err := compare(door, comparedWriters, report.PerSecond, (*load.Result).PerSecond)
		if err != nil {
			return err
		}
		table.Row(name, figures...)
	}
	b.For /= 4
	figures, err := compare(len(changeRows), 1, report.Nanoseconds, func(r *load.Result) float64 { return float64(r.Latency.ValueAtPercentile(50)) })
	table.Row("one client at a follower, p50", figures...)
	return err
}

func rootKey(store *stores.Store) sigv4.Credentials {
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(store.AccessKey), Secret: store.Secret}
}

// openChangeDoors returns doors whose connections end with the store.
func (p *page) openChangeDoors(b bench.Write, store *stores.Store) ([]bench.Door, error) {
	const users = 4 * comparedWriters // so that concurrent calls change different users
	leader, err := b.Leader(p.ctx, store)
	if err != nil {
		return nil, err
	}
	term, err := store.AwaitTerm(p.ctx)
	if err != nil {
		return nil, err
	}
	admin, err := bench.NewAPI(store.Nodes[term.Node].API, rootKey(store), comparedWriters)
	for n := 0; n < users && err == nil; n++ {
		err = admin.Call(p.ctx, "iam", "CreateUser", nil, "UserName", fmt.Sprint("holder", n))
	}
	if err != nil {
		return nil, err
	}
	var calls atomic.Uint64
	policies := admin.Door(p.ctx, "PutUserPolicy", "iam", "PutUserPolicy", func() []string {
		return []string{"UserName", fmt.Sprint("holder", calls.Add(1)%users), "PolicyName", "table", "PolicyDocument", workload.TablePolicy(rand.Text())}
	})
	follower, err := bench.NewAPI(store.Nodes[(term.Node+1)%len(store.Nodes)].API, rootKey(store), 1)
	if err != nil {
		return nil, err
	}
	return []bench.Door{leader.Roles, leader.Narrowed, policies, bench.Users(p.ctx, "CreateUser at a follower", follower)}, nil
}
