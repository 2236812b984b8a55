package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/load"
	"github.com/doorward/doorward/bench/report"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/bench/workload"
	"github.com/doorward/doorward/iam"
)

// The calls that write to a cluster.
const (
	logEntry         = "log entry"
	overHTTP         = "log entry over HTTP"
	createUser       = "CreateUser"
	assumeRole       = "AssumeRole"
	assumeWithPolicy = "AssumeRole with a policy"
	putUserPolicy    = "PutUserPolicy"
	atFollower       = "CreateUser at a follower"
)

const maxWriters = 1024

// write is a call that some writers repeat.
type write struct {
	call    string
	writers int
}

func (w write) String() string { return fmt.Sprintf("%s, %d writers", w.call, w.writers) }

// addRow compares the rates of the products, or their latencies at a follower.
func (w write) addRow(table *report.Table, all []series) {
	if w.call == atFollower {
		table.Row("one writer at a follower, p50", p50Metric.compare(all...)...)
		return
	}
	table.Row(w.String(), rateMetric.compare(all...)...)
}

// planWrites returns the load of one round.
func (p *page) planWrites(writers int) bench.Write {
	if p.short || writers < 128 {
		return bench.Write{For: 500 * time.Millisecond}
	}
	return bench.Write{For: 1500 * time.Millisecond}
}

// cluster is a store of three nodes.
type cluster struct {
	store  *stores.Store
	leader *bench.Leader
	doors  map[string]*bench.Door // by call
}

// withCluster runs a cluster of a program during use.
func (p *page) withCluster(program string, use func(*cluster) error) (err error) {
	b := bench.Write{Program: program, Nodes: 3, Writers: []int{maxWriters}}
	store, done, err := b.Store(p.ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	l, err := b.Leader(p.ctx, store)
	if err != nil {
		return err
	}
	defer l.Close()
	c := &cluster{store, l, map[string]*bench.Door{logEntry: &l.Log, overHTTP: &l.Bare, createUser: &l.Users, assumeRole: &l.Roles, assumeWithPolicy: &l.Narrowed}}
	if err := p.openChangeDoors(c); err != nil {
		return err
	}
	return use(c)
}

func rootKey(store *stores.Store) sigv4.Credentials {
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(store.AccessKey), Secret: store.Secret}
}

// openChangeDoors adds the doors that [bench.Leader] lacks. Their connections end with the store.
func (p *page) openChangeDoors(c *cluster) error {
	const writers, users = 128, 4 * 128 // so that concurrent calls change different users
	term, err := c.store.AwaitTerm(p.ctx)
	if err != nil {
		return err
	}
	admin, err := bench.NewAPI(c.store.Nodes[term.Node].API, rootKey(c.store), writers)
	if err != nil {
		return err
	}
	err = load.Plan{Workers: 16, Calls: users, For: time.Hour}.Run(p.ctx, func(_ int, n uint64) error {
		return admin.Call(p.ctx, "iam", "CreateUser", nil, "UserName", fmt.Sprint("holder", n))
	}).Err
	if err != nil {
		return err
	}
	admin.Close() // the node would close the idle connections before the first round
	var calls atomic.Uint64
	c.doors[putUserPolicy] = new(admin.Door(p.ctx, putUserPolicy, "iam", "PutUserPolicy", func() []string {
		return []string{"UserName", fmt.Sprint("holder", calls.Add(1)%users), "PolicyName", "table", "PolicyDocument", workload.TablePolicy(rand.Text())}
	}))
	follower, err := bench.NewAPI(c.store.Nodes[(term.Node+1)%len(c.store.Nodes)].API, rootKey(c.store), 1)
	if err != nil {
		return err
	}
	c.doors[atFollower] = new(bench.Users(p.ctx, atFollower, follower))
	return nil
}

// readCPUTime returns the sum of all nodes.
func (c *cluster) readCPUTime() (sum time.Duration, _ error) {
	for node := range c.store.Nodes {
		used, err := c.store.ReadCPUTime(node)
		if err != nil {
			return 0, err
		}
		sum += used
	}
	return sum, nil
}

// writeTo returns a product that repeats each round that an election interrupts.
func (p *page) writeTo(name string, c *cluster, w write) product {
	return product{name, func() (s sample, err error) {
		err = c.leader.Measure(p.ctx, func() error {
			before, err := c.readCPUTime()
			if err != nil {
				return err
			}
			door := *c.doors[w.call]
			if p.short {
				door.Ready = nil // signing ahead takes longer than the round
			}
			r, err := p.planWrites(w.writers).Drive(p.ctx, door, w.writers)
			if err != nil {
				return err
			}
			after, err := c.readCPUTime()
			s = newSample(r, after-before)
			return err
		})
		return s, err
	}}
}
