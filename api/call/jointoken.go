package call

import (
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// DeleteUnusedJoinToken deletes a join token, unless a member has used it, even concurrently.
func (c *Call) DeleteUnusedJoinToken(id string) error {
	return c.ProposeAsSeen(func() (iam.Command, error) {
		if e, ok := c.View.Enrolment(id); ok && e.Used != 0 {
			return nil, iam.Errorf(iam.DeleteConflict, "The join token was not deleted, because a host has joined with it in the meantime.")
		}
		unchanged := Parts(c.View, []authz.Record{{Table: iam.TableEnrolments, Name: id}})
		return iam.Guarded{Command: iam.DeleteEnrolment{ID: id}, Parts: unchanged}, nil
	})
}
