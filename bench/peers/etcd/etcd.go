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

// The names of the doors.
const OwnConnections, SharedConnections = "etcd", "etcd, shared"

// Shared is the number of connections that the writers of [Cluster.SharedDoor] share.
const Shared = 32

// keyPrefix begins each key that a door writes.
const keyPrefix = "bench-"

// Cluster is a running etcd.
type Cluster struct {
	Version  string
	password string // of all users; empty until authentication is enabled
	runs     []*process.Process
	clients  []*clientv3.Client // to the leader

	follower *clientv3.Client

	addresses [nodes]string // for clients
	starts    [nodes]func() (*process.Process, error)
}

// Start makes a cluster of a program in a directory, enables authentication, and connects so many times to its leader.
// On error nothing is left running.
func Start(ctx context.Context, program, dir string, connections int) (_ *Cluster, err error) {
	c := &Cluster{}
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
				"--initial-cluster", members[1:], "--initial-cluster-state", "new", "--logger", "zap", "--log-level", "error",
				"--bcrypt-cost", "4", "--auth-token-ttl", "3600") // signing in is not measured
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
	if err := c.enableAuthentication(ctx, leader); err != nil {
		return nil, err
	}
	for range connections {
		to, err := c.connect(leader, writer)
		if err != nil {
			return nil, err
		}
		c.clients = append(c.clients, to)
	}
	c.follower, err = c.connect(clients[(slices.Index(clients[:], leader)+1)%nodes], writer)
	return c, err
}

// gRPC's logger can be set only before the first connection.
func init() { grpclog.SetLoggerV2(grpclog.NewLoggerV2(discard{}, discard{}, discard{})) }

type discard struct{}

func (discard) Write(b []byte) (int, error) { return len(b), nil }

// leader waits until there is one, and returns its address.
func (c *Cluster) leader(ctx context.Context, addresses []string) (leader string, err error) {
	err = c.runs[0].Until(ctx, func() error {
		for _, address := range addresses {
			to, err := c.connect(address, root)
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

// Door writes a key that is new each time. Each writer has its own connection, if [Start] has opened enough.
func (c *Cluster) Door(ctx context.Context) bench.Door {
	return newDoor(ctx, OwnConnections, c.clients...)
}

// SharedDoor is [Cluster.Door] with [Shared] connections, over which gRPC combines the requests of several writers.
func (c *Cluster) SharedDoor(ctx context.Context) bench.Door {
	return newDoor(ctx, SharedConnections, c.clients[:Shared]...)
}

// FollowerDoor is [Cluster.Door] at a follower.
func (c *Cluster) FollowerDoor(ctx context.Context) bench.Door {
	return newDoor(ctx, OwnConnections, c.follower)
}

func newDoor(ctx context.Context, name string, clients ...*clientv3.Client) bench.Door {
	var n atomic.Uint64
	run, value := rand.Text()[:6], string(make([]byte, valueSize))
	return bench.Door{Name: name, Ask: func(worker int, _ uint64) error {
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
