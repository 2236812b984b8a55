package settle

import (
	"slices"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Unmapped removes a policy that no LDAP entry has any more from the LDAP users of an account. It first revokes the role sessions of
// their keys, so that a crash leaves the difference for the next directory check.
func Unmapped(v *state.View, account iam.AccountID, policy iam.ARN) []Step {
	var narrowed Holders
	var users []iam.Ref
	for ref := range v.AttachedTo(policy, account) {
		if u := ancestry.UserOf(v, ref); u != nil && u.DN != "" {
			narrowed.AddRoleSessionsOf(u)
			users = append(users, ref)
		}
	}
	if len(users) == 0 {
		return nil
	}
	revoke := RevokeHeld(narrowed.Identifiers(), narrowed.Has)
	steps := []Step{revoke}
	for part := range slices.Chunk(users, maxUserChanges/4) { // a concurrent change near any of them repeats the command
		steps = append(steps, withoutPolicy(part, policy))
	}
	return append(steps, revoke)
}

func withoutPolicy(users []iam.Ref, policy iam.ARN) Step {
	return func(v *state.View, at iam.Time) iam.Command {
		commands := newIndependent(v, at)
		var parts []iam.Part
		for _, ref := range users {
			u := ancestry.UserOf(v, ref)
			if u == nil || u.DN == "" || !slices.Contains(u.Attached, policy) {
				continue
			}
			now := *u
			now.Attached = slices.DeleteFunc(slices.Clone(u.Attached), func(arn iam.ARN) bool { return arn == policy })
			commands.add(iam.KeepPerson{User: now})
			parts = append(parts, partOf(v, iam.Change{User: u}))
		}
		if len(parts) == 0 {
			return nil
		}
		return iam.Guarded{Command: commands.next(), Parts: parts}
	}
}
