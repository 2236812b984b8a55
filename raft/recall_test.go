package raft

import (
	"testing"

	hraft "github.com/hashicorp/raft"
)

func TestADiskThatWasPutBackLacksEntriesOrAVote(t *testing.T) {
	t.Parallel()
	was := Position{Term: 5, LogTerm: 4, Last: 100}
	for name, row := range map[string]struct {
		is     Position
		forgot bool
	}{
		"the same":                      {was, false},
		"further in the log":            {Position{Term: 5, LogTerm: 4, Last: 101}, false},
		"an entry less":                 {Position{Term: 5, LogTerm: 4, Last: 99}, true},
		"more entries of a former term": {Position{Term: 5, LogTerm: 3, Last: 200}, true},
		"the log and an older vote":     {Position{Term: 4, LogTerm: 4, Last: 100}, true},
	} {
		if got := row.is.Forgot(was); got != row.forgot {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// TestACandidateHasOneVoteInATerm: the library would give it another, also if it has forgotten the first. What it
// refuses by itself is left to it, because its answer says which term it is.
func TestACandidateHasOneVoteInATerm(t *testing.T) {
	t.Parallel()
	n := &Node{stable: &stableStore{store: hraft.NewInmemStore(), disk: newDisk(nil, &room{}, func(error) {}), log: new(logStore)}}
	if err := n.voted(1, []byte("a")); err != nil {
		t.Errorf("before the first vote: %v", err)
	}
	if err := n.stable.SetUint64([]byte(keyVoteTerm), 4); err != nil {
		t.Fatal(err)
	}
	if err := n.stable.Set([]byte(keyVoteFor), []byte("a")); err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		term      uint64
		candidate string
		want      error
	}{{3, "a", nil}, {4, "a", errVoted}, {4, "b", nil}, {5, "a", nil}} {
		if err := n.voted(row.term, []byte(row.candidate)); err != row.want {
			t.Errorf("term %d, candidate %s: %v, want %v", row.term, row.candidate, err, row.want)
		}
	}
}
