package client

import (
	"context"

	v1 "github.com/doorward/doorward/api/v1"
)

// FoundUser is a user with its groups and the day of its last use, which need the permission iam:GetUser.
type FoundUser struct {
	v1.User
	Groups   []string `json:"groups,omitempty"`
	LastUsed string   `json:"last_used,omitempty"`

	DisabledAs string `json:"disabled_as,omitempty"` // as in [v1.WholeUser]
}

// mapSlice returns the result of a function for each item.
func mapSlice[A, B any](all []A, to func(*A) B) []B {
	made := make([]B, len(all))
	for i := range all {
		made[i] = to(&all[i])
	}
	return made
}

// FindUsers lists the users whose names contain text, ignoring case. The other Find methods match in the same way.
// An empty text matches every name.
func (c *Client) FindUsers(ctx context.Context, text string) ([]FoundUser, error) {
	return listPages(ctx, c, v1.ListUsers, func(answer *v1.Users) []FoundUser {
		return mapSlice(answer.Users, func(u *v1.UserSummary) FoundUser {
			return FoundUser{v1.User{Name: u.Name, ARN: u.ARN, ID: string(u.ID), Path: u.Path, Created: u.Created, Status: u.Status}, u.Groups, u.LastUsed, u.DisabledAs}
		})
	}, v1.Search.Is(text))
}

// FindGroups lists groups.
func (c *Client) FindGroups(ctx context.Context, text string) ([]Group, error) {
	return listPages(ctx, c, v1.ListGroups, func(answer *v1.Groups) []Group {
		return mapSlice(answer.Groups, func(g *v1.Group) Group {
			return Group{Name: g.Name, ARN: g.ARN, ID: string(g.ID), Path: g.Path, Created: g.Created}
		})
	}, v1.Search.Is(text))
}

// FindRoles lists roles, without their trust policies.
func (c *Client) FindRoles(ctx context.Context, text string) ([]Role, error) {
	return listPages(ctx, c, v1.ListRoles, func(answer *v1.Roles) []Role {
		return mapSlice(answer.Roles, func(r *v1.Role) Role {
			return Role{Name: r.Name, ARN: r.ARN, ID: string(r.ID), Path: r.Path, Created: r.Created, Description: r.Description, MaxSession: int(r.MaxSession)}
		})
	}, v1.Search.Is(text))
}
