package guard

import (
	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Caller is the principal that signed a request. For an unsigned call, it has the account and, after authentication, the ARN. Its
// identity is then the zero value, which has no permissions.
type Caller struct {
	KeyID   iam.AccessKeyID // empty for an unsigned call
	Account iam.AccountID
	ARN     iam.ARN
	// Signature is the signature of the request.
	Signature string
	*authz.Identity
	// Inside is set if the operator has entered Account, which is then not the caller's own account.
	Inside bool
}

// Root reports whether the caller is the account's root user, with its own key or
// in a session of its own.
func (c *Caller) Root() bool {
	return c.KeyID != "" && c.User == nil && c.Role == nil && c.Principal.Type != authz.FederatedUser
}

// Person reports whether the caller signed in with an LDAP password.
func (c *Caller) Person() bool { return c.OfDirectory() }

// LongTerm reports whether the caller signed with a long-term key, not with temporary credentials.
func (c *Caller) LongTerm() bool { return c.Session == nil }

// Own reports whether the caller is a user who signed with a key of the user's
// own: neither a service account nor temporary credentials.
func (c *Caller) Own() bool { return c.User != nil && c.ServiceAccount == nil && c.Session == nil }

// Is reports whether the caller is a user of the account, with a key or a session of its own.
func (c *Caller) Is(user string) bool {
	return c.Principal.Type == authz.User && c.User != nil && c.ServiceAccount == nil && iam.Fold(c.User.Name) == iam.Fold(user)
}

// Ref returns the parent for a session that the caller requests for itself.
func (c *Caller) Ref() iam.Ref {
	switch {
	case c.ServiceAccount != nil:
		return c.ServiceAccount.Ref()
	case c.User != nil:
		return c.User.Ref()
	case c.Role != nil:
		return c.Role.Ref()
	}
	return iam.Ref{Account: c.Account, Kind: iam.KindRoot}
}

// ParentID returns the unique id of the caller's user or role, or the account id for the root user.
func (c *Caller) ParentID() iam.UniqueID {
	switch {
	case c.User != nil:
		return c.User.ID
	case c.Role != nil:
		return c.Role.ID
	}
	return iam.UniqueID(c.Account)
}

// SignedIn reports whether the caller signed in to the console with an identity provider.
func (c *Caller) SignedIn() bool { return c.Session != nil && c.Session.Person.Provider != "" }

// SameOwner reports whether two references name the same entity, ignoring case.
func SameOwner(a, b iam.Ref) bool {
	return a.Kind == b.Kind && a.Account == b.Account && iam.Fold(a.Name) == iam.Fold(b.Name)
}

// isNarrowed reports whether the caller's session has a session policy. The policies of an LDAP user's session are the user's own.
func (c *Caller) isNarrowed() bool {
	return c.Session != nil && len(c.Session.Policies)+len(c.Session.PolicyARNs) > 0 && !c.Person()
}

// CanRequestAccess reports whether the caller's credentials can request access. A grant outlasts a session and applies beyond a service
// account, so neither a service account nor a session with a session policy can. SSO and LDAP users request access when signed in.
func (c *Caller) CanRequestAccess() bool {
	if c.Inside || c.isNarrowed() {
		return false
	}
	return c.SignedIn() || c.Person() || c.User != nil && c.Is(c.User.Name) && c.User.DN == ""
}

// IsRequester reports whether the caller made an access request, and has credentials that no policy restricts.
func (c *Caller) IsRequester(r *iam.AccessRequest, v *state.View) bool {
	u, ok := v.User(r.Account, r.User)
	return ok && u.RequesterID() == r.UserID && c.isUser(r.Of(), v) && !c.isNarrowed()
}

// isUser reports whether a user in a view is the caller, or represents the caller.
func (c *Caller) isUser(user iam.Ref, v *state.View) bool {
	u, ok := v.User(user.Account, user.Name)
	switch s := c.Session; {
	case !ok || user.Kind != iam.KindUser || c.Inside || user.Account != c.Account:
		return false
	case c.Person():
		return u.DN != "" && (ancestry.IsSignInOf(s, u) || s.Entry() == "" && iam.Fold(u.Name) == iam.Fold(s.Name))
	case c.SignedIn():
		return ancestry.IsSignInOf(s, u)
	}
	return c.Is(u.Name)
}
