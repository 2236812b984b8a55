package fsm

import (
	"reflect"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// silentRecords collects [iam.HistoryEntry.Silent].
type silentRecords struct {
	isOn     bool // the store was at [iam.WholeHistoryLevel] before the command
	records  []iam.Restored
	recorded map[place]bool // all records of the entry; nil until needed
}

// beginSilent records the command's own changes that [step.listChanged] has omitted. It must be called before they are applied.
func (s *step) beginSilent() {
	s.silent.isOn = s.view.Level() >= iam.WholeHistoryLevel
	for i := range s.changes {
		if l := s.changes[i].Level; l != nil && l.Number >= iam.WholeHistoryLevel {
			former := iam.Change{Level: &iam.Level{Number: s.view.Level()}}
			s.silent.records = append(s.silent.records, iam.Restored{Change: former})
		}
	}
	if isAllListed := len(s.changed)-len(s.forgotten) == len(s.changes); !isAllListed {
		s.addSilent(s.view, s.changes)
	}
}

// addSilent records the values in v that changes are about to replace, unless the entry has an earlier value.
func (s *step) addSilent(v *state.View, changes []iam.Change) {
	for _, c := range changes {
		if !s.silent.isOn || !state.DecidesAccess(c.Table()) || s.isRecorded(placeOf(c)) {
			continue
		}
		if was := v.Inverse(c); !isSignInOnly(was.User, c.User) && (was.Delete == nil || c.Delete == nil) {
			s.silent.recorded[placeOf(c)] = true
			s.silent.records = append(s.silent.records, iam.Restored{Change: was, Owner: s.owner(was)})
		}
	}
}

func (s *step) isRecorded(at place) bool {
	if s.silent.recorded == nil {
		s.silent.recorded = map[place]bool{}
		for i := range s.changed {
			s.silent.recorded[placeOf(s.changed[i].Is)] = true
		}
	}
	return s.silent.recorded[at]
}

// isSignInOnly reports whether two versions of a user differ only in the record of the last sign-in. Either may be nil.
func isSignInOnly(was, is *iam.User) bool {
	return was != nil && is != nil && reflect.DeepEqual(withoutSignIn(*was), withoutSignIn(*is))
}
