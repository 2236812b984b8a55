package inspect

import (
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// The sources of permissions.
const (
	direct         = "direct"
	inline         = "inline"
	byGroup        = "group"
	byRole         = "role"
	inheritedDeny  = "inherited-deny"
	byBoundary     = "boundary"
	serviceControl = "service-control"
)

// ListPermissions lists every policy of a user or role with its source. Users need no permission
// to see their own.
func ListPermissions(k iam.Kind) func(*call.Call) (*v1.Permissions, error) {
	return func(c *call.Call) (*v1.Permissions, error) {
		if err := authorizeListPermissions(c, k); err != nil {
			return nil, err
		}
		e, err := entity.Named(c, k)
		if err != nil {
			return nil, err
		}
		return &v1.Permissions{Permissions: collectPermissions(c, e)}, nil
	}
}

func authorizeListPermissions(c *call.Call, k iam.Kind) error {
	if k == iam.KindRole {
		return c.Need("iam:ListAttachedRolePolicies", entity.TheRole(c)[0])
	}
	if c.Caller.Is(c.Form["UserName"]) {
		return c.CheckNoDeny("iam:ListAttachedUserPolicies", c.Caller.ARN)
	}
	return c.Need("iam:ListAttachedUserPolicies", entity.TheUser(c)[0])
}

func collectPermissions(c *call.Call, e entity.Holder) []v1.Permission {
	all := listOwnPolicies(e, direct, inline, "")
	if u, ok := c.View.User(e.Ref.Account, e.Ref.Name); ok && e.Ref.Kind == iam.KindUser {
		for _, name := range u.MemberOf() {
			if g, ok := c.View.Group(e.Ref.Account, name); ok {
				all = append(all, capExpiration(listOwnPolicies(entity.OfGroup(g), byGroup, byGroup, g.Name), iam.ExpiresOf(u.GroupsUntil, name))...)
			}
		}
		if role, ok := entity.SignInRole(c, u); ok {
			for _, p := range listOwnPolicies(entity.OfRole(role), byRole, byRole, "") {
				p.Role = role.Name
				all = append(all, p)
			}
			e.Boundary = role.Boundary
		}
		for _, p := range listInherited(c, u) {
			all = append(all, describeInherited(p))
		}
	}
	if e.Boundary != "" {
		all = append(all, v1.Permission{Source: byBoundary, Policy: entity.LastSegment(e.Boundary), ARN: e.Boundary})
	}
	for n, level := range c.View.Settings().GuardRails {
		for m, document := range level {
			all = append(all, v1.Permission{Source: serviceControl, Policy: fmt.Sprintf("level %d, policy %d", n+1, m+1), Document: document})
		}
	}
	if a, ok := c.View.Account(e.Ref.Account); ok {
		for n, document := range a.ServiceControl {
			all = append(all, v1.Permission{Source: serviceControl, Policy: fmt.Sprintf("of the account, policy %d", n+1), Document: document})
		}
	}
	return all
}

// listInherited returns the policies of the person's other records that have a Deny.
func listInherited(c *call.Call, u *iam.User) []authz.InheritedPolicy {
	return slices.DeleteFunc(authz.ListInherited(c.View, u), func(p authz.InheritedPolicy) bool {
		return !c.Node.Document(policy.Identity, p.Document).Denies()
	})
}

func describeInherited(p authz.InheritedPolicy) v1.Permission {
	x := v1.Permission{Source: inheritedDeny, Policy: p.Name}
	if strings.HasPrefix(p.Name, "arn:") {
		x.ARN = iam.ARN(p.Name)
		x.Policy = entity.LastSegment(x.ARN)
	}
	if p.From.Kind == iam.KindGroup {
		x.Group = p.From.Name
	} else {
		x.User = p.From.Name
	}
	return x
}

// capExpiration makes the policies of a group expire no later than the membership. Zero means no expiration.
func capExpiration(all []v1.Permission, expires iam.Time) []v1.Permission {
	for i := range all {
		if p := &all[i]; expires != 0 && (p.Expires == "" || p.Expires > expires.ISO()) {
			p.Expires = expires.ISO()
		}
	}
	return all
}

// listOwnPolicies returns the managed and inline policies of a user, group or role itself.
func listOwnPolicies(e entity.Holder, managed, own, group string) []v1.Permission {
	all := []v1.Permission{}
	for _, arn := range e.Attached {
		p := v1.Permission{Source: managed, Group: group, Policy: entity.LastSegment(arn), ARN: arn}
		if ends := iam.ExpiresOf(e.Until, arn); ends != 0 {
			p.Expires = ends.ISO()
		}
		all = append(all, p)
	}
	for _, p := range e.Inline {
		all = append(all, v1.Permission{Source: own, Group: group, Policy: p.Name, Expires: policy.Ends(p.Document)})
	}
	return all
}
