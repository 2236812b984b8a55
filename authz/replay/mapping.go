package replay

import (
	"reflect"
	"slices"

	"github.com/doorward/doorward/iam"
)

// findMappedGroups reports whether a principal stands for the sessions of a role with mapped groups, and whether the change affects
// any of these groups. The summary does not record the user of such a session.
func (r *run) findMappedGroups(p *iam.AccessPrincipal) (exist, areChanged bool) {
	role, ok := r.Before.Role(r.Account, p.Ref.Name)
	if !ok || role.ID != p.ID {
		return false, false
	}
	mappings := r.Before.MappingsOf(role)
	return len(mappings) > 0, slices.ContainsFunc(mappings, func(m iam.GroupMapping) bool { return r.isGroupChanged(m.Group) })
}

func (r *run) isGroupChanged(name string) bool {
	before, _ := r.Before.Group(r.Account, name)
	after, _ := r.After.Group(r.Account, name)
	return !reflect.DeepEqual(before, after) || slices.ContainsFunc(iam.NamesUntil(before.Attached, before.AttachedUntil), func(arn iam.ARN) bool {
		was, _ := r.Before.Policy(arn)
		is, _ := r.After.Policy(arn)
		return !reflect.DeepEqual(was, is)
	})
}
