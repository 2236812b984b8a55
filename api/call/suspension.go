package call

import (
	"slices"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/iam"
)

// warnOfRegainedGroups warns of each suspension for [iam.GroupMissing] that ends without a sign-in, which would correct the groups.
// Disabling the user ends the suspension too, and the call that later enables the user cannot see its cause.
func (c *Call) warnOfRegainedGroups(effects []effect.Effect) {
	if c.Basis&(guard.SignIn|guard.FollowUp) != 0 {
		return
	}
	for i := range effects {
		before, after := effects[i].Record.Before.User, effects[i].Record.After.User
		if before == nil || after == nil || before.SuspendedFor() != iam.GroupMissing || after.Left {
			continue
		}
		warning := "Once enabled, user " + after.Name + " regains a group that the user may have left: a program's token lacked it. " +
			"The user's next sign-in to the console corrects the groups."
		if !slices.Contains(c.Warnings, warning) {
			c.Warnings = append(c.Warnings, warning)
		}
	}
}
