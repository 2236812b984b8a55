package minio

import (
	"slices"

	"github.com/doorward/doorward/iam"
)

type entitiesJSON struct {
	Timestamp string            `json:"timestamp"`
	Users     []userPolicies    `json:"userMappings,omitempty"`
	Groups    []groupPolicies   `json:"groupMappings,omitempty"`
	Policies  []policyEntityMap `json:"policyMappings,omitempty"`
}

type userPolicies struct {
	User     string          `json:"user"`
	Policies []string        `json:"policies"`
	Groups   []groupPolicies `json:"memberOfMappings,omitempty"`
}

type groupPolicies struct {
	Group    string   `json:"group"`
	Policies []string `json:"policies"`
}

type policyEntityMap struct {
	Policy string   `json:"policy"`
	Users  []string `json:"users,omitempty"`
	Groups []string `json:"groups,omitempty"`
}

// policyEntities lists the policy attachments of the named users, groups and policies, or by default
// of all policies. Names that do not exist are ignored.
func policyEntities(r *Request) (any, error) {
	if err := r.May("GetAccountAuthorizationDetails", nil); err != nil {
		return nil, err
	}
	x := entitiesJSON{Timestamp: now()}
	for _, name := range r.Query["user"] {
		if u, err := r.user(name); err == nil {
			x.Users = append(x.Users, userPolicies{u.Name, r.policyNames(iam.NamesUntil(u.Attached, u.AttachedUntil)), r.groupPolicies(u.MemberOf())})
		}
	}
	x.Groups = r.groupPolicies(r.Query["group"])
	for _, name := range r.Query["policy"] {
		if p, err := r.policy(name); err == nil {
			found := r.entitiesOf(p)
			for _, renamed := range r.renamedPolicies(name) {
				also := r.entitiesOf(renamed)
				found.Users = union(found.Users, also.Users)
				found.Groups = union(found.Groups, also.Groups)
			}
			x.Policies = append(x.Policies, found)
		}
	}
	if len(r.Query["user"])+len(r.Query["group"])+len(r.Query["policy"]) > 0 {
		return x, nil
	}
	for _, owner := range r.policyAccounts() {
		for p := range r.View().Policies(owner, "") {
			if found := r.entitiesOf(p); len(found.Users)+len(found.Groups) > 0 {
				x.Policies = append(x.Policies, found)
			}
		}
	}
	return x, nil
}

func (r *Request) groupPolicies(names []string) (all []groupPolicies) {
	for _, name := range names {
		if g, err := r.group(name); err == nil {
			all = append(all, groupPolicies{g.Name, r.policyNames(iam.NamesUntil(g.Attached, g.AttachedUntil))})
		}
	}
	return all
}

func (r *Request) entitiesOf(p *iam.Policy) policyEntityMap {
	x := policyEntityMap{Policy: p.Name}
	_, account := r.Caller()
	for ref := range r.View().AttachedTo(p.ARN(), account) {
		switch ref.Kind {
		case iam.KindUser:
			x.Users = append(x.Users, ref.Name)
		case iam.KindGroup:
			x.Groups = append(x.Groups, ref.Name)
		}
	}
	return x
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}
