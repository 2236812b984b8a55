package mesh

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/cluster/pki"
)

// reviewing returns a node that reviews its connections during a greeting, right after it has decided on the other
// member for the first time. From then on, that member is removed.
func reviewing(t *testing.T, a *pki.Authority, firstDecision error) *Mesh {
	t.Helper()
	var m *Mesh
	var decided atomic.Bool
	m, err := New(Config{
		ID: "one", Cluster: func() string { return "c1" }, Listen: "127.0.0.1:0", TLS: files(t, a, pki.Node, "one"),
		Admitted: func(pki.Identity) error {
			if decided.Swap(true) {
				return &RemovedError{Node: "two"}
			}
			m.Review()
			return firstDecision
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- m.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-done })
	go func() {
		if c, err := m.Listener(RPC).Accept(); err == nil {
			_, _ = io.WriteString(c, "served")
			c.Close()
		}
	}()
	return m
}

func TestARemovedMemberIsToldWhyDuringAReview(t *testing.T) {
	t.Parallel()
	a := authority(t)
	one, two := reviewing(t, a, &RemovedError{Node: "two"}), member(t, "two", "c1", files(t, a, pki.Node, "two"))
	if _, err := two.Dial(t.Context(), RPC, "one", one.Address()); !errors.As(err, new(*RemovedError)) {
		t.Errorf("got %v, want the reason", err)
	}
}

func TestAMemberThatIsRemovedDuringTheGreetingIsNotServed(t *testing.T) {
	t.Parallel()
	a := authority(t)
	one, two := reviewing(t, a, nil), member(t, "two", "c1", files(t, a, pki.Node, "two"))
	c, err := two.Dial(t.Context(), RPC, "one", one.Address())
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := io.ReadAll(c); len(got) > 0 {
		t.Errorf("got %q, want a closed connection", got)
	}
}

func TestAMemberThatIsRemovedDuringTheGreetingIsNotCalled(t *testing.T) {
	t.Parallel()
	a := authority(t)
	one, two := reviewing(t, a, nil), member(t, "two", "c1", files(t, a, pki.Node, "two"))
	if _, err := one.Dial(t.Context(), RPC, "two", two.Address()); !errors.As(err, new(*RemovedError)) {
		t.Errorf("got %v, want the reason", err)
	}
}
