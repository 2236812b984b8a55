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
		return r.mayStandFor(c.User)
	case c.Group != nil && c.Group.DN != "": // the people of that entry get its policies
		return r.Need("iam:AddUserToGroup", entity.TargetOf(entity.OfGroup(c.Group)))
	case c.Role != nil && c.Role.POSIX != nil:
		return iam.Errorf(iam.ValidationError, "Role %s has POSIX ids, which no role in a backup has.", c.Role.Name)
	}
	return nil
}

// mayStandFor asks for the permissions to give a user what somebody of a directory or an identity provider may do.
func (r *restoring) mayStandFor(u *iam.User) error {
	if u.DN != "" { // the user gets the policies of that entry
		if err := r.Need("iam:AttachUserPolicy", entity.TargetOf(entity.OfUser(u))); err != nil {
			return err
		}
	}
	if u.Role == "" {
		return nil
	}
	role, ok := entity.SignInRole(r.Call, u)
	if _, id, _ := u.SignInRole(); !ok || role.Account != u.Account || role.ID != id {
		return iam.Errorf(iam.NoSuchEntity, "User %s signs in as %s, which the account does not have: restore that first.", u.Name, u.Role)
	}
	return r.Need("iam:UpdateAssumeRolePolicy", entity.TargetOf(entity.OfRole(role)))
}
