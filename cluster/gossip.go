package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/cluster/gossip"
	"github.com/doorward/doorward/iam"
)

// gossiper is this node's part in the gossip.
type gossiper struct {
	*store
	running atomic.Pointer[whispers] // nil while there is none
}

// whispers is the node's part in the gossip, and the keys that it has now.
type whispers struct {
	*gossip.Gossip
	mu   sync.Mutex
	keys iam.Gossip
}

// gossipLoop takes part in the gossip: it finds those members there that it has not
// heard of, and believes what they say about where they live as long as they are met
// there. A port that cannot be had is tried again; the node works without.
func (n *gossiper) gossipLoop(ctx context.Context) error {
	tick := time.NewTicker(n.cfg.ReconcileEvery)
	defer tick.Stop()
	defer func() {
		if g := n.running.Swap(nil); g != nil {
			g.Close()
		}
	}()
	complaint := ""
	for sought := time.Now(); ; {
		g := n.running.Load()
		switch {
		case g != nil && time.Since(sought) >= n.cfg.MeetEvery:
			n.seek(ctx, g)
			sought = time.Now()
		case g == nil && n.View().Store().ClusterID != "":
			if err := n.startGossip(ctx); err != nil && !errors.Is(err, gossip.ErrNoPeer) && err.Error() != complaint {
				complaint = err.Error()
				n.log.Warn("gossip is off, because its port cannot be opened", "error", err)
			}
			sought = time.Time{}
		}
		n.gossipKeys()
		if g := n.running.Load(); g != nil {
			n.book.Hear(g.Members(), n.raft.Status().Members)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (n *gossiper) startGossip(ctx context.Context) error {
	k, now := n.keys.Load(), n.View().Store().Gossip
	host, _, err := net.SplitHostPort(n.mesh.Address())
	if err != nil {
		host = n.mesh.Address()
	}
	var peers []string
	for _, m := range n.raft.Status().Members {
		if m.ID != n.ID() {
			peers = append(peers, n.book.Lookup(m.ID, m.Address))
		}
	}
	g, err := gossip.Start(ctx, gossip.Config{
		ID: n.ID(), Cluster: k.cluster, Address: n.mesh.Address(), Listen: n.cfg.Gossip, Host: host, Peers: peers,
		Keys: k.gossip(now), Carrier: n.cfg.GossipCarrier, Logger: n.log,
	})
	if err != nil {
		return err
	}
	n.running.Store(&whispers{Gossip: g, keys: now})
	return nil
}

// gossip derives the keys of the gossip. While one encryption key replaces another, each
// node encrypts with what its own gives, and all can read it.
func (k *keys) gossip(g iam.Gossip) gossip.Keys {
	var keys gossip.Keys
	for i, root := range k.roots {
		for number := g.Oldest; number <= g.Newest; number++ {
			key := root.Derive(fmt.Sprintf("gossip key %d %s", number, k.cluster), gossip.KeySize)
			keys.Accept = append(keys.Accept, key)
			if i == 0 && number == g.Current {
				keys.Use = key
			}
		}
	}
	return keys
}

// gossipKeys puts the keys into use that the log says, and returns which they are.
func (n *gossiper) gossipKeys() iam.Gossip {
	now := n.View().Store().Gossip
	g, k := n.running.Load(), n.keys.Load()
	if g == nil || k == nil {
		return now
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.keys == now {
		return now
	}
	if err := g.SetKeys(k.gossip(now)); err != nil {
		n.log.Warn("cannot change the gossip keys", "error", err)
		return g.keys
	}
	g.keys = now
	return now
}

// renew has the keys of the gossip derived again.
func (n *gossiper) renew() {
	if g := n.running.Load(); g != nil {
		g.mu.Lock()
		g.keys = iam.Gossip{}
		g.mu.Unlock()
	}
}

// seek meets the gossip of those members that it does not know to be alive.
func (n *gossiper) seek(ctx context.Context, g *whispers) {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
	defer cancel()
	heard := n.Heard()
	for _, m := range n.raft.Status().Members {
		if s := heard[m.ID]; s == gossip.Alive || s == gossip.Suspect {
			continue
		}
		card, err := n.pool.Meet(ctx, n.book.Lookup(m.ID, m.Address))
		if err != nil || card.ID != m.ID || card.Gossip == "" {
			continue
		}
		if err := g.Join(card.Gossip); err != nil {
			n.log.Debug("no gossip with a node", "node", m.ID, "error", err)
		}
	}
}

// Heard returns what the gossip has about each member, empty while there is none.
func (n *gossiper) Heard() map[string]gossip.State {
	g := n.running.Load()
	if g == nil {
		return nil
	}
	states := map[string]gossip.State{n.ID(): gossip.Alive}
	all := make(map[string]gossip.State)
	for _, m := range g.Members() {
		all[m.ID] = m.State
	}
	for _, m := range n.raft.Status().Members {
		if s, ok := all[m.ID]; ok {
			states[m.ID] = s
		}
	}
	return states
}
