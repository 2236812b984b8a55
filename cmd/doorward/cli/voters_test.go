package cli

import (
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
)

func TestOnlyAHealthyNodeThatCanVoteIsASuccessor(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		voters int // that remain
		other  v1.ClusterMember
		want   bool
	}{
		"a healthy follower":          {2, v1.ClusterMember{Role: "follower", Healthy: true}, true},
		"the fifth voter":             {4, v1.ClusterMember{Role: "follower", Healthy: true}, true},
		"the seventh voter":           {6, v1.ClusterMember{Role: "follower", Healthy: true}, false},
		"an unhealthy follower":       {2, v1.ClusterMember{Role: "follower"}, false},
		"a follower that never votes": {2, v1.ClusterMember{Role: "follower", Healthy: true, NeverVotes: true}, false},
		"the follower that leaves":    {2, v1.ClusterMember{ID: "leaving", Role: "follower", Healthy: true}, false},
	} {
		status := v1.ClusterStatus{Node: "leaving", Members: []v1.ClusterMember{row.other}}
		for range row.voters {
			status.Members = append(status.Members, v1.ClusterMember{Role: "voter", Healthy: true})
		}
		if got := hasSuccessor(status); got != row.want {
			t.Errorf("%s: %t, want %t", name, got, row.want)
		}
	}
}

func TestWaitExplainsMissingVoters(t *testing.T) {
	t.Parallel()
	for wanted, isExplained := range map[int]bool{1: false, 4: true, 7: true} {
		err := lacks(v1.ClusterStatus{Leader: "n1", Voters: 3}, wanted)
		if err == nil || strings.Contains(err.Error(), "in pairs, until 5 vote") != isExplained {
			t.Errorf("--voters %d: %v", wanted, err)
		}
	}
}
