package idp

import (
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// ListSSOMappings lists the mappings of a group.
func ListSSOMappings(c *call.Call) (*v1.SSOMappings, error) {
	g, err := entity.GroupNamed(c, c.Form["GroupName"])
	if err != nil {
		return nil, err
	}
	answer := &v1.SSOMappings{Mappings: []v1.SSOMapping{}}
	for _, m := range g.SSO {
		answer.Mappings = append(answer.Mappings, describeMapping(g, m))
	}
	return answer, nil
}

// DescribeMappings returns mappings for a response, without the groups that the caller is not allowed to read.
func DescribeMappings(c *call.Call, all []iam.GroupMapping) (shown []v1.SSOMapping) {
	for _, m := range all {
		if g, ok := c.View.Group(c.Caller.Account, m.Group); ok && mayRead(c, "iam:GetGroup", entity.OfGroup(g)) {
			shown = append(shown, describeMapping(g, m.Mapping))
		}
	}
	return shown
}

func describeMapping(g *iam.Group, m iam.SSOMapping) v1.SSOMapping {
	return v1.SSOMapping{Group: g.Name, Provider: m.Provider, Claim: m.Claim, Value: m.Value, Role: m.RoleRef().Name}
}

func mayRead(c *call.Call, permission string, h entity.Holder) bool {
	return c.DecideUse(permission, entity.TargetOf(h), nil).Allowed()
}

func mappingsOfProvider(c *call.Call, p *iam.Provider) (all []iam.GroupMapping) {
	for g := range c.View.Groups(p.Account, "") {
		for _, m := range g.SSO {
			if m.Provider == p.URL {
				all = append(all, iam.GroupMapping{Group: g.Name, Mapping: m})
			}
		}
	}
	return all
}

func listMappedOnlyRoles(c *call.Call, p *iam.Provider) (names []string) {
	for role := range c.View.Roles(p.Account, "") {
		if role.MappedOnly && mayTrust(c, role, p) && mayRead(c, "iam:GetRole", entity.OfRole(role)) {
			names = append(names, role.Name)
		}
	}
	return names
}
