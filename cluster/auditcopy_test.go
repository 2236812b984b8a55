package cluster

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/raft"
)

// slowCopy is an audit log that stays empty until its copy is released.
type slowCopy struct {
	AuditLog
	isReleased atomic.Bool
}

// brokenReads is an audit log whose next reads fail, which closes the caller's connection.
type brokenReads struct {
	AuditLog
	failures atomic.Int32
}

func (b *brokenReads) Since(after uint64, size int) ([]iam.AuditRecord, error) {
	if b.failures.Add(-1) >= 0 {
		return nil, errors.New("the read fails")
	}
	return b.AuditLog.Since(after, size)
}

func (c *slowCopy) Put(records []iam.AuditRecord) error {
	if !c.isReleased.Load() {
		return errors.New("the copy is slow")
	}
	return c.AuditLog.Put(records)
}

// newCopyingTown returns three voters, of which only the first has the audit log, and the logs of the other two.
func newCopyingTown(t *testing.T) (w *town, copies []*slowCopy) {
	t.Helper()
	w = newTown(t)
	first, _ := newStore(t, recording(w.config(0)))
	first.records(t, 20)
	w.nodes = []*started{first}
	for i := range 2 {
		c := recording(w.config(i + 1))
		copies = append(copies, &slowCopy{AuditLog: c.Audit})
		c.Audit = copies[i]
		w.nodes = append(w.nodes, start(t, c))
		if err := w.nodes[i+1].Join(t.Context(), []string{first.Address()}); err != nil {
			t.Fatal(err)
		}
	}
	w.until("all vote", func() bool { return w.voters() == 3 })
	w.agree()
	return w, copies
}

// leadAt transfers leadership to a node.
func (w *town) leadAt(s *started) {
	w.t.Helper()
	if err := w.leader().raft.Transfer(w.t.Context(), s.ID()); err != nil {
		w.t.Fatal(err)
	}
	w.until("the node leads", s.raft.IsLeader)
}

func (w *town) requestRemoval(s *started, force bool) error {
	return w.leader().Change(w.t.Context(), peer.Change{Op: peer.Remove, ID: s.ID(), Force: force})
}

// stopRemoved stops a node that may already have noticed its removal.
func (s *started) stopRemoved() {
	s.cancel()
	<-s.done
	if errors.Is(s.err, ErrRemoved) {
		s.err = nil
	}
}

func TestTheOnlyNodeWithTheAuditLogStaysUntilAnotherHasCopiedIt(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for _, row := range []struct {
		name           string
		leader, copier int
		leaves         bool
	}{
		{"the leader leaves", 0, 1, true},
		{"the leader removes itself", 0, 1, false},
		{"the leader that removes it is the one that copies", 1, 1, false},
		{"a follower is the one that copies", 1, 2, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			w, copies := newCopyingTown(t)
			first, copier := w.nodes[0], w.nodes[row.copier]
			if row.leader != 0 {
				w.leadAt(w.nodes[row.leader])
			}
			retire := func() error {
				if row.leaves {
					return first.Leave(t.Context(), false)
				}
				return w.requestRemoval(first, false)
			}
			if err := retire(); !errors.Is(err, ErrMember) || !strings.Contains(err.Error(), "audit log of "+first.ID()+"; wait") {
				t.Fatalf("during the copy: %v", err)
			}
			if w.voters() != 3 || w.leader() != w.nodes[row.leader] {
				t.Fatal("the rejected removal has changed the members or the leader")
			}
			copies[row.copier-1].isReleased.Store(true)
			w.until("the log is copied", func() bool { return copier.Audit().Place() == first.Audit().Place() })
			if err := retire(); err != nil {
				t.Fatal(err)
			}
			first.stopRemoved()
			if got := copier.whole(t); got != 20 {
				t.Errorf("%d of 20 records remain", got)
			}
		})
	}
}

func TestACopyOfTheAuditLogDelaysNoOtherRemoval(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for name, retire := range map[string]func(w *town) error{
		"force removes":          func(w *town) error { return w.requestRemoval(w.nodes[0], true) },
		"force leaves":           func(w *town) error { return w.nodes[0].Leave(w.t.Context(), true) },
		"the node is down":       func(w *town) error { w.nodes[0].stop(w.t); return w.requestRemoval(w.nodes[0], false) },
		"the node has no record": func(w *town) error { return w.nodes[2].Leave(w.t.Context(), false) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, _ := newCopyingTown(t)
			w.leadAt(w.nodes[1])
			if err := retire(w); err != nil {
				t.Fatal(err)
			}
			w.until("two voters remain", func() bool { return w.voters() == 2 })
			w.nodes[0].stopRemoved()
			w.nodes[2].stopRemoved()
		})
	}
}

func TestTheOnlyNodeIsNotToldToWaitForACopy(t *testing.T) {
	t.Parallel()
	s, _ := newStore(t, recording(newTown(t).config(0)))
	s.records(t, 1)
	if err := s.Leave(t.Context(), false); err == nil || !strings.Contains(err.Error(), "only voter") {
		t.Error(err)
	}
}

// All requests to a node share one connection, which any of them can break.
func TestABrokenConnectionDoesNotHideANodesAuditLog(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newTown(t)
	c := recording(w.config(0))
	reads := &brokenReads{AuditLog: c.Audit}
	c.Audit = reads
	first, _ := newStore(t, c)
	first.records(t, 1)
	second := start(t, w.config(1)) // without an audit log, it sends no queries of its own
	if err := second.Join(t.Context(), []string{first.Address()}); err != nil {
		t.Fatal(err)
	}
	reads.failures.Store(1)
	if !second.hasRecord(t.Context(), []raft.Member{{ID: first.ID(), Address: first.Address()}}, 1, time.Minute) {
		t.Error("the node seems to lack the record")
	}
}
