package importexport

import (
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// exportSource is what an import notes as the origin of the identities.
func exportSource(c *call.Call) string {
	store := c.View.Store()
	if c.Caller.Account != store.Account {
		return "doorward:" + store.ClusterID + "/" + string(c.Caller.Account)
	}
	return "doorward:" + store.ClusterID
}

// Export answers the identities of the account as one view has them, in
// the form that an import takes. There are no secrets in it: no call of the API
// gives a secret out a second time. Nor are there service accounts, which are their
// users' own affair, or built-in policies, which every store has.
// With an origin it gives only what that has made.
func Export(c *call.Call) (*portable.Document, error) {
	d := &portable.Document{Format: portable.Format, Source: exportSource(c)}
	origin, one := c.Form["origin"]
	wanted := func(o string) bool { return !one || o == origin }
	out := omissions{Call: c}
	for p := range c.View.Policies(c.Caller.Account, "") {
		if !p.Builtin && wanted(p.Origin) {
			d.Policies = append(d.Policies, portable.Policy{
				Name: p.Name, Path: p.Path, Description: p.Description, Document: portable.Text(p.DefaultDocument()), Tags: portableTags(p.Tags),
			})
		}
	}
	for g := range c.View.Groups(c.Caller.Account, "") {
		if wanted(g.Origin) && out.checkGroup(g) {
			d.Groups = append(d.Groups, portable.Group{
				Name: g.Name, Path: g.Path, Policies: namesOf(c, g.Attached, g.AttachedUntil), Inline: portableInline(g.Inline),
			})
		}
	}
	for r := range c.View.Roles(c.Caller.Account, "") {
		if wanted(r.Origin) {
			d.Roles = append(d.Roles, portable.Role{
				Name: r.Name, Path: r.Path, Description: r.Description, Trust: portable.Text(entity.ShownPolicy(r.Trust, r.Named, r.Account)), MaxSession: r.MaxSession,
				Policies: namesOf(c, r.Attached, r.AttachedUntil), Inline: portableInline(r.Inline), Boundary: nameOf(c, r.Boundary), Tags: portableTags(r.Tags),
				MappedOnly: r.MappedOnly, Mappings: portableMappings(c, r),
			})
		}
	}
	for u := range c.View.Users(c.Caller.Account, "") {
		if err := c.Abandoned(); err != nil {
			return nil, err
		}
		if !wanted(u.Origin) || !out.checkUser(u) {
			continue
		}
		if err := checkDeniesExported(c, u); err != nil {
			return nil, err
		}
		d.Users = append(d.Users, portableUser(c, u))
	}
	out.warn()
	if !one {
		warnApprovers(c)
	}
	return d, nil
}

func portableUser(c *call.Call, u *iam.User) portable.User {
	x := portable.User{
		Name: u.Name, Path: u.Path, Disabled: u.Status == iam.Inactive, Groups: portableGroups(c, u),
		Policies: namesOf(c, u.Attached, u.AttachedUntil), Inline: portableInline(u.Inline), Boundary: nameOf(c, u.Boundary), Tags: portableTags(u.Tags),
	}
	if u.POSIX != nil {
		x.POSIX = portable.IDs(u.POSIX.UID, u.POSIX.GID)
	}
	x.Limits = entity.LimitsOf(c.View, u.LimitsName())
	for k := range c.View.KeysOf(u.Ref()) {
		x.Keys = append(x.Keys, portable.Key{ID: string(k.ID), Disabled: k.Status == iam.Inactive})
	}
	return x
}

func nameOf(c *call.Call, arn iam.ARN) string {
	p, ok := c.View.Policy(arn)
	switch {
	case !ok:
		return ""
	case p.Account != c.Caller.Account:
		return string(arn) // a policy that every store has
	}
	return p.Name
}

func namesOf(c *call.Call, lasting []iam.ARN, until []iam.Until[iam.ARN]) (names []string) {
	for _, arn := range lasting {
		names = append(names, nameOf(c, arn))
	}
	for _, a := range until {
		names = append(names, portable.Until(nameOf(c, a.Name), a.Expires.ISO()))
	}
	return names
}

// portableGroups are the groups of a user that an export has. Nobody could import a user with others.
func portableGroups(c *call.Call, u *iam.User) (names []string) {
	has := func(name string) bool {
		g, ok := c.View.Group(u.Account, name)
		return ok && !comesBack(g)
	}
	for _, name := range u.Groups {
		if has(name) {
			names = append(names, name)
		}
	}
	for _, m := range u.GroupsUntil {
		if has(m.Name) {
			names = append(names, portable.Until(m.Name, m.Expires.ISO()))
		}
	}
	return names
}

// comesBack reports whether a group is of the LDAP directory, or pushed by an identity provider: documents do not hold those.
func comesBack(g *iam.Group) bool { return g.DN != "" || g.SCIM != nil }

func portableTags(tags []iam.Tag) (out []portable.Tag) {
	for _, t := range tags {
		out = append(out, portable.Tag(t))
	}
	return out
}

func portableInline(list []iam.InlinePolicy) (out []portable.Inline) {
	for _, p := range list {
		out = append(out, portable.Inline{Name: p.Name, Document: portable.Text(p.Document)})
	}
	return out
}
