package inspect

import (
	"cmp"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// describeSigner describes the credential of a denied request. It returns nil unless that is known to belong to the caller's account.
func describeSigner(c *call.Call, r *nodeapi.Refusal) *v1.Credential {
	if r.Account != "" && r.Account != c.Caller.Account { // the caller's account may have a later key with the same ID
		return nil
	}
	if who, exists := resolveDenied(c, r); exists {
		return entity.DescribeCredential(c, who)
	}
	if r.Account == "" || r.AccessKey == "" {
		return nil
	}
	x := &v1.Credential{ID: r.AccessKey, Kind: "access key", State: v1.CredentialDeleted, Restricted: wasRestricted(r)}
	x.Owner = cmp.Or(r.Parent, r.Principal).Resource()
	if isDirectorySession(r) {
		x.Owner = r.Principal.Resource()
		x.Restricted = false
	}
	if user := cmp.Or(r.User, entity.UserOf(r.Principal)); user != "" {
		x.Owner = "user/" + user
	}
	if ancestry.IsSession(r.AccessKey) {
		x.Kind = "session"
	} else if x.Restricted {
		x.Kind = "service account"
	}
	return x
}

// isDirectorySession reports whether an LDAP session was denied, whose session policies are those of its user. The record of the root
// user's federation token looks the same.
func isDirectorySession(r *nodeapi.Refusal) bool { return r.Parent == r.Account.Root() }

// wasRestricted reports whether the credential of a denied request had its own policy. For a service account, sidecars before 0.19
// record that only in the reason.
func wasRestricted(r *nodeapi.Refusal) bool {
	return r.HasSessionPolicy || isDeniedByServiceAccount(r) || strings.HasPrefix(r.Reason, "no identity policy of the user allows")
}

func isDeniedByServiceAccount(r *nodeapi.Refusal) bool {
	return strings.HasPrefix(r.Reason, "no policy of the service account allows") || strings.HasPrefix(r.Policy, "service account ")
}

// isDeniedByOwnPolicy reports whether the policy of a service account or session has denied a request.
func isDeniedByOwnPolicy(c *call.Call, r *nodeapi.Refusal) bool {
	if isDeniedByServiceAccount(r) || strings.HasPrefix(r.Policy, "session policy ") {
		return true
	}
	if isDirectorySession(r) {
		return false
	}
	s, exists := c.View.Session(r.AccessKey)
	return strings.HasPrefix(r.Reason, "no session policy allows") || exists && slices.Contains(s.PolicyARNs, iam.ARN(r.Policy))
}

// denyRejected corrects the explanation for a credential that gateways reject before they evaluate a policy.
func denyRejected(x *v1.Explanation, who *authz.Identity) {
	if x.Principal == "" { // only an expired identity still has its principal and policies
		x.Layers = []authz.LayerVerdict{}
		if u := cmp.Or(who.User, who.Representative); u != nil {
			x.Principal = string(u.ARN())
		}
	}
	x.Explanation = authz.Explanation{Principal: x.Principal, Action: x.Action, Resource: x.Resource, Effect: authz.Deny.String(), Layers: x.Layers}
}
