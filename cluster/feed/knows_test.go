package feed

import (
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

func TestOnlyAFollowerThatTheRaiseWouldCutOffDelaysIt(t *testing.T) {
	const older = iam.MinimumLevel
	for _, row := range []struct {
		name     string
		level    uint16
		follower Follower
		want     bool
	}{
		{"it is older", older, Follower{FeatureLevel: older}, true},
		{"it has not connected since the node's start", older, Follower{Enrolment: "token"}, true},
		{"it is upgraded", older, Follower{FeatureLevel: wire.FeatureLevel, Enrolment: "token"}, false},
		{"its join token is deleted", older, Follower{FeatureLevel: older, Enrolment: "deleted"}, false},
		{"it is rejected", older, Follower{FeatureLevel: older, Rejected: true}, false},
		{"the level is raised", wire.FeatureLevel, Follower{FeatureLevel: older}, false},
	} {
		v := state.Empty().Apply(1, []iam.Change{{Level: &iam.Level{Number: row.level}}, {Enrolment: &iam.Enrolment{ID: "token"}}})
		if got := row.follower.DelaysRaise(v, wire.FeatureLevel); got != row.want {
			t.Errorf("%s: it delays the raise: %t", row.name, got)
		}
	}
}
