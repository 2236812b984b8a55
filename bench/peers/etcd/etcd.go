// Package etcd runs three processes of etcd on loopback and writes into them, for
// comparison. Start with [Start].
package etcd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/grpclog"

	"github.com/doorward/doorward/bench"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
)

// nodes is how many there are.
const nodes = 3

// valueSize is the length of what is written: that of the entry that makes a user.
const valueSize = 160

// The names of the doors before and after [Cluster.Authenticate].
const Plain, Authenticated = "etcd", "etcd with authentication"

// keyPrefix begins each key that a door writes.
const keyPrefix = "bench-"

// Cluster is a running etcd.
type Cluster struct {
	Version string
	name    string // of its doors
	runs    []*process.Process
	clients []*clientv3.Client // to the leader

	follower *clientv3.Client

	addresses [nodes]string // for clients
	starts    [nodes]func() (*process.Process, error)
}

// Start makes a cluster of a program in a directory, and connects so many times to its leader.
// On error nothing is left running.
func Start(ctx context.Context, program, dir string, connections int) (_ *Cluster, err error) {
	c := &Cluster{name: Plain}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	var members string
	var clients, peers [nodes]string
	for i := range nodes {
		if clients[i], err = freeport.Address(); err != nil {
			return nil, err
		}
		if peers[i], err = freeport.Address(); err != nil {
			return nil, err
		}
		members += fmt.Sprintf(",n%d=http://%s", i, peers[i])
	}
	for i := range nodes {
		name := fmt.Sprint("n", i)
		c.starts[i] = func() (*process.Process, error) {
			return process.Start(ctx, filepath.Join(dir, name+".log"), nil, program, "--name", name, "--data-dir", filepath.Join(dir, name),
				"--listen-client-urls", "http://"+clients[i], "--advertise-client-urls", "http://"+clients[i],
				"--listen-peer-urls", "http://"+peers[i], "--initial-advertise-peer-urls", "http://"+peers[i],
				"--initial-cluster", members[1:], "--initial-cluster-state", "new", "--logger", "zap", "--log-level", "error")
		}
		run, err := c.starts[i]()
		if err != nil {
			return nil, err
		}
		c.runs = append(c.runs, run)
	}
	c.addresses = clients
	leader, err := c.leader(ctx, clients[:])
	if err != nil {
		return nil, err
	}
	for range connections {
		to, err := connect(leader)
		if err != nil {
			return nil, err
		}
		c.clients = append(c.clients, to)
	}
	c.follower, err = connect(clients[(slices.Index(clients[:], leader)+1)%nodes])
	return c, err
}

// gRPC's logger can be set only before the first connection.
func init() { grpclog.SetLoggerV2(grpclog.NewLoggerV2(discard{}, discard{}, discard{})) }

func connect(address string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: []string{address}, DialTimeout: 5 * time.Second})
}

type discard struct{}

func (discard) Write(b []byte) (int, error) { return len(b), nil }

// leader waits until there is one, and returns its address.
func (c *Cluster) leader(ctx context.Context, addresses []string) (leader string, err error) {
	err = c.runs[0].Until(ctx, func() error {
		for _, address := range addresses {
			to, err := connect(address)
			if err != nil {
				return err
			}
			asked, cancel := context.WithTimeout(ctx, time.Second)
			status, err := to.Status(asked, address)
			cancel()
			to.Close()
			if err != nil {
				return err
			}
			if c.Version = status.Version; status.Leader == status.Header.MemberId {
				leader = address
				return nil
			}
		}
		return errors.New("no node leads")
	})
	return leader, err
}

// Door writes a key that is new each time.
func (c *Cluster) Door(ctx context.Context) bench.Door { return c.newDoor(ctx, c.clients...) }

// FollowerDoor is [Cluster.Door] at a follower.
func (c *Cluster) FollowerDoor(ctx context.Context) bench.Door { return c.newDoor(ctx, c.follower) }

func (c *Cluster) newDoor(ctx context.Context, clients ...*clientv3.Client) bench.Door {
	var n atomic.Uint64
	run, value := rand.Text()[:6], string(make([]byte, valueSize))
	return bench.Door{Name: c.name, Ask: func(worker int, _ uint64) error {
		_, err := clients[worker%len(clients)].Put(ctx, fmt.Sprintf("%s%s-%d", keyPrefix, run, n.Add(1)), value)
		return err
	}}
}

// Close ends the cluster.
func (c *Cluster) Close() (err error) {
	if c.follower != nil {
		err = c.follower.Close()
	}
	for _, to := range c.clients {
		err = errors.Join(err, to.Close())
	}
	for _, run := range c.runs {
		err = errors.Join(err, run.Stop())
	}
	return err
}
