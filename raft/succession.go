package raft

// This file decides when a node asks for an election, and whether it answers one that comes
// early. It makes failover take less than a second, where the library alone takes up to three
// heartbeat time-outs, and more after a split vote. It is safe, because it touches nothing
// that the safety of Raft rests on (section numbers of the extended paper, Ongaro and
// Ousterhout 2014):
//
//   - When a follower stands is a matter of timing, and safety does not depend on timing (5.6).
//   - Who may win is decided by two rules, which the library goes on applying: one vote in a
//     term, written to the disk before the answer (5.2), and none for a candidate whose log is
//     less up to date (5.4.1).
//   - That a server which hears a leader disregards requests for votes is no such rule. It keeps
//     servers that were removed from disturbing the others (6). Here it holds for as long as the
//     leader is heard; one that was silent for three quarters of the time-out is disregarded
//     itself (release in transport.go).
//   - Reads do not count on a leader's lease, which an early election would break: each round
//     asks a majority (8; read.go).

import (
	"context"
	"slices"
	"time"

	hraft "github.com/hashicorp/raft"
)

// succeed has this node ask for an election when its turn has come.
//
// By itself the library looks every one to two heartbeat time-outs whether it has heard
// the leader for one, so it may notice after three that it has not. Two followers who
// notice in the same moment split the vote, and then all of them wait once more. Here
// every voter has a turn of its own: the library is told to wait for twice as long as it
// ever should, and told to look when there is something to see.
func (n *Node) succeed(ctx context.Context) {
	began, timeout := time.Now(), 2*n.cfg.Heartbeat
	for {
		changed := n.changes.wait()
		next, look := n.patience(began)
		if next != timeout {
			if err := n.setHeartbeatTimeout(next); err != nil {
				n.log.Error("cannot change the election timeout", "error", err)
			}
			timeout = next
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-time.After(look):
		}
	}
}

// patience returns the heartbeat time-out that the library should have now, and when to
// ask again. If it becomes shorter, a follower looks at once.
func (n *Node) patience(began time.Time) (timeout, again time.Duration) {
	if n.raft.State() != hraft.Follower {
		return n.cfg.Heartbeat, n.cfg.Heartbeat
	}
	heard := n.raft.LastContact()
	if heard.Before(began) {
		heard = began
	}
	if left := n.turn() - time.Since(heard); left > 0 {
		return 2 * n.cfg.Heartbeat, left
	}
	return n.cfg.Heartbeat, n.cfg.Heartbeat
}

// lost implements gate. A heartbeat comes at least every fifth of the time-out, so whoever
// asks for votes after all of it finds that the others have missed some too.
func (n *Node) lost() hraft.ServerAddress {
	r, err := n.ready()
	if err != nil || r.State() != hraft.Follower || time.Since(r.LastContact()) < 3*n.cfg.Heartbeat/4 {
		return ""
	}
	leader, _ := r.LeaderWithID()
	return leader
}

// turn is how long this node hears nothing before it asks for an election: the heartbeat
// time-out, and a quarter of it for each voter whose turn is before. Two nodes last heard
// the leader less than that apart, so their turns do not come at once. Who has the only
// vote waits for nobody.
func (n *Node) turn() time.Duration {
	var voters []string
	for _, s := range n.raft.GetConfiguration().Configuration().Servers {
		if s.Suffrage == hraft.Voter {
			voters = append(voters, string(s.ID))
		}
	}
	if len(voters) == 1 && voters[0] == n.id {
		return 0
	}
	slices.Sort(voters)
	place, _ := slices.BinarySearch(voters, n.id)
	return n.cfg.Heartbeat + time.Duration(place)*n.cfg.Heartbeat/4
}

// setHeartbeatTimeout changes the library's heartbeat timeout. The library requires an election timeout of at least that.
func (n *Node) setHeartbeatTimeout(timeout time.Duration) error {
	return n.reloadConfig(func(c *hraft.ReloadableConfig) {
		c.HeartbeatTimeout, c.ElectionTimeout = timeout, max(timeout, n.cfg.Election)
	})
}
