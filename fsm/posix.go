package fsm

import (
	"github.com/doorward/doorward/iam"
)

// The POSIX ids that are set by hand are always within the range of their account: every command that sets ids or the range checks
// the other.

// checkPOSIX rejects ids outside the range of the user's account.
func (s *step) checkPOSIX(u *iam.User, ids *iam.POSIX) *iam.Error {
	if ids == nil {
		return nil
	}
	if a, ok := s.view.Account(u.Account); ok && !a.POSIX.Allows(ids) {
		return iam.Errorf(iam.ValidationError, "User %s cannot have uid %d and gid %d: the account is limited to %s. The operator of the store can change that range.", u.Name, ids.UID, ids.GID, a.POSIX)
	}
	return nil
}

// checkAccountRange rejects a range that is invalid, or that excludes the ids of a user. old is nil for a new account.
func (s *step) checkAccountRange(old, a *iam.Account) *iam.Error {
	if a.POSIX == nil || old != nil && old.POSIX != nil && *old.POSIX == *a.POSIX {
		return nil
	}
	if err := checkPOSIXRange(*a.POSIX); err != nil {
		return err
	}
	var outside *iam.User
	n := 0
	for u := range s.view.Users(a.ID, "") {
		if !a.POSIX.Allows(u.POSIX) {
			n++
			if outside == nil {
				outside = u
			}
		}
	}
	if outside != nil {
		return iam.Errorf(iam.ValidationError, "The range %s excludes the POSIX IDs of users of the account (%d), such as %s with uid %d and gid %d. Change or clear their IDs first, or choose a wider range.",
			a.POSIX, n, outside.Name, outside.POSIX.UID, outside.POSIX.GID)
	}
	return nil
}

func checkPOSIXRange(r iam.POSIXRange) *iam.Error {
	if !r.UIDs.IsValid() || !r.GIDs.IsValid() {
		return iam.Errorf(iam.ValidationError, "The range %s is empty or includes 0.", r)
	}
	return nil
}

func checkPOSIXSource(p *iam.POSIXSource) *iam.Error {
	if p == nil {
		return nil
	}
	return first(checkLength("The claim for the uid", p.UID, 1, maxProviderURL), checkLength("The claim for the gid", p.GID, 1, maxProviderURL), checkPOSIXRange(p.Range))
}
