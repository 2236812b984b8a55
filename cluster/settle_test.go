package cluster

import (
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/peer"
)

// TestAMemberThatIsSilentForAMomentStaysStable asks a stable member once more.
func TestAMemberThatIsSilentForAMomentStaysStable(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for name, row := range map[string]struct {
		caughtUp bool
		silent   time.Duration // zero: it answers
		stable   bool
	}{
		"follows":               {caughtUp: true, stable: true},
		"is behind":             {},
		"is silent for 2 s":     {silent: 2 * time.Second, stable: true},
		"is silent for a while": {silent: settleTime},
	} {
		h := MemberHealth{caughtUp: row.caughtUp, stableSince: now.Add(-time.Minute)}
		if row.silent > 0 {
			h.silentSince = now.Add(-row.silent)
		}
		h.settle(now)
		if h.stableSince.IsZero() == row.stable {
			t.Errorf("a member that %s: stable since %v", name, h.stableSince)
		}
	}
}

func TestAFeatureLevelWaitsForWhoIsSilent(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		member MemberHealth
		knows  bool
	}{
		"has not been asked yet":       {},
		"is of an older build":         {member: MemberHealth{Health: peer.Health{Level: 9}}},
		"knows it":                     {member: MemberHealth{Health: peer.Health{Level: 10}}, knows: true},
		"knew it, and may be put back": {member: MemberHealth{Health: peer.Health{Level: 10}, silentSince: time.Now()}},
	} {
		if row.member.knows(10) != row.knows {
			t.Errorf("a member that %s: %v", name, !row.knows)
		}
	}
}
