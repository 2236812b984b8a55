package plan

import (
	"fmt"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// leftOut is what an export does not hold: who and what an LDAP directory or an identity provider brings back. What
// administrators gave them here does not come back, so that is named.
type leftOut struct {
	*call.Call
	users, groups int
	holders       []string // with their policies
	members       []string // with groups, one of both being left out
}

// group notes a group, and reports whether the export has it.
func (l *leftOut) group(g *iam.Group) (exported bool) {
	if !comesBack(g) {
		return true
	}
	l.groups++
	l.holds("group "+g.Name, namesOf(l.Call, g.Attached, g.AttachedUntil), g.Inline)
	return false
}

// user notes a user, and reports whether the export has it.
func (l *leftOut) user(u *iam.User) (exported bool) {
	if u.SCIM != nil && u.SCIM.Token != nil { // it is made with the token of the identity provider
		return false
	}
	own := u.DN == "" && u.Person == (iam.Person{}) && u.SCIM == nil
	if !own {
		l.users++
		policies := namesOf(l.Call, u.Attached, u.AttachedUntil)
		if u.Boundary != "" {
			policies = append(policies, "boundary "+nameOf(l.Call, u.Boundary))
		}
		l.holds("user "+u.Name, policies, u.Inline)
	}
	for _, name := range u.MemberOf() {
		if g, ok := l.View.Group(u.Account, name); ok && own == comesBack(g) {
			l.members = append(l.members, u.Name+" ("+g.Name+")")
		}
	}
	return own
}

func (l *leftOut) holds(who string, policies []string, inline []iam.InlinePolicy) {
	for _, p := range inline {
		policies = append(policies, p.Name)
	}
	if len(policies) > 0 {
		l.holders = append(l.holders, who+" ("+strings.Join(policies, ", ")+")")
	}
}

// warn tells the caller.
func (l *leftOut) warn() {
	if l.users+l.groups > 0 {
		l.Warnings = append(l.Warnings, fmt.Sprintf("Users and groups of directories and identity providers are not in the export: %d users and %d groups.", l.users, l.groups))
	}
	if len(l.holders) > 0 {
		l.Warnings = append(l.Warnings, "After the import, grant these identities their policies again: "+first(l.holders)+".")
	}
	if len(l.members) > 0 {
		l.Warnings = append(l.Warnings, "After the import, add these users to their groups again: "+first(l.members)+".")
	}
}

// withoutApprovers names the buckets and folders whose approvers the export does not hold.
func withoutApprovers(c *call.Call) {
	var places []string
	for a := range c.View.ApproversIn(c.Caller.Account, "") {
		places = append(places, "s3://"+policy.Grant{Bucket: a.Bucket, Prefix: a.Prefix}.Path())
	}
	if len(places) > 0 {
		c.Warnings = append(c.Warnings, "Approvers of access requests are not in the export. After the import, set them again for "+first(places)+". The command doorward bucket approvers lists them.")
	}
}

// maxNamed bounds a list in a warning, in bytes.
const maxNamed = 700

func first(names []string) string {
	size := 0
	for n, name := range names {
		if size += len(name); size > maxNamed && n > 0 {
			return fmt.Sprintf("%s and %d more", strings.Join(names[:n], ", "), len(names)-n)
		}
	}
	return strings.Join(names, ", ")
}
