package iam

import (
	"fmt"
	"reflect"
	"slices"
)

// SSOMapping makes the SSO users of a role members of a group, if a claim of their newest token has a value.
type SSOMapping struct {
	Role     ARN
	Provider string // URL without the scheme
	Claim    string // in lower case
	Value    string
}

// RoleRef returns the reference of the mapping's role.
func (m SSOMapping) RoleRef() Ref {
	role, _, _ := (&User{Role: m.Role}).SignInRole()
	return role
}

// String describes the mapping for messages and the history.
func (m SSOMapping) String() string {
	return fmt.Sprintf("%s=%q of %s in role %s", m.Claim, m.Value, m.Provider, m.RoleRef().Name)
}

// GroupMapping is a mapping with its group, which is in the account of the role.
type GroupMapping struct {
	Group   string
	Mapping SSOMapping
}

// MaxMappedGroups is the maximum number of groups of an SSO user.
const MaxMappedGroups = 1000

// Mappings decides the groups of the SSO users of one role.
type Mappings struct {
	role   *Role
	claims map[string][]string // by provider
	groups map[SSOMapping][]string
}

// NewMappings indexes the mappings of a role.
func NewMappings(role *Role, all []GroupMapping) *Mappings {
	x := &Mappings{role, map[string][]string{}, make(map[SSOMapping][]string, len(all))}
	for _, g := range all {
		m := g.Mapping
		x.groups[m] = append(x.groups[m], g.Group)
		if !slices.Contains(x.claims[m.Provider], m.Claim) {
			x.claims[m.Provider] = append(x.claims[m.Provider], m.Claim)
		}
	}
	return x
}

// Claims returns the names of the mapped claims of a provider.
func (x *Mappings) Claims(provider string) []string { return x.claims[provider] }

// AppliesTo reports whether mappings decide the access of a provider's users.
func (x *Mappings) AppliesTo(provider string) bool {
	return x.role.MappedOnly || len(x.claims[provider]) > 0
}

// Evaluate returns the sorted groups that follow from claims, or why the role cannot be used with them. Without a mapped claim, the
// groups are unknown, and so are their Deny statements.
func (x *Mappings) Evaluate(provider string, claims []Claim) (groups []string, rejection Cause) {
	role := x.role.ARN()
	for _, name := range x.claims[provider] {
		values := ClaimValues(claims, name)
		if len(values) == 0 {
			return nil, ClaimMissing
		}
		for _, value := range values {
			groups = append(groups, x.groups[SSOMapping{role, provider, name, value}]...)
		}
	}
	slices.Sort(groups)
	groups = slices.Compact(groups)
	switch {
	case len(groups) == 0 && x.role.MappedOnly:
		return nil, NoMappedGroup
	case len(groups) > MaxMappedGroups:
		return nil, TooManyGroups
	}
	return groups, ""
}

// ClaimValues returns the values of a stored claim.
func ClaimValues(claims []Claim, name string) []string {
	if i := slices.IndexFunc(claims, func(c Claim) bool { return c.Name == name }); i >= 0 {
		return claims[i].Values
	}
	return nil
}

// Equal reports whether two claims have the same name and values.
func (c Claim) Equal(other Claim) bool {
	return c.Name == other.Name && slices.Equal(c.Values, other.Values)
}

// Ungrouped returns an SSO user without the groups and the suspension that follow from mappings.
func (u *User) Ungrouped() User {
	plain := *u
	plain.Groups, plain.GroupsUntil = nil, nil
	if u.SuspendedFor().IsFromMappings() {
		plain.Status, plain.Left, plain.Suspension = Active, false, nil
	}
	return plain
}

// HasSameGroups reports whether mappings have the same result for two versions of an SSO user.
func (u *User) HasSameGroups(other *User) bool {
	return slices.Equal(u.Groups, other.Groups) && u.SuspendedFor() == other.SuspendedFor()
}

// IsRegrouped reports whether two versions of an SSO user differ, but only in what follows from mappings. Either may be nil.
func IsRegrouped(was, is *User) bool {
	return was != nil && is != nil && is.Role != "" && !was.HasSameGroups(is) && reflect.DeepEqual(was.Ungrouped(), is.Ungrouped())
}
