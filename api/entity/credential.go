package entity

import (
	"cmp"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// DescribeCredential describes the key or session of an identity. It returns nil if there is none, or if it belongs to another account.
func DescribeCredential(c *call.Call, who *authz.Identity) *v1.Credential {
	x := &v1.Credential{Kind: "access key", Owner: nameOwner(who), State: findState(c, who), Restricted: IsRestricted(who)}
	var owner iam.Ref
	switch {
	case who.Session != nil:
		x.ID, owner = who.Session.Key, who.Session.Parent
		x.Kind = "session"
	case who.Key != nil:
		x.ID, owner = who.Key.ID, who.Key.Owner
		if who.ServiceAccount != nil {
			x.Kind = kindOfKey(c, who.Key)
		}
	}
	if owner.Account != c.Caller.Account {
		return nil
	}
	return x
}

// IsRestricted reports whether a credential has a policy of its own. The managed policies of an LDAP session are those of its user.
func IsRestricted(who *authz.Identity) bool {
	if who.ServiceAccount != nil && who.ServiceAccount.Policy != "" {
		return true
	}
	s := who.Session
	return s != nil && (len(s.Policies) > 0 || !who.OfDirectory() && (len(s.PolicyARNs) > 0 || s.Kind == iam.SessionFederated))
}

func nameOwner(who *authz.Identity) string {
	switch u := cmp.Or(who.User, who.Representative); {
	case u != nil:
		return "user/" + u.Name
	case who.OfDirectory():
		return "federated-user/" + who.Session.Name
	case who.Session != nil && who.Session.Parent.Kind != iam.KindRoot:
		return who.Session.Parent.Kind.String() + "/" + who.Session.Parent.Name
	}
	return "root"
}

// findKeyState returns the state of an access key, or "" if the view does not have the key yet.
func findKeyState(c *call.Call, id iam.AccessKeyID) v1.CredentialState {
	who, exists := authz.Resolve(c.View, id)
	if !exists {
		return ""
	}
	return findState(c, who)
}

// findState names the fault by which a gateway rejects a credential.
func findState(c *call.Call, who *authz.Identity) v1.CredentialState {
	u := cmp.Or(who.User, who.Representative)
	switch fault := who.Refused(c.Now); {
	case fault == authz.NoFault:
		return v1.CredentialActive
	case who.Key != nil && who.Key.Quarantined:
		return v1.CredentialQuarantined
	case fault == authz.Expired:
		return v1.CredentialExpired
	case fault == authz.KeyInactive, who.ServiceAccount != nil && who.ServiceAccount.Status != iam.Active:
		return v1.CredentialDisabled
	case fault != authz.OwnerInactive:
		return v1.CredentialDeleted
	case u != nil && u.Left:
		return v1.CredentialUserSuspended
	case u != nil && u.Status != iam.Active:
		return v1.CredentialUserDisabled
	}
	return v1.CredentialAccountDisabled
}
