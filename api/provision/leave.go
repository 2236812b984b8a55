package provision

import (
	"github.com/doorward/doorward/api/settle"
	"github.com/doorward/doorward/iam"
)

// revokeAccess revokes the access of a user whom the provider has disabled. Committing the status change does so too; this
// call also covers a user whom an administrator had already disabled, and a repeated request.
func (r *request) revokeAccess(u *iam.User) error { return r.FollowUp(settle.Departure(u.Ref())) }
