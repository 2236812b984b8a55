package raft

// This file handles a disk that does not complete a write. The node never stops for that: a process whose disk hangs often cannot
// exit, and a paused disk usually resumes. It reports the stall and waits.
//
// A stalled leader would never be replaced, because its heartbeats come from goroutines that do not wait for the disk
// (hashicorp/raft#503). So it falls silent (stepdown.go), but only if the other voters can elect a leader without it.

import (
	"context"
	"fmt"
	"time"

	hraft "github.com/hashicorp/raft"
)

// stall is a disk operation that has exceeded Config.StallLimit.
type stall struct {
	since   time.Time
	yielded bool // this node was the leader, and has fallen silent
}

// StalledSince returns when the write began that the log has been waiting for, or zero if none has exceeded Config.StallLimit.
// It does not access the disk.
func (n *Node) StalledSince() time.Time {
	if s := n.stall.Load(); s != nil {
		return s.since
	}
	return time.Time{}
}

// TimeWrite runs a write of the state machine under the watchdog. While that write hangs, a busy leader appends nothing more, so the
// log alone would not show the stall. The time starts again whenever isProgressing returns true, which must not block.
func (n *Node) TimeWrite(op DiskOp, write func(), isProgressing func() bool) {
	o := &operation{op: op, began: time.Now(), isProgressing: isProgressing}
	n.disk.begin(o)
	defer n.disk.end(o)
	write()
}

// isStalled implements gate.
func (n *Node) isStalled() bool { return n.stall.Load() != nil }

// hasYielded reports whether this node has given up its leadership, although the library may be blocked and not know it.
func (n *Node) hasYielded() bool {
	s := n.stall.Load()
	return s != nil && s.yielded
}

// role returns the state of the library, corrected by [Node.hasYielded].
func (n *Node) role() hraft.RaftState {
	if n.hasYielded() {
		return hraft.Follower
	}
	return n.raft.State()
}

// CheckDisk returns [ErrDiskStalled] if callers should use another node. A stalled node that is still the leader has no
// replacement, so its callers wait for the disk.
func (n *Node) CheckDisk() error {
	if n.isStalled() && !n.IsLeader() {
		return ErrDiskStalled
	}
	return nil
}

// watchStalls is the only writer of n.stall. It never accesses the disk.
func (n *Node) watchStalls(ctx context.Context) {
	tick := time.NewTicker(n.cfg.StallWarning / 5)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			n.checkStall(time.Now())
		}
	}
}

func (n *Node) checkStall(now time.Time) {
	worst, waited := n.disk.slow(now)
	if waited >= n.cfg.StallWarning && !worst.warned {
		worst.warned = true // only this goroutine touches it
		n.log.Warn("disk is slow", "op", string(worst.op), "waited", waited)
	}
	switch {
	case waited < n.cfg.StallLimit:
		n.endStall(now)
	case n.disk.ending.Load(): // a node that is shutting down does not wait
		n.fail(fmt.Errorf("%w: %s has not returned for %v", ErrDiskStalled, worst.op, waited.Round(time.Millisecond)))
	default:
		n.continueStall(worst)
	}
}

func (n *Node) endStall(now time.Time) {
	if was := n.stall.Swap(nil); was != nil {
		n.changes.notify()
		n.log.Info("disk responds again", "after", now.Sub(was.since).Round(time.Millisecond))
	}
}

func (n *Node) continueStall(o *operation) {
	was := n.stall.Load()
	is := stall{since: o.began}
	if was != nil {
		is = *was
	}
	if t, hasPeers := n.transport.(*serialTransport); hasPeers && is.yielded {
		t.replication.silence(n.cfg.StallWarning)
	} else if hasPeers && n.IsLeader() && n.isReplaceable() {
		t.replication.silence(silencePeriod)
		is.yielded = true
	}
	if was != nil && is == *was {
		return
	}
	n.stall.Store(&is)
	n.changes.notify()
	n.log.Error("disk stalled; this node waits for it", "op", string(o.op), "since", is.since, "stepping_down", is.yielded)
}

// isReplaceable reports whether the other voters that respond to this leader are a quorum.
func (n *Node) isReplaceable() bool {
	voters, others := 0, 0
	for _, m := range n.members() {
		if !m.Voter {
			continue
		}
		voters++
		if m.ID != n.id && m.Silent == 0 {
			others++
		}
	}
	return others > voters/2
}
