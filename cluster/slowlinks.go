package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/doorward/doorward/raft"
)

// maxUnconfirmed is how long a member may fail to confirm its state before its link to the leader counts as broken.
const maxUnconfirmed = 10 * time.Second

// findBrokenLinks compares each member's own report of its leader and freshness with those of the others. A member that responds to
// this node may still be unable to reach the leader.
func (s *Survey) findBrokenLinks() {
	leader := s.findWorkingLeader()
	if leader == nil {
		return
	}
	for i := range s.Members {
		m := &s.Members[i]
		if m == leader || m.Gone != "" || m.Faults.StopsLog() {
			continue
		}
		link := fmt.Sprintf("check the network between %s and the leader at %s, also with large packets (MTU)", m.Address, leader.Address)
		if m.Unconfirmed > maxUnconfirmed && m.Trouble == "" && m.Successor.Began == 0 {
			m.Link = fmt.Sprintf("its state was last confirmed %v ago: %s", m.Unconfirmed.Round(time.Second), link)
		}
		if m.Member.ID == s.Node && (m.Link != "" || m.Leader == "") {
			s.CutOff = "other nodes have a leader, but this node cannot reach it: " + link
		}
	}
}

// findWorkingLeader returns the leader of a member that has recently confirmed its state, or nil. The witness must have confirmed
// it more recently than this node, or it may only be slower to notice that the leader is gone.
func (s *Survey) findWorkingLeader() *MemberState {
	byID := func(id string) int {
		return slices.IndexFunc(s.Members, func(m MemberState) bool { return m.Member.ID == id })
	}
	self := byID(s.Node)
	for _, witness := range s.Members {
		leader := byID(witness.Leader)
		if witness.Gone != "" || witness.Unconfirmed == 0 || witness.Unconfirmed > maxWitnessAge || leader < 0 || self < 0 {
			continue
		}
		if s.Leader != "" || s.Members[self].Unconfirmed > witness.Unconfirmed+maxWitnessAge {
			return &s.Members[leader]
		}
	}
	return nil
}

// maxWitnessAge exceeds the time between two confirmations of a healthy node.
const maxWitnessAge = 3 * confirmEvery

// maxIsolation is how long a leader goes on while a quorum receives its heartbeats, but cannot exchange requests with it.
const maxIsolation = 5 * time.Second

// yieldIfIsolated transfers leadership if the other voters cannot forward writes to this leader. Such writes never enter its log,
// so package raft has nothing to replicate, and cannot notice.
func (n *membership) yieldIfIsolated(ctx context.Context, members []raft.Member) {
	voters, cutOff := 0, 0
	for _, m := range members {
		if !m.Voter {
			continue
		}
		voters++
		h := n.health.get(m.ID)
		isStale := h.caughtUp && h.Unconfirmed > maxWitnessAge && h.Successor.Began == 0
		if m.ID != n.ID() && m.Silent == 0 && (!h.silentSince.IsZero() || isStale) {
			cutOff++
		}
	}
	switch {
	case cutOff <= voters/2:
		n.isolatedSince = time.Time{}
	case n.isolatedSince.IsZero():
		n.isolatedSince = time.Now()
	case time.Since(n.isolatedSince) >= maxIsolation:
		n.isolatedSince = time.Time{}
		n.log.Warn("stepping down: heartbeats reach a quorum, but requests do not")
		ctx, cancel := context.WithTimeout(ctx, n.cfg.Timeout)
		defer cancel()
		if err := n.raft.Transfer(ctx, ""); err != nil {
			n.log.Warn("cannot transfer leadership", "error", err)
		}
	}
}
