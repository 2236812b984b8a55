package recovery

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/raft"
)

// ErrQuorum rejects a restore or recovery while the cluster is running, because the result would be a split brain.
var ErrQuorum = errors.New("the store is still running")

// Probe queries the known nodes of a cluster before a new generation replaces it. It presents no history, so it raises no alarm.
type Probe struct {
	Cluster string
	Address string   // of the new generation's first node
	Members []Member // of the cluster, as last known
	Peers   []string // addresses of other nodes, as configured by the operator
	TLS     *pki.Files
	Carrier mesh.Carrier
	Timeout time.Duration
}

// IsDrill reports whether the new generation is isolated: no node or sidecar has its address, and it contacts no node.
func (p *Probe) IsDrill() bool {
	return len(p.Peers) == 0 && !slices.ContainsFunc(p.Members, func(m Member) bool { return m.Address == p.Address })
}

// CheckNoQuorum returns [ErrQuorum] if a node has a leader, or a majority of the voters responds. Nodes that another
// generation has superseded do not count.
func (p *Probe) CheckNoQuorum(ctx context.Context) error {
	var running []string
	voting := map[string]bool{} // responded, by ID
	for _, m := range p.Members {
		if m.Voter {
			voting[m.ID] = false
		}
	}
	hasLeader, votes := false, 0
	for _, r := range p.queryAll(ctx) {
		if r.Err != nil || r.Value.Epoch == 0 || r.Value.Successor.Began != 0 {
			continue
		}
		running, hasLeader = append(running, r.Member.Address), hasLeader || r.Value.Leader != ""
		if counted, votesHere := voting[r.Value.ID]; votesHere && !counted {
			voting[r.Value.ID] = true
			votes++
		}
	}
	if !hasLeader && votes <= len(voting)/2 {
		return nil
	}
	return fmt.Errorf("%w: a quorum responds at %s, so nothing was changed", ErrQuorum, strings.Join(running, ", "))
}

func (p *Probe) queryAll(ctx context.Context) peer.Responses[peer.Health] {
	addresses := slices.Clone(p.Peers)
	for _, m := range p.Members {
		addresses = append(addresses, m.Address)
	}
	slices.Sort(addresses)
	var nodes []raft.Member
	for _, address := range slices.Compact(addresses) {
		nodes = append(nodes, raft.Member{Address: address})
	}
	caller := mesh.Config{ID: "recovery-" + strings.ToLower(rand.Text()), Cluster: func() string { return p.Cluster }, TLS: p.TLS, Carrier: p.Carrier}
	pool := peer.NewPool(func(ctx context.Context, _, address string) (net.Conn, error) {
		conn, err := mesh.Dial(ctx, caller, mesh.RPC, "", address)
		if err != nil {
			return nil, err
		}
		return conn, nil
	})
	defer pool.Close()
	return peer.QueryAll(ctx, nodes, p.Timeout, func(ctx context.Context, m raft.Member) (peer.Health, error) {
		return pool.Health(ctx, "", m.Address)
	})
}
