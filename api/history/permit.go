package history

import (
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/iam"
)

// This file checks the permissions that a restore needs in addition to those for its effects.

// authorizeRecreate authorizes the parts of a restored, previously deleted record that have no effect of their own.
func (r *restorer) authorizeRecreate(c iam.Change) error {
	switch {
	case c.User != nil:
		return r.checkSignInRole(c.User)
	case c.Group != nil && c.Group.DN != "": // the LDAP users of that entry get its policies
		return r.Need("iam:AddUserToGroup", entity.TargetOf(entity.OfGroup(c.Group)))
	case c.Role != nil && c.Role.POSIX != nil:
		return iam.Errorf(iam.ValidationError, "Role %s has POSIX IDs, which a role in a valid backup cannot have.", c.Role.Name)
	}
	return nil
}

// checkSignInRole rejects an SSO user whose role no longer exists with the same unique id.
func (r *restorer) checkSignInRole(u *iam.User) error {
	if u.Role == "" {
		return nil
	}
	role, ok := entity.SignInRole(r.Call, u)
	if _, id, _ := u.SignInRole(); !ok || role.Account != u.Account || role.ID != id {
		return iam.Errorf(iam.NoSuchEntity, "User %s signs in as %s, which does not exist in the account: restore that role first.", u.Name, u.Role)
	}
	return nil
}
