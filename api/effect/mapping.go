package effect

import (
	"slices"

	"github.com/doorward/doorward/iam"
)

// mappings adds an effect for each mapping that is added or removed. Its value is the ARN of the role.
func (d *differ) mappings(was, is []iam.SSOMapping) {
	for _, m := range is {
		if !slices.Contains(was, m) {
			d.add(SSOMapping, m.String(), 0, NoExpiry, "", string(m.Role))
		}
	}
	for _, m := range was {
		if !slices.Contains(is, m) {
			d.add(SSOMapping, m.String(), NoExpiry, 0, string(m.Role), "")
		}
	}
}

// isMappedGroup reports whether a record is a group that has or had mappings.
func isMappedGroup(r Record) bool {
	was, is := r.Before.Group, r.After.Group
	return was != nil && len(was.SSO) > 0 || is != nil && len(is.SSO) > 0
}

// followsMappings reports whether a user or session has only the changes that the state machine derives from mappings.
func followsMappings(r *Record) bool {
	if r.Before.Session == nil {
		return iam.IsRegrouped(r.Before.User, r.After.User)
	}
	bound := *r.Before.Session
	bound.NeedsUser = true
	return same(&bound, r.After.Session)
}
