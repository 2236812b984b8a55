package state

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/iam"
)

// An identity provider's default mapping may send an externalId that no token has. Its SSO users are then matched by name. People can
// edit their names, so such a match only restricts the SSO user.

// SCIMProvider returns the URL of the identity provider whose SSO users are matched by name, or "".
func (v *View) SCIMProvider(account iam.AccountID) string {
	if u, ok := v.User(account, iam.SCIMUser); ok {
		return u.SCIMProvider
	}
	return ""
}

// MayProvision reports whether the provisioned users of an account can be those of a provider.
func (v *View) MayProvision(account iam.AccountID, provider string) bool {
	recorded := v.SCIMProvider(account)
	return recorded == "" || recorded == provider
}

// NamesToMatch returns the [iam.IdentifierOfUserName] of each name of an SSO user, who need not be stored. It returns none for a
// user of another provider, or one whom an externalId matches.
func (v *View) NamesToMatch(u *iam.User) (ids []string) {
	names := u.ClaimedNames()
	if len(names) == 0 || v.SCIMProvider(u.Account) != u.Person.Provider || len(v.MatchedByID(u)) > 0 {
		return nil
	}
	for _, name := range names {
		ids = append(ids, iam.IdentifierOfUserName(name))
	}
	return ids
}

// ProvisionedByName returns the provisioned users that have one of the [View.NamesToMatch], and that [View.MayMatch].
func (v *View) ProvisionedByName(u *iam.User) (all []*iam.User) {
	for _, id := range v.NamesToMatch(u) {
		for _, other := range v.UsersKnownAs(u.Account, id) {
			if other.SCIM.Pushed() && iam.IdentifierOfUserName(other.SCIM.Name) == id {
				all = append(all, other)
			}
		}
	}
	if len(all) == 0 || v.Level() < iam.MatchLevel {
		return all
	}
	person := append(v.UsersOfPerson(u), u)
	return slices.DeleteFunc(all, func(provisioned *iam.User) bool { return !v.MayMatch(person, provisioned) })
}

// SSOUsersByName returns the SSO users that have a provisioned user's name among their [View.NamesToMatch]. That user need not be stored.
func (v *View) SSOUsersByName(u *iam.User) []*iam.User {
	if !u.SCIM.Pushed() {
		return nil
	}
	return slices.DeleteFunc(v.UsersKnownAs(u.Account, identifierOfClaimedName(u.SCIM.Name)), func(other *iam.User) bool {
		return !slices.Contains(v.NamesToMatch(other), iam.IdentifierOfUserName(u.SCIM.Name))
	})
}

// identifierOfClaimedName differs from [iam.IdentifierOfUserName], so that an address that many SSO users share slows no sign-in.
func identifierOfClaimedName(name string) string { return "claimed:" + strings.ToLower(name) }
