package fileset

import (
	"errors"
	"fmt"

	"github.com/doorward/doorward/api/portable"
)

// document is a [portable.Document] whose groups, roles and users can have grants.
type document struct {
	portable.Document
	Groups []struct {
		portable.Group
		Grants []portable.Grant `json:"grants"`
	} `json:"groups"`
	Roles []struct {
		portable.Role
		Grants []portable.Grant `json:"grants"`
	} `json:"roles"`
	Users []struct {
		portable.User
		Grants []portable.Grant `json:"grants"`
	} `json:"users"`
}

// expandGrants returns the document with inline policies in place of the grants.
func (f *document) expandGrants() (d portable.Document, failed error) {
	expand := func(who string, list []portable.Inline, grants []portable.Grant) []portable.Inline {
		list, err := portable.ExpandGrants(list, grants)
		if err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", who, err))
		}
		return list
	}
	d = f.Document
	for _, g := range f.Groups {
		g.Inline = expand("group "+g.Name, g.Inline, g.Grants)
		d.Groups = append(d.Groups, g.Group)
	}
	for _, r := range f.Roles {
		r.Inline = expand("role "+r.Name, r.Inline, r.Grants)
		d.Roles = append(d.Roles, r.Role)
	}
	for _, u := range f.Users {
		u.Inline = expand("user "+u.Name, u.Inline, u.Grants)
		d.Users = append(d.Users, u.User)
	}
	return d, failed
}
