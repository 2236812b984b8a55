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
	Members []Member // of the cluster, as last known
	Peers   []string // addresses of other nodes, as configured by the operator
	TLS     *pki.Files
	Carrier mesh.Carrier
	Timeout time.Duration
}

// FindRunning returns the addresses of the nodes that respond. It also returns [ErrQuorum] if a node has a leader, or a majority of
// the voters responds. A rejection is a response. Nodes that another generation has superseded do not count.
func (p *Probe) FindRunning(ctx context.Context) (running []string, err error) {
	voters := slices.DeleteFunc(slices.Clone(p.Members), func(m Member) bool { return !m.Voter })
	silent, hasLeader := slices.Clone(voters), false
	for _, r := range p.queryAll(ctx) {
		address := r.Member.Address
		if removed, is := errors.AsType[*mesh.RemovedError](r.Err); is {
			return append(running, address), fmt.Errorf("%w: it responds at %s, and has removed this node (%s), so nothing was changed", ErrQuorum, address, removed.Node)
		}
		switch {
		case isRejection(r.Err):
			silent = slices.DeleteFunc(silent, func(m Member) bool { return m.Address == address })
		case r.Err == nil && r.Value.Epoch != 0 && r.Value.Successor.Began == 0:
			silent = slices.DeleteFunc(silent, func(m Member) bool { return m.ID == r.Value.ID })
			hasLeader = hasLeader || r.Value.Leader != ""
		default:
			continue
		}
		running = append(running, address)
	}
	if !hasLeader && len(voters)-len(silent) <= len(voters)/2 {
		return running, nil
	}
	return running, fmt.Errorf("%w: a quorum responds at %s, so nothing was changed", ErrQuorum, strings.Join(running, ", "))
}

// isRejection reports whether a node is running, but it or the caller rejects the other's certificate or greeting.
func isRejection(err error) bool {
	return errors.Is(err, mesh.ErrRefused) || errors.Is(err, pki.ErrOtherAuthority) || errors.Is(err, pki.ErrExpired)
}

func (p *Probe) queryAll(ctx context.Context) peer.Responses[peer.Health] {
	addresses := slices.Concat(p.Peers, AddressesOf(p.Members))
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
