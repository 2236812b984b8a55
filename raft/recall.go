package raft

// Election safety relies on each server persisting the entries that it acknowledged and the terms in which it
// voted (sections 5.2 and 5.4 of the extended Raft paper). A server whose disk was rolled back to an older copy
// has lost some of both, and cannot detect that by itself. It therefore queries its peers before it takes part
// in elections, and then votes as if it still had the position that they report. An up-to-date candidate is not
// delayed: a cluster with one such disk elects a leader as usual.

import (
	"bytes"
	"cmp"
	"context"
	"errors"

	hraft "github.com/hashicorp/raft"
)

// Position is a node's term and the end of its log. Only a disk rollback moves it backward.
type Position struct {
	Term    uint64 `json:"term"`     // the latest term that the node has seen, and may have voted in
	LogTerm uint64 `json:"log_term"` // term of the last entry
	Last    uint64 `json:"last"`     // index of the last entry
}

// Lacks reports whether a log that ends at p is less up to date than one that ends at other.
func (p Position) Lacks(other Position) bool {
	return cmp.Or(cmp.Compare(p.LogTerm, other.LogTerm), cmp.Compare(p.Last, other.Last)) < 0
}

// Forgot reports whether a node at p has been rolled back, given that it once reached there: its log or its term
// is older.
func (p Position) Forgot(there Position) bool { return p.Lacks(there) || p.Term < there.Term }

// Furthest merges two positions of a node, taking the more up-to-date log and the higher term.
func (p Position) Furthest(other Position) Position {
	if p.Lacks(other) {
		p.LogTerm, p.Last = other.LogTerm, other.Last
	}
	p.Term = max(p.Term, other.Term)
	return p
}

// Position returns this node's durable position, or zero if the node is not running.
func (n *Node) Position() Position {
	r, err := n.ready()
	if err != nil {
		return Position{}
	}
	p := Position{Term: r.CurrentTerm()}
	if list, err := n.snaps.List(); err == nil && len(list) > 0 {
		p.LogTerm, p.Last = list[0].Term, list[0].Index
	}
	var last hraft.Log
	if index, err := n.logs.LastIndex(); err == nil && index > 0 && n.logs.GetLog(n.durable(index), &last) == nil {
		p = p.Furthest(Position{LogTerm: last.Term, Last: last.Index})
	}
	return p
}

var (
	errPositionUnknown = errors.New("this node has just started and does not vote until the other nodes have reported its previous log position")
	errRolledBack      = errors.New("the disk of this node was rolled back, so the node does not vote for a candidate that lacks the entries it had")
	errVoted           = errors.New("this node has already voted for that candidate in that term, but the candidate has no record of it")
)

// queryPreviousPosition queries this node's previous position once, using Config.Recall.
func (n *Node) queryPreviousPosition(ctx context.Context) {
	var was Position
	if n.cfg.Recall != nil {
		was = n.cfg.Recall(ctx)
	}
	if ctx.Err() == nil {
		n.was.Store(&was)
	}
}

// votes returns an error if this node must not support a candidate (itself or another node) whose log ends at
// logTerm and last. Nil leaves the decision to the library. Term is zero for a pre-vote.
func (n *Node) votes(term, logTerm, last uint64) error {
	was := n.was.Load()
	switch {
	case was == nil:
		return errPositionUnknown
	case (Position{LogTerm: logTerm, Last: last}).Lacks(*was), 0 < term && term <= was.Term:
		return errRolledBack
	}
	return nil
}

// voted rejects a repeated vote for the same candidate in a term, which the library would grant. After a disk
// rollback, the candidate may have lost the record that it already led in this term, and would lead in it twice.
// Two entries with the same index and term could then differ undetected.
func (n *Node) voted(term uint64, candidate []byte) error {
	last, err := n.stable.GetUint64([]byte(keyVoteTerm))
	if err != nil || last != term {
		return nil // the library decides
	}
	if who, err := n.stable.Get([]byte(keyVoteFor)); err == nil && bytes.Equal(who, candidate) {
		return errVoted
	}
	return nil
}
