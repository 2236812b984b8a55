package state

import (
	"slices"

	"github.com/doorward/doorward/iam"
)

// MatchedByName returns the provisioned users that restrict an SSO user because of a match by name.
func (v *View) MatchedByName(u *iam.User) (all []*iam.User) {
	if v.Level() < iam.MatchLevel {
		return v.ProvisionedByName(u)
	}
	for _, id := range u.Matches {
		if provisioned, ok := v.ProvisionedUser(u.Account, id); ok && !slices.Contains(u.Unmatched, id) {
			all = append(all, provisioned)
		}
	}
	return all
}

// SSOUsersMatching is the reverse of [View.MatchedByName]. The provisioned user need not be stored.
func (v *View) SSOUsersMatching(u *iam.User) []*iam.User {
	if v.Level() < iam.MatchLevel || !u.SCIM.Pushed() {
		return v.SSOUsersByName(u)
	}
	id := iam.IdentifierOfMatch(u.ID)
	return slices.DeleteFunc(v.UsersKnownAs(u.Account, id), func(other *iam.User) bool { return !slices.Contains(other.MatchIdentifiers(), id) })
}

// MatchedByID returns the users that an externalId links with u: the provisioned users of an SSO user, or the reverse.
func (v *View) MatchedByID(u *iam.User) (all []*iam.User) {
	for _, id := range u.ExternalIDs() {
		for _, other := range v.UsersKnownAs(u.Account, id) {
			if other.SCIM.Pushed() && u.Represents(other) || u.SCIM.Pushed() && other.Represents(u) {
				all = append(all, other)
			}
		}
	}
	return all
}

// MayMatch reports whether a provisioned user can match the SSO users of a person by name. It cannot if an externalId of the person's
// provider links either of them with someone else.
func (v *View) MayMatch(person []*iam.User, provisioned *iam.User) bool {
	if slices.ContainsFunc(person, func(u *iam.User) bool { return u.Represents(provisioned) }) {
		return true // for those of the users that lack the ID
	}
	isOfProvider := func(u *iam.User) bool { return u.Person.Provider == person[0].Person.Provider }
	hasOwn := func(u *iam.User) bool { return len(v.MatchedByID(u)) > 0 }
	return !slices.ContainsFunc(v.MatchedByID(provisioned), isOfProvider) && !slices.ContainsFunc(person, hasOwn)
}

// UsersOfPerson returns the stored SSO users that share a subject or an [iam.ObjectClaim] with an SSO user, also through each other.
// That user need not be stored.
func (v *View) UsersOfPerson(u *iam.User) []*iam.User {
	queue := []*iam.User{u}
	isRead, isQueued := map[string]bool{}, map[string]bool{}
	for i := 0; i < len(queue); i++ {
		for _, id := range queue[i].ExternalIDs() {
			if isRead[id] {
				continue
			}
			isRead[id] = true
			for _, other := range v.UsersKnownAs(u.Account, id) {
				if !isQueued[other.Name] && other.Represents(queue[i]) {
					isQueued[other.Name] = true
					queue = append(queue, other)
				}
			}
		}
	}
	return queue[1:]
}
