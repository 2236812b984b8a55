package inspect

import (
	"cmp"
	"path"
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
// user's federation token looks the same, unless its own policy denied.
func isDirectorySession(r *nodeapi.Refusal) bool {
	return r.Parent == r.Account.Root() && !r.ByOwnPolicy
}

// wasRestricted reports whether the credential of a denied request had its own policy. For a service account, sidecars before 0.19
// record that only in the reason.
func wasRestricted(r *nodeapi.Refusal) bool {
	return r.HasSessionPolicy || isDeniedByServiceAccount(r) || strings.HasPrefix(r.Reason, "no identity policy of the user allows")
}

func isDeniedByServiceAccount(r *nodeapi.Refusal) bool {
	return strings.HasPrefix(r.Reason, "no policy of the service account allows") || strings.HasPrefix(r.Policy, "service account ")
}

// isDeniedByOwnPolicy reports whether the policy of a service account or session has denied a request. Sidecars before 0.19 record
// only the reason, which does not identify the Deny of a managed session policy.
func isDeniedByOwnPolicy(r *nodeapi.Refusal) bool {
	if r.ByOwnPolicy || isDeniedByServiceAccount(r) || strings.HasPrefix(r.Policy, "session policy ") {
		return true
	}
	return strings.HasPrefix(r.Reason, "no session policy allows") && !isDirectorySession(r)
}

// isDeletedKey reports whether a credential is a long-term key that no longer exists. Its owner's policies do not decide for it, because
// it may have been restricted.
func isDeletedKey(x *v1.Credential) bool {
	return x != nil && x.State == v1.CredentialDeleted && !ancestry.IsSession(x.ID)
}

// hiddenCredentialFilter returns a predicate for the credentials that a Deny omits from the caller's lists of keys and sessions.
func hiddenCredentialFilter(c *call.Call) func(*v1.Credential) bool {
	hidesKeys := entity.Hidden(c, "iam:ListAccessKeys")
	hidesServiceAccounts := entity.Hidden(c, "doorward:ListServiceAccounts")
	hidesSessions := entity.Hidden(c, "doorward:ListSessions")
	return func(x *v1.Credential) bool {
		if x == nil {
			return false
		}
		owner := iam.Ref{Account: c.Caller.Account, Kind: iam.KindUser, Name: path.Base(x.Owner)}
		if strings.HasPrefix(x.Owner, "role/") {
			owner.Kind = iam.KindRole
		}
		if ancestry.IsSession(x.ID) {
			return hidesSessions(owner)
		}
		return hidesKeys(owner) || x.Kind != "access key" && hidesServiceAccounts(owner)
	}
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
