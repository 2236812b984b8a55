package inspect

import (
	"slices"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
)

// scopes caches the scopes of identity policies for one call, by document.
type scopes map[string]*access.Scope

func (s scopes) of(document string) *access.Scope {
	scope := s[document]
	if scope == nil {
		scope = access.ScopeOf(policy.Identity, document)
		s[document] = scope
	}
	return scope
}

// narrow returns an identity without the policies that do not cover a bucket. The answers are the same, and principals that
// differ only in such policies share one evaluation.
func (s scopes) narrow(who *authz.Identity, bucket string) *authz.Identity {
	covering := func(all authz.PolicySet) authz.PolicySet {
		return slices.DeleteFunc(slices.Clone(all), func(p authz.Policy) bool { return !s.of(p.Document).Covers(bucket) })
	}
	narrow := *who
	narrow.Policies.Identity = covering(who.Policies.Identity)
	if who.Policies.Parent != nil {
		parent := covering(*who.Policies.Parent)
		narrow.Policies.Parent = &parent
	}
	return &narrow
}
