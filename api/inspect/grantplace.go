package inspect

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
)

// describeGrant returns what a policy grants, or nil unless it is an unedited grant. The place comes from the document, because a
// name can contain a hash or be chosen freely.
func describeGrant(name, document string) *v1.GrantedPlace {
	rest, isNamed := strings.CutPrefix(name, "grant-")
	if !isNamed {
		return nil
	}
	access, _, _ := strings.Cut(rest, "@")
	path, _ := policy.LinkedBy(document)
	bucket, prefix, _ := strings.Cut(path, "/")
	g, err := policy.NewGrant(bucket, prefix, []string{access})
	g.Expires = policy.Ends(document)
	if err != nil || !g.IsUnedited(document) {
		return nil
	}
	return &v1.GrantedPlace{Access: access, Bucket: bucket, Prefix: prefix}
}

// describeNearGrants returns the unexpired grants among the closest matches of an explanation.
func describeNearGrants(c *call.Call, who *authz.Identity, x *v1.Explanation) map[string]*v1.GrantedPlace {
	policies, grants := who.Policies.Identity, map[string]*v1.GrantedPlace{}
	if who.Policies.Parent != nil {
		policies = *who.Policies.Parent
	}
	for _, p := range policies {
		isNear := slices.ContainsFunc(x.Layers, func(l authz.LayerVerdict) bool {
			return slices.ContainsFunc(l.Near, func(m authz.Miss) bool { return m.Statement.Policy == p.Name })
		})
		if !isNear {
			continue
		}
		expires := policy.Ends(p.Document)
		if g := describeGrant(p.Name, p.Document); g != nil && (expires == "" || expires > c.Now.ISO()) {
			grants[p.Name] = g
		}
	}
	return grants
}
