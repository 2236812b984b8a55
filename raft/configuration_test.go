package raft

import (
	"errors"
	"testing"
)

// TestAChangeAppliesOnlyToTheConfigurationThatItsCallerSaw goes through a restart with what
// was changed in the log, and one with all of it in a snapshot.
func TestAChangeAppliesOnlyToTheConfigurationThatItsCallerSaw(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := alone(t, dir, newLedger())
	n.propose(t, "x")
	add := func(id string, seen uint64) error { return n.Add(t.Context(), id, "elsewhere", seen) }
	members, seen := n.Configuration()
	if len(members) != 1 || seen == 0 {
		t.Fatalf("the configuration of a new cluster: %v at %d", members, seen)
	}
	for restart, id := range []string{"a", "b", "c"} {
		if err := add(id, seen); err != nil {
			t.Fatalf("restart %d: %v", restart, err)
		}
		if err := add("late-"+id, seen); !errors.Is(err, ErrMember) {
			t.Fatalf("restart %d: a change of a configuration that is no more: %v", restart, err)
		}
		if restart == 1 {
			if err := n.TakeSnapshot(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		n.stop(t)
		n = open(t, fast(dir), newLedger()).lead(t)
		n.propose(t, "again")
		if members, seen = n.Configuration(); len(members) != restart+2 {
			t.Fatalf("restart %d: members %v at %d", restart, members, seen)
		}
	}
}
