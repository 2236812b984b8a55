package etcd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// KillLeader kills the leader, and returns the time until its successor acknowledges a write. It then restarts the
// node. Like bench.Failover, it polls the other nodes and writes to the new leader directly, so that no client
// timeout adds to the time. The cluster's [Cluster.Door] still leads to the first leader.
func (c *Cluster) KillLeader(ctx context.Context) (time.Duration, error) {
	members := make([]*clientv3.Client, nodes)
	for i := range members {
		err := poll(ctx, func(context.Context) (err error) { // a node that has just started may not accept a user yet
			members[i], err = c.connect(c.addresses[i], root)
			return err
		})
		if err != nil {
			return 0, err
		}
		defer members[i].Close()
	}
	leader, err := awaitAgreement(ctx, members)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if err := c.runs[leader].Kill(); err != nil {
		return 0, err
	}
	survivors := []*clientv3.Client{members[(leader+1)%nodes], members[(leader+2)%nodes]}
	if err := poll(ctx, func(ctx context.Context) error { return writeToLeader(ctx, survivors) }); err != nil {
		return 0, fmt.Errorf("write after the kill: %w", err)
	}
	took := time.Since(began)
	run, err := c.starts[leader]()
	if err != nil {
		return 0, err
	}
	c.runs[leader] = run
	return took, run.Until(ctx, func() error { return dial(c.addresses[leader]) })
}

// awaitAgreement waits until all members have the same leader and have applied the same entries, and returns the leader.
func awaitAgreement(ctx context.Context, members []*clientv3.Client) (leader int, err error) {
	err = poll(ctx, func(ctx context.Context) error {
		var first *clientv3.StatusResponse
		for i, to := range members {
			status, err := to.Status(ctx, to.Endpoints()[0])
			if err != nil {
				return err
			}
			if first == nil {
				first = status
			}
			if status.Leader == 0 || status.Leader != first.Leader || status.RaftAppliedIndex != first.RaftAppliedIndex {
				return errors.New("the members disagree")
			}
			if status.Leader == status.Header.MemberId {
				leader = i
			}
		}
		return nil
	})
	return leader, err
}

func writeToLeader(ctx context.Context, members []*clientv3.Client) error {
	for _, to := range members {
		if status, err := to.Status(ctx, to.Endpoints()[0]); err == nil && status.Leader == status.Header.MemberId {
			_, err = to.Put(ctx, "failover", string(make([]byte, valueSize)))
			return err
		}
	}
	return errors.New("there is no leader")
}

// poll calls try every 2 ms until it succeeds, for at most a minute.
func poll(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		err := try(attempt)
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(2 * time.Millisecond)
	}
}

func dial(address string) error {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	return conn.Close()
}
