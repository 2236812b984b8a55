package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/iam"
)

var errExists = &client.Error{Code: iam.EntityAlreadyExists}

// createOrResumeRole creates a role, or returns the role that an interrupted command with the same arguments has left. Any other
// role of that name is an error, so that the policies never reach principals whom the caller did not name.
func createOrResumeRole(ctx context.Context, c *client.Client, role client.NewRole, arns []iam.ARN) (client.Role, client.Meta, error) {
	made, meta, err := c.CreateRole(ctx, role)
	if !errors.Is(err, errExists) || !isPartlyAttached(ctx, c, client.RoleNamed(role.Name), arns) {
		return made, meta, err
	}
	found, failed := c.GetRole(ctx, role.Name)
	role.Path, role.MaxSession = cmp.Or(role.Path, "/"), cmp.Or(role.MaxSession, time.Hour)
	if failed != nil || role != (client.NewRole{
		Name: found.Name, Path: found.Path, Description: found.Description, Trust: found.Trust, MaxSession: time.Duration(found.MaxSession) * time.Second,
	}) {
		return made, meta, err
	}
	return found, meta, nil
}

// createOrResumeGroup is like [createOrResumeRole]. A group that has members is never resumed.
func createOrResumeGroup(ctx context.Context, c *client.Client, name, path string, arns []iam.ARN) (client.Group, client.Meta, error) {
	made, meta, err := c.CreateGroup(ctx, name, path)
	if !errors.Is(err, errExists) || !isPartlyAttached(ctx, c, client.GroupNamed(name), arns) {
		return made, meta, err
	}
	found, members, failed := c.GetGroup(ctx, name)
	if failed != nil || found.Name != name || found.Path != cmp.Or(path, "/") || len(members) > 0 {
		return made, meta, err
	}
	return found, meta, nil
}

// isPartlyAttached reports whether a holder lacks some of the policies and has no others.
func isPartlyAttached(ctx context.Context, c *client.Client, holder client.Holder, arns []iam.ARN) bool {
	if len(arns) == 0 {
		return false
	}
	attached, inline, err := policiesOf(ctx, c, holder)
	missing := slices.Clone(arns)
	for _, p := range attached {
		if p.Expires != "" || !slices.Contains(arns, p.ARN) {
			return false
		}
		missing = slices.DeleteFunc(missing, func(arn iam.ARN) bool { return arn == p.ARN })
	}
	return err == nil && len(inline) == 0 && len(missing) > 0
}
