package clustertest

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/peer"
)

// expectAddresses fails unless the leader has each node at its host, and each accepts a change.
func (w *World) expectAddresses(nodes []*Node) {
	w.t.Helper()
	configured := map[string]string{}
	for _, m := range w.Leader().Status().Log.Members {
		configured[m.ID] = m.Address
	}
	for _, n := range nodes {
		if configured[n.ID()] != n.host {
			w.t.Errorf("the node at %s is configured at %q", n.host, configured[n.ID()])
		}
		n.MustCreate("at-" + n.host)
	}
}

func TestACopyOfARunningNodeStops(t *testing.T) {
	for name, isLeader := range map[string]bool{"of a follower": false, "of the leader": true} {
		t.Run(name, func(t *testing.T) {
			within(t, 3, Gossiping, func(t *testing.T, w *World) {
				members, original := w.nodes, w.Follower()
				original.Stop()
				disk := original.Copy()
				original.Restart()
				time.Sleep(5 * time.Second)
				if isLeader {
					if err := w.Change(peer.Transfer, original); err != nil {
						t.Fatal(err)
					}
				}
				duplicate := w.Add()
				duplicate.Stop()
				duplicate.PutBack(disk)
				duplicate.start()
				w.Await("the copy stops", time.Minute, func() bool { return !duplicate.running() })
				duplicate.Close()
				_, restarted := cluster.Open(duplicate.cfg)
				for _, err := range []error{duplicate.err, restarted} {
					if !errors.Is(err, peer.ErrDuplicate) || !strings.Contains(err.Error(), "set-aside") {
						t.Errorf("the copy reports %v", err)
					}
				}
				if _, err := os.Stat(filepath.Join(duplicate.cfg.Dir, "raft.db")); err != nil {
					t.Errorf("the copy has lost its data: %v", err)
				}
				time.Sleep(noticed)
				w.expectAddresses(members)
			})
		})
	}
}

func TestTwoNodesSwapTheirAddresses(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		a, b := w.Node(1), w.Node(2)
		a.Stop()
		b.Stop()
		a.cfg.Dir, b.cfg.Dir = b.cfg.Dir, a.cfg.Dir
		a.start()
		b.start()
		time.Sleep(noticed)
		w.expectAddresses(w.nodes)
	})
}

func TestANodeThatRespondsUnderTwoNamesIsNoCopy(t *testing.T) {
	within(t, 3, nil, func(t *testing.T, w *World) {
		n := w.Follower()
		n.Stop()
		former := n.host
		n.host = "renamed"
		n.cfg.Listen, n.cfg.Carrier = n.host, carrier{w.net, n.host}
		n.start()
		w.net.mu.Lock()
		w.net.listeners[former] = w.net.listeners[n.host]
		w.net.mu.Unlock()
		time.Sleep(noticed)
		w.expectAddresses(w.nodes)
	})
}
