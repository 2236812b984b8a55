package raft

// This file confirms current leadership with a quorum. The library's VerifyLeader accepts any follower response
// that arrives after the call, even a response to an older message. A leader whose process was paused finds such
// stale responses when it resumes, and another node may have been elected since they were sent.

import (
	"sync"
	"time"

	hraft "github.com/hashicorp/raft"
)

// followers probes whether the other voters still follow this node. At most one probe per voter is in flight, so
// an unresponsive voter costs one goroutine instead of one per read.
type followers struct {
	sendProbe func(of hraft.Server, term uint64) (follows bool)

	mu   sync.Mutex
	next map[hraft.ServerID]leaderProbe // the queued probe of each voter with a probe in flight; zero if none
}

type leaderProbe struct {
	of      hraft.Server
	term    uint64
	answers chan<- bool
}

// hasQuorum reports whether a quorum of voters, counting this node if it votes, follows this node in term. Only
// probes sent after the call count, and limit is the timeout.
func (f *followers) hasQuorum(id string, members []hraft.Server, term uint64, limit time.Duration) bool {
	answers := make(chan bool, len(members))
	voters, follow, asked := 0, 0, 0
	for _, m := range members {
		switch {
		case m.Suffrage != hraft.Voter:
			continue
		case m.ID == hraft.ServerID(id):
			follow++
		default:
			asked++
			f.put(leaderProbe{m, term, answers})
		}
		voters++
	}
	over := time.NewTimer(limit)
	defer over.Stop()
	for needed := voters/2 + 1; follow < needed; asked-- {
		if follow+asked < needed {
			return false
		}
		select {
		case yes := <-answers:
			if yes {
				follow++
			}
		case <-over.C:
			return false
		}
	}
	return true
}

// put sends a probe, or queues it until the voter's probe in flight completes. It replaces any probe already
// queued, whose caller is no longer waiting.
func (f *followers) put(q leaderProbe) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, busy := f.next[q.of.ID]; busy {
		f.next[q.of.ID] = q
		return
	}
	f.next[q.of.ID] = leaderProbe{}
	go f.work(q) // exits at the latest when the connection closes
}

func (f *followers) work(q leaderProbe) {
	for q.answers != nil {
		q.answers <- f.sendProbe(q.of, q.term)
		q = f.nextProbe(q.of.ID)
	}
}

// nextProbe dequeues the next probe for a voter. If there is none, it marks the voter as idle.
func (f *followers) nextProbe(id hraft.ServerID) leaderProbe {
	f.mu.Lock()
	defer f.mu.Unlock()
	q := f.next[id]
	f.next[id] = (leaderProbe{})
	if q.answers == nil {
		delete(f.next, id)
	}
	return q
}

// heartbeat sends a member an empty AppendEntries request and reports whether the member accepts this node as
// the leader in term.
func (n *Node) heartbeat(of hraft.Server, term uint64) (follows bool) {
	beat := &hraft.AppendEntriesRequest{Term: term, RPCHeader: hraft.RPCHeader{
		ProtocolVersion: hraft.ProtocolVersionMax, ID: []byte(n.id), Addr: n.transport.EncodePeer(hraft.ServerID(n.id), n.transport.LocalAddr()),
	}}
	var answer hraft.AppendEntriesResponse
	err := n.transport.AppendEntries(of.ID, of.Address, beat, &answer)
	return err == nil && answer.Success && answer.Term == term
}
