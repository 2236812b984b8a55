package fsm

import (
	"testing"

	"github.com/doorward/doorward/iam"
)

// An undo names the record to delete in lowercase, and the name of a user's limits record has uppercase letters.
func TestUndoingTheLastLimitsRemovesTheFlag(t *testing.T) {
	for level, remains := range map[uint16]bool{iam.FoldedLimitsLevel - 1: true, iam.FoldedLimitsLevel: false} {
		s := newSessionAt(t, level)
		s.run(s.parse("CreateUser User.Name=ann"))
		s.run(s.parse("SetLimits Of=user:ann Limits.Requests=5"))
		a := s.run(iam.Restore{Records: []iam.Restored{{Change: iam.Change{Delete: &iam.Deletion{Table: iam.TableLimits, Name: iam.Fold(iam.LimitsOfUser("AIDAann"))}}}}})
		if v := s.machine.View(); len(a.Changes) == 0 || v.Len(iam.TableLimits) != 0 || v.Has(iam.FlagLimits) != remains {
			t.Errorf("level %d: %v; %d limits remain, and the flag: %v", level, a.Results[0].Err, v.Len(iam.TableLimits), v.Has(iam.FlagLimits))
		}
	}
}
