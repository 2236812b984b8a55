package entity

import (
	"slices"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Hidden returns a filter for account-wide lists. It reports whether the caller is explicitly denied the permission on a
// user, group or role. A service account counts as its user. The check is not recorded as a use of the permission.
func Hidden(c *call.Call, permission string) func(iam.Ref) bool {
	if !hasDeny(c, c.Caller.Policies) {
		return func(iam.Ref) bool { return false }
	}
	own := authz.NewReader().Read(c.Caller.Policies)
	return func(ref iam.Ref) bool {
		if s, ok := c.View.ServiceAccount(iam.AccessKeyID(ref.Name)); ok && ref.Kind == iam.KindServiceAccount {
			ref = s.ParentRef()
		}
		if ref.Kind < iam.KindUser {
			return false
		}
		e, err := Lookup(c, ref.Kind, ref.Name)
		return err == nil && own.Weigh(c.RequestFor(permission, TargetOf(e))).Explicit
	}
}

// hasDeny reports whether any of a principal's policies has a Deny.
func hasDeny(c *call.Call, p authz.Policies) bool {
	denies := func(kind policy.Kind, set authz.PolicySet) bool {
		return slices.ContainsFunc(set, func(one authz.Policy) bool { return c.Node.Document(kind, one.Document).Denies() })
	}
	return denies(policy.Identity, p.Identity) || p.Parent != nil && denies(policy.Identity, *p.Parent) ||
		p.Boundary != nil && denies(policy.Boundary, authz.PolicySet{*p.Boundary}) || p.Session != nil && denies(policy.Session, *p.Session) ||
		slices.ContainsFunc(p.ServiceControl, func(level authz.PolicySet) bool { return denies(policy.ServiceControl, level) })
}
