package client

import (
	"context"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// Group is a set of users that share policies.
type Group struct {
	Name    string  `xml:"GroupName" json:"name"`
	ARN     iam.ARN `xml:"Arn" json:"arn"`
	ID      string  `xml:"GroupId" json:"id"`
	Path    string  `xml:"Path" json:"path"`
	Created string  `xml:"CreateDate" json:"created"`
	// Expires is, of a group as one of those of a user, when the membership ends.
	Expires string `xml:"Expires" json:"expires,omitempty"`
}

// GroupNamed is the group as a holder of policies.
func GroupNamed(name string) Holder { return Holder{"Group", name} }

// CreateGroup makes a group.
func (c *Client) CreateGroup(ctx context.Context, name, path string) (Group, Meta, error) {
	var result struct{ Group Group }
	meta, err := c.query(ctx, iamService, "CreateGroup", form("GroupName", name, "Path", path), &result)
	return result.Group, meta, err
}

// GetGroup returns a group and its members.
func (c *Client) GetGroup(ctx context.Context, name string) (Group, []v1.User, error) {
	var result struct{ Group Group }
	if _, err := c.query(ctx, iamService, "GetGroup", form("GroupName", name, "MaxItems", pageSize), &result); err != nil {
		return Group{}, nil, err
	}
	members, err := list[v1.User](ctx, c, "GetGroup", form("GroupName", name))
	return result.Group, members, err
}

// ListGroups returns the groups under a path prefix; an empty one means all.
func (c *Client) ListGroups(ctx context.Context, prefix string) ([]Group, error) {
	return list[Group](ctx, c, "ListGroups", form("PathPrefix", prefix))
}

// GroupsOf returns the groups that a user is a member of.
func (c *Client) GroupsOf(ctx context.Context, user string) ([]Group, error) {
	return list[Group](ctx, c, "ListGroupsForUser", form("UserName", user))
}

// UpdateGroup renames or moves a group.
func (c *Client) UpdateGroup(ctx context.Context, name, newName, newPath string) (Meta, error) {
	return c.query(ctx, iamService, "UpdateGroup", form("GroupName", name, "NewGroupName", newName, "NewPath", newPath), nil)
}

// DeleteGroup deletes a group; with cascade also its memberships and policies.
func (c *Client) DeleteGroup(ctx context.Context, name string, cascade bool) (Meta, error) {
	if cascade {
		return Change(ctx, c, v1.DeleteGroup, v1.None{}, v1.GroupName.Is(name), v1.Cascade.Is(true))
	}
	return c.query(ctx, iamService, "DeleteGroup", form("GroupName", name), nil)
}

// AddToGroupUntil makes a user a member until an instant in RFC 3339, or for good: "never".
func (c *Client) AddToGroupUntil(ctx context.Context, group, user, expires string) (Meta, error) {
	return c.query(ctx, iamService, "AddUserToGroup", form("GroupName", group, "UserName", user, "Expires", expires), nil)
}

// RemoveFromGroup ends a membership.
func (c *Client) RemoveFromGroup(ctx context.Context, group, user string) (Meta, error) {
	return c.query(ctx, iamService, "RemoveUserFromGroup", form("GroupName", group, "UserName", user), nil)
}
