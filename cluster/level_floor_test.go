package cluster

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/doorward/doorward/cluster/peer"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/raft"
)

func TestTheLevelToWhichALeaderRaises(t *testing.T) {
	const floor, newest = 19, 20
	type member struct {
		level                uint16
		isSilent, isNonVoter bool
	}
	current, previous, older, silent := member{level: newest}, member{level: floor}, member{level: floor - 1}, member{isSilent: true}
	for name, row := range map[string]struct {
		members []member
		want    uint16
	}{
		"all run this build":                        {[]member{current, current, current}, newest},
		"one runs the previous release":             {[]member{current, current, previous}, floor},
		"one is down":                               {[]member{current, current, silent}, floor},
		"one is down that ran this build":           {[]member{current, current, {level: newest, isSilent: true}}, floor},
		"one runs an older build":                   {[]member{current, current, older}, 0},
		"one was not queried yet":                   {[]member{current, current, {}}, 0},
		"a majority is too busy to respond":         {[]member{current, silent, silent}, 0},
		"half of the voters are silent":             {[]member{current, current, silent, silent}, 0},
		"a node without a vote completes no quorum": {[]member{current, {level: newest, isNonVoter: true}, silent, silent}, 0},
	} {
		var members []raft.Member
		healths := map[string]MemberHealth{}
		for i, m := range row.members {
			h := MemberHealth{Health: peer.Health{Level: m.level}}
			if m.isSilent {
				h.silentSince = time.Now()
			}
			healths[fmt.Sprint(i)] = h
			members = append(members, raft.Member{ID: fmt.Sprint(i), Voter: !m.isNonVoter})
		}
		if got := findCommonLevel(members, func(id string) MemberHealth { return healths[id] }, newest, floor); got != row.want {
			t.Errorf("%s: got %d, want %d", name, got, row.want)
		}
	}
}

// startOldStore returns the settings of the three nodes of a running store below the floor.
func (w *town) startOldStore(t *testing.T) (configs [3]Config) {
	for i := range configs {
		configs[i] = w.config(i)
		configs[i].Level = iam.MinimumLevel - 1
	}
	first, _ := newStore(t, configs[0])
	w.nodes = []*started{first}
	for _, c := range configs[1:] {
		s := start(t, c)
		if err := s.Join(t.Context(), []string{first.Address()}); err != nil {
			t.Fatal(err)
		}
		w.nodes = append(w.nodes, s)
	}
	w.until("all vote", func() bool { return w.voters() == 3 })
	w.agree()
	return configs
}

func TestANodeBesideOlderBuildsChangesNothing(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	c := w.startOldStore(t)[2]
	w.nodes[2].stop(t)
	c.Level, c.Timeout = iam.MinimumLevel, 300*time.Millisecond
	upgraded := start(t, c)
	w.until("a read names the cause", func() bool {
		v, err := upgraded.Consistent(t.Context())
		if err == nil {
			t.Fatalf("a command could be built from a view of level %d", v.Level())
		}
		return errors.Is(err, ErrTooOld)
	})
	w.until("a write names the cause", func() bool {
		_, err := upgraded.Propose(t.Context(), iam.Envelope{Command: createUser("alice"), Time: iam.At(time.Now())})
		return err == nil || errors.Is(err, ErrTooOld)
	})
	w.nodes[0].do(t, createUser("bob"))
	if _, exists := w.nodes[0].View().User(iam.FirstAccount, "alice"); exists {
		t.Error("the node has changed a store below the floor")
	}
}

func TestAProposalWaitsForTheFloorWhileAMemberIsDown(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	configs := w.startOldStore(t)
	for _, s := range w.nodes {
		s.stop(t)
	}
	alone := configs[0]
	alone.Level, alone.Timeout = iam.MinimumLevel, 100*time.Millisecond
	first := start(t, alone)
	if _, err := first.Propose(t.Context(), iam.Envelope{Command: createUser("alice"), Time: iam.At(time.Now())}); !errors.Is(err, ErrUnavailable) {
		t.Errorf("without a quorum: %v", err)
	}
	first.stop(t)
	for i, c := range configs[:2] {
		c.Level, c.Timeout = iam.MinimumLevel, time.Minute
		w.nodes[i] = start(t, c)
	}
	if r := w.nodes[1].do(t, createUser("alice")); r.Err != nil {
		t.Fatal(r.Err)
	}
	if level := w.nodes[1].View().Level(); level != iam.MinimumLevel {
		t.Errorf("the user was created at level %d", level)
	}
}
