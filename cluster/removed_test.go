package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

// copyTLS copies a node's certificate, as a thief of its disk does.
func copyTLS(t *testing.T, from *started, to string) *pki.Files {
	t.Helper()
	if err := os.MkdirAll(to, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"member.pem", "authority.pem"} {
		text, err := os.ReadFile(filepath.Join(TLSDir(from.cfg.Dir), name))
		if err == nil {
			err = os.WriteFile(filepath.Join(to, name), text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return pki.FilesIn(to)
}

// remove takes a node out of the cluster that has stopped, and waits until all others refuse its certificate.
func (w *town) remove(gone *started) {
	w.t.Helper()
	gone.stop(w.t)
	w.without(gone)
	w.until("it is removed", func() bool { // on a busy machine, the new leader can lose its short lease during the call
		leader := w.leader()
		if leader == nil {
			return false
		}
		if !slices.ContainsFunc(leader.raft.Status().Members, func(m raft.Member) bool { return m.ID == gone.ID() }) {
			return true
		}
		err := leader.Change(w.t.Context(), peer.Change{Op: peer.Remove, ID: gone.ID(), Force: true})
		if err != nil && !errors.Is(err, raft.ErrUnknownOutcome) {
			w.t.Fatal(err)
		}
		return err == nil
	})
	w.until("its certificate is refused", func() bool {
		for _, n := range w.nodes {
			ended := false
			for e := range n.View().Enrolments() {
				ended = ended || e.Node == gone.ID() && e.Kind == iam.MemberRemoved
			}
			if !ended {
				return false
			}
		}
		return true
	})
}

// TestTheCertificateOfARemovedNodeOpensNothing removes the first node, which made its certificate itself, and one
// that joined with a token.
func TestTheCertificateOfARemovedNodeOpensNothing(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	first, _ := newStore(t, w.ownTLS(0))
	w.nodes = []*started{first}
	for i := 1; i < 4; i++ {
		w.nodes = append(w.nodes, w.newcomer(i, first))
	}
	for _, gone := range []*started{first, w.nodes[1]} {
		w.until("three vote", func() bool { return w.voters() == 3 })
		files, id := copyTLS(t, gone, t.TempDir()), gone.ID()
		dial := func(p mesh.Protocol, to *started) (*mesh.Conn, error) {
			return mesh.Dial(t.Context(), mesh.Config{ID: id, Cluster: to.clusterID, TLS: files}, p, to.ID(), to.Address())
		}
		open := make(map[mesh.Protocol]*mesh.Conn)
		for _, p := range []mesh.Protocol{mesh.Raft, mesh.RPC, mesh.Feed} {
			c, err := dial(p, w.nodes[2])
			if err != nil {
				t.Fatalf("%s while it is a member: %v", p, err)
			}
			defer c.Close()
			open[p] = c
		}
		w.remove(gone)
		for _, to := range w.nodes {
			for p := range open {
				_, err := dial(p, to)
				if refused, is := errors.AsType[*mesh.RemovedError](err); !is || refused.Node != id || !errors.Is(err, mesh.ErrRefused) {
					t.Fatalf("%s at node %s: got %v, want the reason", p, to.ID(), err)
				}
			}
		}
		for p, c := range open {
			if _, err := c.Read(make([]byte, 1)); err == nil {
				t.Errorf("the connection of %s from before the removal goes on", p)
			}
		}
		c := gone.cfg
		c.TLS, c.Listen = nil, w.newAddress()
		back := start(t, c)
		<-back.done
		if !errors.Is(back.err, ErrRemoved) {
			t.Errorf("the node, once back: %v, want ErrRemoved", back.err)
		}
		back.err = nil
	}
	w.nodes[0].do(t, createUser("after"))
	w.agree()
}

// TestRemovedNodeGetsNoConnections: whoever has its certificate and its address is told nothing.
func TestRemovedNodeGetsNoConnections(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	first, _ := newStore(t, w.ownTLS(0))
	w.nodes = []*started{first, w.newcomer(1, first)}
	gone := w.nodes[1]
	thief, err := mesh.New(mesh.Config{ID: gone.ID(), Cluster: first.clusterID, Listen: "127.0.0.1:0", TLS: copyTLS(t, gone, t.TempDir())})
	if err != nil {
		t.Fatal(err)
	}
	go thief.Run(t.Context()) // ends with the test
	w.until("it is known", func() bool {
		conn, err := first.dialMember(t.Context(), mesh.RPC, gone.ID(), thief.Address())
		if err == nil {
			conn.Close()
		}
		return err == nil
	})
	w.remove(gone)
	if _, err := first.dialMember(t.Context(), mesh.RPC, gone.ID(), thief.Address()); !errors.As(err, new(*mesh.RemovedError)) {
		t.Errorf("%v", err)
	}
}

// TestARemovedNodeJoinsAgainWithANewCertificateOnly empties its data directory, and in the first attempt keeps the
// certificate.
func TestARemovedNodeJoinsAgainWithANewCertificateOnly(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	first, _ := newStore(t, w.ownTLS(0))
	w.nodes = []*started{first, w.newcomer(1, first)}
	gone := w.nodes[1]
	w.remove(gone)
	again := w.ownTLS(2)
	copyTLS(t, gone, TLSDir(again.Dir))
	n := start(t, again)
	err := n.Join(t.Context(), []string{first.Address()})
	if err == nil || !strings.Contains(err.Error(), gone.ID()+", which was removed") || !strings.Contains(err.Error(), "new token") {
		t.Errorf("with the certificate from before: %v", err)
	}
	w.newcomer(3, first)
}

// TestNodesThatShareACertificateGetTheirOwn: the removal of one would shut the other out.
func TestNodesThatShareACertificateGetTheirOwn(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	first, _ := newStore(t, w.ownTLS(0))
	second := w.newcomer(1, first)
	c := w.ownTLS(2)
	copyTLS(t, second, TLSDir(c.Dir))
	third := start(t, c)
	if err := third.Join(t.Context(), []string{first.Address()}); err != nil {
		t.Fatal(err)
	}
	w.nodes = []*started{first, second, third}
	w.until("each has an enrolment", func() bool {
		nodes := make(map[string]bool)
		for e := range first.View().Enrolments() {
			nodes[e.Node] = true
		}
		return nodes[first.ID()] && nodes[second.ID()] && nodes[third.ID()]
	})
	w.until("three vote", func() bool { return w.voters() == 3 }) // else nobody leads without the second
	w.remove(second)
	third.do(t, createUser("after"))
	w.agree()
}
