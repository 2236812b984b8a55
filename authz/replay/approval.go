package replay

import (
	"slices"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/iam/state"
)

// approvals has an entry for each role whose SSO users have approved access requests, and one with the key [ldapUsers] if LDAP users
// have any. The value is true if the change affects them. The summary does not record which of these users made a request.
type approvals map[iam.UniqueID]bool

const ldapUsers iam.UniqueID = "LDAP users"

func findApprovals(before, after *state.View, account iam.AccountID) approvals {
	all := approvals{}
	isApproved := func(p iam.InlinePolicy) bool { _, owned := released.RequestID(p.Name); return owned }
	for u := range before.Users(account, "") {
		_, key, _ := u.SignInRole()
		if key == "" && u.DN != "" {
			key = ldapUsers
		}
		if key != "" && slices.ContainsFunc(u.Inline, isApproved) {
			changed, exists := after.User(account, u.Name)
			all[key] = all[key] || !exists || !slices.Equal(u.Inline, changed.Inline)
		}
	}
	return all
}

// addApprovedVariants adds the variants in which an approved access request or a mapped group allowed the caller's request.
func (r *run) addApprovedVariants(c *caller, p *iam.AccessPrincipal) {
	key, isLDAP := p.ID, p.Traits&iam.TraitLDAP != 0
	if isLDAP {
		key = ldapUsers
	}
	isChanged, exists := r.approvals[key]
	hasGroups, _ := r.findMappedGroups(p)
	if !exists && !hasGroups || c.isForeign || p.Traits&iam.TraitSession == 0 {
		return
	}
	source := "an approved access request"
	if hasGroups {
		source = "a mapped group"
	}
	approve := func(policies *authz.Policies) {
		if isLDAP && policies.Session != nil { // such a session has its permissions in its session policies
			policies.Session = new(append(slices.Clone(*policies.Session), allowAll))
		} else {
			policies.Identity = append(slices.Clone(policies.Identity), allowAll)
		}
	}
	for _, v := range c.variants {
		v.assumption = source + " may have allowed it, and the user who signed in is not recorded"
		approve(&v.before)
		if !isChanged {
			approve(&v.after)
		}
		c.variants = append(c.variants, v)
	}
}
