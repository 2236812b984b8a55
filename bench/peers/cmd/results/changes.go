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
const release, releaseName = "89ab8c4f", "0.23"

// changeDoors are the operations of one product, in the order of changeRows.
type changeDoors struct {
	name  string
	doors []bench.Door
}

// changeRows are the names of the doors. The last one is at a follower, and the part write lacks the last two.
var changeRows = []string{"AssumeRole, 128 writers", "AssumeRole with a policy, 128 writers", "PutUserPolicy, 128 writers", "one writer at a follower, p50"}

// changeSection compares further writes to three nodes with etcd.
func changeSection(p *page) error {
	return p.withChangeDoors("Doorward", p.doorward, func(ours changeDoors) error {
		return p.withBothEtcds(func(plain, authenticated *etcd.Cluster) error {
			return p.compareChanges("changes", 2, ours, p.openEtcdDoors(plain), p.openEtcdDoors(authenticated))
		})
	})
}

// releaseChangeSection compares writes to three nodes with the last release.
func releaseChangeSection(p *page) error {
	return p.withChangeDoors("Doorward", p.doorward, func(ours changeDoors) error {
		return p.withChangeDoors(releaseName, p.findRelease(), func(released changeDoors) error {
			return p.compareChanges("release-changes", 0, ours, released)
		})
	})
}

func (p *page) findRelease() string {
	return filepath.Join(filepath.Dir(p.doorward), release, "doorward")
}

func newChangeLoad(program string) bench.Write {
	return bench.Write{Program: program, Nodes: 3, Writers: []int{comparedWriters}, For: 2 * time.Second, Progress: bench.Progress{To: os.Stderr}}
}

// withChangeDoors runs a store during use.
func (p *page) withChangeDoors(name, program string, use func(changeDoors) error) error {
	b := newChangeLoad(program)
	store, done, err := b.Store(p.ctx)
	if err != nil {
		return err
	}
	doors, err := p.openChangeDoors(b, store)
	if err == nil {
		err = use(changeDoors{name, doors})
	}
	return errors.Join(err, done())
}

func (p *page) openEtcdDoors(cluster *etcd.Cluster) changeDoors {
	put := cluster.Door(p.ctx)
	return changeDoors{put.Name, []bench.Door{put, put, put, cluster.FollowerDoor(p.ctx)}}
}

// compareChanges measures the rows from first on.
func (p *page) compareChanges(name string, first int, all ...changeDoors) error {
	table := p.figures.Add(name)
	for door := first; door < len(changeRows); door++ {
		b, writers := newChangeLoad(""), comparedWriters
		unit, value := report.PerSecond, (*load.Result).PerSecond
		if door == len(changeRows)-1 {
			b.For /= 4
			writers = 1
			unit, value = report.Nanoseconds, func(r *load.Result) float64 { return float64(r.Latency.ValueAtPercentile(50)) }
		}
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
		figures, err := p.alternate(5, unit, contestants...)
		if err != nil {
			return err
		}
		table.Row(changeRows[door], figures...)
	}
	return nil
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
