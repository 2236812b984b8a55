package settle

import (
	"slices"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/iam/state"
)

// Trust evaluates a role's trust policy for the last sign-in of an SSO user.
type Trust func(u *iam.User, role *iam.Role, now iam.Time) (until iam.Time, isTrusted bool)

// signIn updates an SSO user whose last sign-in no longer supports what the user has. Each user has a step, so that a rejected
// command does not affect the others.
func signIn(user iam.Ref, trust Trust) Step {
	return func(v *state.View, now iam.Time) iam.Command {
		u, ok := v.User(user.Account, user.Name)
		if !ok {
			return nil
		}
		cmd := settleSignIn(v, u, now, trust)
		if cmd == nil {
			return nil
		}
		return iam.Guarded{Command: cmd, Parts: []iam.Part{partOf(v, iam.Change{User: u})}}
	}
}

// settleSignIn returns the next command for a user, or nil. It suspends an SSO user whose sign-in is too old, whose provider was
// removed, or whom the role no longer trusts.
func settleSignIn(v *state.View, u *iam.User, now iam.Time, trust Trust) iam.Command {
	if u.Role == "" {
		return nil
	}
	ref, _, _ := u.SignInRole()
	role, ok := v.Role(ref.Account, ref.Name)
	if !ok { // the user has no permissions
		return nil
	}
	if u.Status == iam.Active && !isSignInValid(v, u, role, now, trust) {
		suspended := *u
		suspended.Left = true
		return iam.KeepPerson{User: suspended}
	}
	if ancestry.IsPOSIXWithdrawn(v, u.Account, u.Person.Provider, released.POSIX(u)) {
		return released.RemovePOSIX(u.Ref())
	}
	tags := ancestry.ProviderTags(u)
	if v.Level() >= iam.ProviderTagLevel && slices.ContainsFunc(tags, func(t iam.Tag) bool { return !slices.Contains(u.Tags, t) }) {
		return iam.SetTags{On: u.Ref(), Set: tags} // the user was created at a lower feature level
	}
	return nil
}

func isSignInValid(v *state.View, u *iam.User, role *iam.Role, now iam.Time, trust Trust) bool {
	p, ok := v.Provider(u.Account, u.Person.Provider)
	_, isTrusted := trust(u, role, now)
	return ok && p.SignIn != nil && isTrusted && now < ancestry.SignInExpiry(v, u)
}
