package fsm

import (
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

// newSessionAhead returns a store with the user alice, whose time is eight hours ahead of the proposer's.
func newSessionAhead(t *testing.T, level uint16) *session {
	s := newSessionAt(t, level)
	s.now = s.now.Add(8 * time.Hour)
	s.run(iam.CreateUser{User: iam.User{Account: iam.FirstAccount, Name: "alice", Path: "/", ID: "AIDAALICE"}})
	s.now = s.now.Add(-8 * time.Hour)
	return s
}

func TestTheLevelDecidesWhichClockACommandUses(t *testing.T) {
	attach := iam.AttachPolicy{To: iam.Ref{Account: iam.FirstAccount, Kind: iam.KindUser, Name: "alice"}, Policy: "arn:aws:iam::000000000000:policy/readonly"}
	lea := iam.User{Account: iam.FirstAccount, Name: "lea", Path: "/", ID: "AIDALEA", DN: "uid=lea", Status: iam.Active}
	for name, wrap := range map[string]func(iam.Command) iam.Command{
		"alone":      func(c iam.Command) iam.Command { return c },
		"in a batch": func(c iam.Command) iam.Command { return iam.Batch{Commands: []iam.Command{c}} },
	} {
		for level, ahead := range map[uint16]time.Duration{iam.ProposerClockLevel - 1: 8 * time.Hour, iam.ProposerClockLevel: 0} {
			s := newSessionAhead(t, level)
			temporary := attach
			temporary.SetExpires, temporary.Expires = true, s.now.Add(time.Hour)
			for _, c := range []iam.Command{temporary, attach, iam.KeepPerson{User: lea.Suspended(iam.EntryMissing, level)}} {
				if err := s.run(wrap(c)).Results[0].Err; err != nil {
					t.Fatal(err)
				}
			}
			if u, _ := s.machine.View().User(iam.FirstAccount, "alice"); (len(u.Attached) > 0) != (ahead > 0) {
				t.Errorf("%s at level %d: the permanent policies are %v", name, level, u.Attached)
			}
			if u, _ := s.machine.View().User(iam.FirstAccount, "lea"); u.SuspendedSince() != s.now.Add(ahead) {
				t.Errorf("%s at level %d: suspended since %d, want %d", name, level, u.SuspendedSince(), s.now.Add(ahead))
			}
		}
	}
}
