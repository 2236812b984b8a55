package effect

import (
	"iter"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Record is a record before and after a command. Before or After is empty if the record does not exist at that point.
type Record struct {
	Table         iam.Table
	Before, After iam.Change
}

// Records returns the records that changes create, update and delete, each once. A renamed entity is one record. An entity that takes
// over the name of another entity is a separate record.
func Records(before *state.View, changes []iam.Change) []Record {
	all, born, gone := make([]Record, 0, len(changes)), false, false
	for r := range lastChanges(before, changes) {
		if r.isReplaced() {
			all = append(all, Record{r.Table, r.Before, iam.Change{}})
			r.Before, gone = iam.Change{}, true
		}
		born, gone = born || r.Before == (iam.Change{}), gone || r.After == (iam.Change{})
		all = append(all, r)
	}
	if born && gone {
		return mergeRenames(all)
	}
	return all
}

// isReplaced reports whether the record was deleted, and another one was created under its name.
func (r *Record) isReplaced() bool {
	switch was, is := &r.Before, &r.After; {
	case was.Policy != nil && is.Policy != nil:
		return was.Policy.ID != is.Policy.ID
	case was.InstanceProfile != nil && is.InstanceProfile != nil:
		return was.InstanceProfile.ID != is.InstanceProfile.ID
	case was.Provider != nil && is.Provider != nil:
		return was.Provider.Created != is.Provider.Created
	}
	was, is := idOf(r.Before), idOf(r.After)
	return was != is && was != "" && is != "" && !samePerson(r.Before.User, r.After.User)
}

// Deletes reports whether there is no record after the command.
func (r *Record) Deletes() bool { return r.After == iam.Change{} }

// lastChanges yields each record in the order of its first change, as it was and as its last change leaves it.
func lastChanges(before *state.View, changes []iam.Change) iter.Seq[Record] {
	return func(yield func(Record) bool) {
		order, last := make(map[key]int, len(changes)), make([]*iam.Change, 0, len(changes))
		for i := range changes {
			at := keyOf(changes[i])
			if n, again := order[at]; again {
				last[n] = &changes[i]
			} else {
				order[at], last = len(last), append(last, &changes[i])
			}
		}
		for _, c := range last {
			r := Record{Table: c.Table(), Before: lookup(before, *c)}
			if c.Delete == nil {
				r.After = *c
			}
			if (r.Before != iam.Change{} || !r.Deletes()) && !yield(r) { // else it was created and deleted again
				return
			}
		}
	}
}

// key names a record as [state.KeyOf] does.
type key struct {
	table   iam.Table
	account iam.AccountID
	name    string
}

func keyOf(c iam.Change) key {
	table, account, name := state.KeyOf(c)
	return key{table, account, name}
}

// samePerson reports whether two users represent the same SSO identity. The ID of such a user contains the name of the last session.
func samePerson(a, b *iam.User) bool {
	return a != nil && b != nil && a.Person != (iam.Person{}) && a.Person == b.Person
}

// mergeRenames merges the deletion and the creation that a rename produces into one record.
func mergeRenames(all []Record) []Record {
	before := map[iam.UniqueID]iam.Change{}
	for _, r := range all {
		if id := idOf(r.Before); id != "" && r.After == (iam.Change{}) {
			before[id] = r.Before
		}
	}
	renamed := map[iam.UniqueID]bool{}
	for i := range all {
		if r := &all[i]; r.Before == (iam.Change{}) && idOf(r.After) != "" {
			if was, moved := before[idOf(r.After)]; moved {
				r.Before, renamed[idOf(r.After)] = was, true
			}
		}
	}
	kept := all[:0]
	for _, r := range all {
		if r.After != (iam.Change{}) || !renamed[idOf(r.Before)] {
			kept = append(kept, r)
		}
	}
	return kept
}

// idOf returns the unique id of a user, group or role, and "" for other records.
func idOf(c iam.Change) iam.UniqueID {
	switch {
	case c.User != nil:
		return c.User.ID
	case c.Group != nil:
		return c.Group.ID
	case c.Role != nil:
		return c.Role.ID
	}
	return ""
}

// lookup returns the record that a view has under the key of a change, as the change that would write it. It is empty if there is
// none.
func lookup(v *state.View, c iam.Change) iam.Change {
	if has := v.Inverse(c); has.Delete == nil {
		return has
	}
	return iam.Change{}
}
