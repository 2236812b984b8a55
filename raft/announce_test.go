package raft

import "testing"

// TestOnlyWhatIsCommittedIsAnnounced asks about entries that this node may have proposed
// before another one led: in their place there are others.
func TestOnlyWhatIsCommittedIsAnnounced(t *testing.T) {
	t.Parallel()
	s := alone(t, t.TempDir(), newLedger())
	before := s.propose(t, "before").Index
	last, term := s.propose(t, "last").Index, s.Status().Term
	for _, row := range []struct {
		name        string
		index, term uint64
		want        bool
	}{
		{"the last one", last, term, true},
		{"one that others follow", before, term, false},
		{"one that was replaced by that of another leader", last, term - 1, false},
		{"one that is not committed", last + 1, term, false},
	} {
		if got := s.rests(row.index, row.term); got != row.want {
			t.Errorf("%s: %t, want %t", row.name, got, row.want)
		}
	}
}
