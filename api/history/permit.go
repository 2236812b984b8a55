package history

import (
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/iam"
)

// This file asks for the permissions that a restore needs beside those for its effects.

// mayReturn asks for the permissions to give what a deleted record comes back with, where that has no effect of its own.
func (r *restoring) mayReturn(c iam.Change) error {
	switch {
	case c.User != nil:
		return r.checkSignInRole(c.User)
	case c.Group != nil && c.Group.DN != "": // the people of that entry get its policies
		return r.Need("iam:AddUserToGroup", entity.TargetOf(entity.OfGroup(c.Group)))
	case c.Role != nil && c.Role.POSIX != nil:
		return iam.Errorf(iam.ValidationError, "Role %s has POSIX IDs, which a role in a valid backup cannot have.", c.Role.Name)
	}
	return nil
}

// checkSignInRole rejects an SSO user whose role no longer exists with the same unique id.
func (r *restoring) checkSignInRole(u *iam.User) error {
	if u.Role == "" {
		return nil
	}
	role, ok := entity.SignInRole(r.Call, u)
	if _, id, _ := u.SignInRole(); !ok || role.Account != u.Account || role.ID != id {
		return iam.Errorf(iam.NoSuchEntity, "User %s signs in as %s, which does not exist in the account: restore that role first.", u.Name, u.Role)
	}
	return nil
}
