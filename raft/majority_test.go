package raft

import (
	"testing"
	"testing/synctest"
	"time"

	hraft "github.com/hashicorp/raft"
)

func voters(ids ...hraft.ServerID) (all []hraft.Server) {
	for _, id := range ids {
		all = append(all, hraft.Server{ID: id})
	}
	return all
}

// TestAnAnswerToAnOlderQuestionProvesNothing has a follower's answer arrive late, as at a leader
// whose process was paused: meanwhile the follower has elected another.
func TestAnAnswerToAnOlderQuestionProvesNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		late := make(chan struct{})
		questions := 0
		f := followers{next: make(map[hraft.ServerID]leaderProbe), sendProbe: func(hraft.Server, uint64) bool {
			if questions++; questions == 1 {
				<-late
				return true
			}
			return false
		}}
		members := voters("leader", "follower")
		if f.hasQuorum("leader", members, 1, time.Second) {
			t.Error("the follower was silent, and counted")
		}
		go func() {
			time.Sleep(time.Millisecond)
			close(late)
		}()
		if f.hasQuorum("leader", members, 1, time.Second) {
			t.Error("the answer to the question before counted")
		}
		synctest.Wait()
		if questions != 2 || len(f.next) != 0 {
			t.Errorf("%d questions, and %d followers are still being asked", questions, len(f.next))
		}
	})
}

func TestAMajorityOfVotersProvesLeadership(t *testing.T) {
	t.Parallel()
	learners := voters("learner", "other learner")
	for i := range learners {
		learners[i].Suffrage = hraft.Nonvoter
	}
	for _, row := range []struct {
		name    string
		members []hraft.Server
		follow  map[hraft.ServerID]bool
		want    bool
	}{
		{"alone", voters("leader"), nil, true},
		{"one of three", voters("leader", "b", "c"), nil, false},
		{"two of three", voters("leader", "b", "c"), map[hraft.ServerID]bool{"c": true}, true},
		{"two of four", voters("leader", "b", "c", "d"), map[hraft.ServerID]bool{"c": true}, false},
		{"members without a vote", append(voters("leader", "b", "c"), learners...), map[hraft.ServerID]bool{"learner": true, "other learner": true}, false},
		{"a leader without a vote", voters("b", "c"), map[hraft.ServerID]bool{"b": true}, false},
		{"one of two without its own", voters("b", "c", "d"), map[hraft.ServerID]bool{"b": true, "d": true}, true},
	} {
		f := followers{next: make(map[hraft.ServerID]leaderProbe), sendProbe: func(of hraft.Server, _ uint64) bool { return row.follow[of.ID] }}
		if got := f.hasQuorum("leader", row.members, 1, time.Minute); got != row.want {
			t.Errorf("%s: %t, want %t", row.name, got, row.want)
		}
	}
}

// TestASilentFollowerIsAskedOnce reads for as long as a follower does not answer.
func TestASilentFollowerIsAskedOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		silent, asked := make(chan struct{}), 0
		f := followers{next: make(map[hraft.ServerID]leaderProbe), sendProbe: func(of hraft.Server, _ uint64) bool {
			if of.ID == "silent" {
				asked++
				<-silent
			}
			return true
		}}
		for range 100 {
			if !f.hasQuorum("leader", voters("leader", "silent", "other"), 1, time.Second) {
				t.Fatal("two of three were not enough")
			}
		}
		synctest.Wait()
		if asked != 1 {
			t.Errorf("asked %d times", asked)
		}
		close(silent)
	})
}
