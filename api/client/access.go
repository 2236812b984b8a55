package client

import (
	"context"

	v1 "github.com/doorward/doorward/api/v1"
)

// UnusedAccess returns the permissions that were not used in the given number of days, for one policy or, if policy is
// empty, for all policies.
func (c *Client) UnusedAccess(ctx context.Context, policy string, days int) (all v1.Unused, err error) {
	first := true
	policies, err := listPages(ctx, c, v1.ListUnusedAccess, func(page *v1.Unused) []v1.UnusedPolicy {
		if first || all.Complete { // if one page is incomplete, so is the result
			all, first = *page, false
		}
		return page.Policies
	}, v1.UnusedFor.Is(days), v1.OfPolicy.Is(policy))
	all.Policies, all.Page = policies, v1.Page{}
	return all, err
}

// Permissions lists every policy of a user or role with its source.
func (c *Client) Permissions(ctx context.Context, of Holder) ([]v1.Permission, error) {
	call, name := v1.ListUserPermissions, v1.UserName
	if of.Kind == "Role" {
		call, name = v1.ListRolePermissions, v1.RoleName
	}
	answer, err := Get(ctx, c, call, name.Is(of.Name))
	return answer.Permissions, err
}
