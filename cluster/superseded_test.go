package cluster

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/lineage"
	"github.com/doorward/doorward/cluster/takeover"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/test/tenanttest"
)

// TestAStoreThatAnotherHasReplacedTakesNoChangesUntilItIsKept recovers one node while the other two are away, which then come back
// with their majority.
func TestAStoreThatAnotherHasReplacedTakesNoChangesUntilItIsKept(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newTown(t)
	w.cluster(3)
	w.until("the store is at the newest level", func() bool { return w.nodes[0].View().Level() == wire.FeatureLevel })
	lost := w.follower()
	tenant := tenanttest.Start(t, lost.forTenant())
	w.agree()
	lost.stop(t)
	c := w.config(slices.Index(w.nodes, lost))
	c.Listen = lost.Address()
	w.without(lost)
	for _, s := range w.nodes {
		s.stop(t)
	}
	if _, _, err := Recover(c); err != nil {
		t.Fatal(err)
	}
	recovered := start(t, c)
	for i, s := range w.nodes {
		w.nodes[i] = start(t, s.cfg)
	}
	write := func(s *started, name string) error {
		_, err := s.Propose(t.Context(), iam.Envelope{Command: createUser(name), Request: newRequest(), Actor: iam.FirstAccount.Root(), Time: iam.At(time.Now())})
		return err
	}
	former := func(all ...*started) func() bool {
		return func() bool { return !slices.ContainsFunc(all, func(s *started) bool { return s.Former() == "" }) }
	}
	w.until("the nodes of the former store know that they are", former(w.nodes...))
	for _, s := range w.nodes {
		if err := write(s, "lost"); !errors.Is(err, ErrFormer) || !errors.Is(err, iam.ErrUnchanged) {
			t.Errorf("a former node takes a change that would be lost: %v", err)
		}
		w.until("it would know after a restart, too", func() bool {
			past, err := lineage.Open(s.cfg.Dir, s.cfg.Now, s.cfg.Logger)
			return err == nil && past.Former() != ""
		})
	}
	if err := write(recovered, "later"); err != nil || recovered.Former() != "" {
		t.Errorf("the recovered store takes no changes: %v %s", err, recovered.Former())
	}
	tenant.Check(recovered.forTenant())
	if err := recovered.Takeover.Keep(t.Context()); !errors.Is(err, takeover.ErrNothingToKeep) || recovered.Former() != "" || !former(w.nodes...)() {
		t.Errorf("to keep the store that counts changes something: %v", err)
	}

	if err := w.nodes[0].Takeover.Keep(t.Context()); err != nil {
		t.Fatal(err)
	}
	w.until("the other store is the former one", former(recovered))
	w.until("all nodes that are kept take changes", func() bool { return w.nodes[0].Former()+w.nodes[1].Former() == "" })
	for i, name := range []string{"kept-0", "kept-1"} {
		if err := write(w.nodes[i], name); err != nil {
			t.Errorf("a node that is kept takes no changes: %v", err)
		}
	}
	tenant.Check(w.nodes[0].forTenant())
	if err := write(recovered, "lost"); !errors.Is(err, ErrFormer) {
		t.Errorf("the recovered store, which was given up, takes a change: %v", err)
	}
}
