package history

import (
	"cmp"
	"strings"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/state/topic"
)

// limitsOwner reports whether a record holds limits, and returns their owner. Limits are separate records, and a user's are keyed by
// its unique ID. If the user is neither among the other records nor in the caller's account, the result has that ID as its name and no account.
func (s *viewer) limitsOwner(r *iam.Changed, others []iam.Changed) (who iam.Ref, is bool) {
	table, _, name := state.KeyOf(r.Is)
	if table != iam.TableLimits {
		return who, false
	}
	if id, is := strings.CutPrefix(name, iam.LimitsOfAccount("")); is {
		return iam.Ref{Account: iam.AccountID(id), Kind: iam.KindRoot}, true
	}
	if l := cmp.Or(r.Was.Limited, r.Is.Limited); l != nil && strings.HasPrefix(name, iam.LimitsOfBucket("")) {
		b := bucket.BucketNamed(s.Call, strings.ReplaceAll(l.Name[len(iam.LimitsOfBucket("")):], "+", ""))
		return iam.Ref{Account: b.Account, Kind: iam.KindBucket, Name: b.Name}, true
	}
	id, is := strings.CutPrefix(name, iam.LimitsOfUser(""))
	if !is {
		return who, false
	}
	for i := range others {
		if u := cmp.Or(others[i].Is.User, others[i].Was.User); u != nil && iam.Fold(u.LimitsName()) == name {
			return u.Ref(), true
		}
	}
	if s.users == nil {
		s.users = map[string]iam.Ref{}
		for u := range s.View.Users(s.Caller.Account, "") {
			s.users[iam.Fold(u.LimitsName())] = u.Ref()
		}
	}
	return cmp.Or(s.users[name], iam.Ref{Kind: iam.KindUser, Name: strings.ToUpper(id)}), true
}

// findDeletedUser returns the name of a user of the caller's account that was deleted with its limits, or "".
func (s *viewer) findDeletedUser(limits string) string {
	if s.deletedUsers == nil {
		s.deletedUsers = map[string]string{}
		for e, err := range s.Node.History.Select(s.Context, ^iam.Index(0), topic.Query{{topic.Limits}, {topic.Account(s.Caller.Account)}}) {
			if err != nil {
				break // the user is shown by its ID
			}
			for _, r := range e.Changed {
				if u := r.Was.User; u != nil && r.Is.Delete != nil && u.Account == s.Caller.Account {
					s.deletedUsers[iam.Fold(u.LimitsName())] = u.Name
				}
			}
		}
	}
	return s.deletedUsers[iam.Fold(limits)]
}

// isOwnLimits reports whether a record holds the limits of the caller's account or of a user or bucket in it. It excludes another
// tenant's changes to a bucket of the same name.
func (s *viewer) isOwnLimits(e *iam.HistoryEntry, r *iam.Changed) bool {
	who, is := s.limitsOwner(r, e.Changed)
	by := e.Actor.Account()
	return is && who.Account == s.Caller.Account && (by == s.Caller.Account || by == s.View.Store().Account)
}
