package importexport

import (
	"fmt"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// omissions collects the users and groups that an export omits because an LDAP directory or identity provider recreates them.
// Their policies and memberships that administrators added are not recreated, so warnings list them.
type omissions struct {
	*call.Call
	users, groups int
	holders       []string // omitted identities, with their policies
	members       []string // memberships in which either the user or the group is omitted
}

// checkGroup reports whether a group is exported, and records it otherwise.
func (l *omissions) checkGroup(g *iam.Group) (exported bool) {
	if !comesBack(g) {
		return true
	}
	l.groups++
	l.recordPolicies("group "+g.Name, namesOf(l.Call, g.Attached, g.AttachedUntil), g.Inline)
	return false
}

// checkUser reports whether a user is exported, and records the omitted policies and memberships.
func (l *omissions) checkUser(u *iam.User) (exported bool) {
	if u.SCIM != nil && u.SCIM.Token != nil { // this user is created with the SCIM token
		return false
	}
	own := u.DN == "" && u.Person == (iam.Person{}) && u.SCIM == nil
	if !own {
		l.users++
		policies := namesOf(l.Call, u.Attached, u.AttachedUntil)
		if u.Boundary != "" {
			policies = append(policies, "boundary "+nameOf(l.Call, u.Boundary))
		}
		l.recordPolicies("user "+u.Name, policies, u.Inline)
	}
	for _, name := range u.MemberOf() {
		if g, ok := l.View.Group(u.Account, name); ok && own == comesBack(g) && u.Role == "" {
			l.members = append(l.members, u.Name+" ("+g.Name+")")
		}
	}
	return own
}

// checkDeniesExported rejects the export of a user who would lose a Deny together with an omitted group.
func checkDeniesExported(c *call.Call, u *iam.User) error {
	var omitted, exported []entity.Holder
	for _, name := range u.MemberOf() {
		if g, ok := c.View.Group(u.Account, name); ok && comesBack(g) {
			omitted = append(omitted, entity.OfGroup(g))
		} else if ok {
			exported = append(exported, entity.OfGroup(g))
		}
	}
	if len(omitted) == 0 {
		return nil
	}
	policies := entity.PoliciesOfGroup(c, entity.OfUser(u))
	for _, g := range exported {
		policies = append(policies, entity.PoliciesOfGroup(c, g)...)
	}
	for _, g := range omitted {
		if lost := entity.FindLostDeny(c, g, policies); lost != "" {
			return iam.Errorf(iam.InvalidInput, "An export omits the group %s of a directory or identity provider, so user %s would lose the Deny of its policy %s. "+
				"First attach that policy to the user, or to a local group of the user.", g.Ref.Name, u.Name, lost)
		}
	}
	return nil
}

func (l *omissions) recordPolicies(who string, policies []string, inline []iam.InlinePolicy) {
	for _, p := range inline {
		policies = append(policies, p.Name)
	}
	if len(policies) > 0 {
		l.holders = append(l.holders, who+" ("+strings.Join(policies, ", ")+")")
	}
}

// warn adds the omissions to the call's warnings.
func (l *omissions) warn() {
	if l.users+l.groups > 0 {
		l.Warnings = append(l.Warnings, fmt.Sprintf("Users and groups of directories and identity providers are not in the export: %d users and %d groups.", l.users, l.groups))
	}
	if len(l.holders) > 0 {
		l.Warnings = append(l.Warnings, "After the import, grant these identities their policies again: "+joinTruncated(l.holders)+".")
	}
	if len(l.members) > 0 {
		l.Warnings = append(l.Warnings, "After the import, add these users to their groups again: "+joinTruncated(l.members)+".")
	}
}

// warnApprovers warns about the buckets and folders whose approvers are not exported.
func warnApprovers(c *call.Call) {
	var places []string
	for a := range c.View.ApproversIn(c.Caller.Account, "") {
		places = append(places, "s3://"+policy.Grant{Bucket: a.Bucket, Prefix: a.Prefix}.Path())
	}
	if len(places) > 0 {
		c.Warnings = append(c.Warnings, "Approvers of access requests are not in the export. After the import, set them again for "+joinTruncated(places)+". The command doorward bucket approvers lists them.")
	}
}

// maxNamed bounds a list in a warning, in bytes.
const maxNamed = 700

func joinTruncated(names []string) string {
	size := 0
	for n, name := range names {
		if size += len(name); size > maxNamed && n > 0 {
			return fmt.Sprintf("%s and %d more", strings.Join(names[:n], ", "), len(names)-n)
		}
	}
	return strings.Join(names, ", ")
}
