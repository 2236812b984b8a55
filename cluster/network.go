package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/raft"
)

// raftNetwork carries the log over the mesh.
type raftNetwork struct {
	net.Listener
	store *store
}

// DialPeer connects to a node under the newest address that is known.
func (r raftNetwork) DialPeer(ctx context.Context, id, address string) (net.Conn, error) {
	return r.store.dialMember(ctx, mesh.Raft, id, address)
}

// dialMember connects to a member at the newest address that is known; without an id,
// to whoever is at the address.
func (n *store) dialMember(ctx context.Context, p mesh.Protocol, id, configured string) (net.Conn, error) {
	address := n.book.Lookup(id, configured)
	conn, err := n.mesh.Dial(ctx, p, id, address)
	if err != nil {
		n.book.Missed(id, address)
		return nil, err
	}
	return conn, nil
}

// openMesh binds the port and returns the part of it that carries the log.
func (n *store) openMesh(id string) (_ raft.Network, err error) {
	n.mesh, err = mesh.New(mesh.Config{
		Was: n.was, Reconciled: n.past.Reconciled,
		ID: id, Cluster: n.clusterID, History: n.currentHistory, Contradicted: n.past.RecordDivergence, Listen: n.cfg.Listen, Advertise: n.cfg.Advertise,
		TLS: n.cfg.TLS, Admitted: n.admitted, Replaced: n.isReplaced, Site: n.site, API: n.cfg.API, Carrier: n.cfg.Carrier, Logger: n.log,
	})
	if err != nil {
		return nil, err
	}
	n.pool = peer.NewPool(func(ctx context.Context, id, address string) (net.Conn, error) {
		return n.dialMember(ctx, mesh.RPC, id, address)
	})
	n.copies = peer.NewCopyPool(func(ctx context.Context, id, address string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
		defer cancel()
		return n.dialMember(ctx, mesh.RPC, id, address)
	})
	return raftNetwork{n.mesh.Listener(mesh.Raft), n}, nil
}

// clusterID returns the cluster that the node belongs to, empty if none.
func (n *store) clusterID() string {
	if k := n.keys.Load(); k != nil {
		return k.cluster
	}
	return ""
}

// meetLoop asks at the addresses that the operator named who lives there, as long
// as this node knows of no leader, and tells the leader where this node lives.
func (n *membership) meetLoop(ctx context.Context) error {
	for {
		changed := n.raft.Changed()
		if leader, _ := n.raft.Leader(); leader == "" {
			n.meetPeers(ctx)
		} else if err := n.announce(ctx); err != nil && ctx.Err() == nil {
			n.log.Warn("cannot report this node's address to the leader", "error", err)
		}
		n.mesh.Remember(n.memberAddresses())
		pause := time.NewTimer(n.cfg.MeetEvery)
		select {
		case <-changed:
		case <-pause.C:
		case <-ctx.Done():
		}
		pause.Stop()
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

// memberAddresses returns those that the configuration has.
func (n *membership) memberAddresses() (all []string) {
	for _, m := range n.raft.Status().Members {
		all = append(all, m.Address)
	}
	return all
}

// meetPeers asks everywhere. Whoever belongs to this cluster can also say whether
// this node still does: a member that was taken out while it was away hears
// nothing from the others any more.
func (n *membership) meetPeers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
	defer cancel()
	members := n.raft.Status().Members
	addresses := append([]string(nil), n.cfg.Peers...)
	for _, m := range members {
		addresses = append(addresses, m.Address)
	}
	for _, address := range addresses {
		if address == n.mesh.Address() || n.clusterID() == "" {
			continue
		}
		card, err := n.pool.Meet(ctx, address)
		if gone, is := errors.AsType[*mesh.RemovedError](err); is && gone.Node == n.ID() {
			n.wasRemoved(address)
			return
		}
		if err != nil || card.Cluster != n.clusterID() {
			continue
		}
		m, _ := member(members, card.ID)
		n.book.Learn(card.ID, address, m.Address)
		if len(members) == 0 {
			continue // not let in yet
		}
		err = n.pool.Change(ctx, card.ID, address, peer.Change{Op: peer.Announce, ID: n.ID(), Address: n.mesh.Address()})
		n.stopIfDuplicate(err)
		if isNoMember(err, n.ID()) {
			n.wasRemoved(card.ID)
			return
		}
	}
}

// wasRemoved ends this node, because another one says that it is no member any longer.
func (n *membership) wasRemoved(says string) {
	n.log.Error("node was removed from its cluster", "node", n.ID(), "says", says)
	if err := n.markRemoved(); err != nil {
		n.log.Error("cannot record that the node was removed", "error", err)
	}
}

// announce makes the configuration say where this node lives, if it says otherwise.
func (n *membership) announce(ctx context.Context) error {
	members := n.raft.Status().Members
	for _, m := range members {
		if m.ID != n.ID() || m.Address == n.mesh.Address() {
			continue
		}
		err := n.Change(ctx, peer.Change{Op: peer.Announce, ID: n.ID(), Address: n.mesh.Address()})
		if err != nil {
			n.stopIfDuplicate(err)
			return fmt.Errorf("cluster: announce: %w", err)
		}
		n.log.Info("address changed", "node", n.ID(), "from", m.Address, "to", n.mesh.Address())
	}
	return nil
}
