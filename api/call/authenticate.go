package call

import (
	"bytes"
	"crypto/subtle"
	"fmt"
	"strings"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Authenticate verifies the request's signature and sets the caller. An S3 request may leave its body unsigned.
func (c *Request) Authenticate(body sigv4.BodyHash, service sigv4.Service) error {
	req := sigv4.FromHTTP(c.HTTP, nil)
	req.Body = body
	return c.AuthenticateBy(c.Node.rules[service], &req)
}

// AuthenticateBy is Authenticate with the given signature rules.
func (c *Request) AuthenticateBy(rules *sigv4.Rules, req *sigv4.Request) error {
	cred, err := rules.Parse(req, c.Now)
	if err != nil {
		return err
	}
	if cred.Kind() == sigv4.Anonymous {
		return cred.Refuse(sigv4.CredentialNeeded)
	}
	if err := c.LockedOut(cred.AccessKeyID()); err != nil {
		return err
	}
	identity, err := c.identify(&cred)
	if err != nil {
		return err
	}
	key, err := c.Node.signingKey(cred.AccessKeyID(), SealedSecret(identity), cred.Scope())
	if err != nil {
		return err
	}
	if _, err := cred.Verify(key); err != nil {
		return c.wrong(cred.AccessKeyID(), err)
	}
	c.Node.Lockout.Right(string(cred.AccessKeyID()), c.Peer())
	if account := identity.ServiceAccount; account != nil && account.IsLink() { // every holder of the link has the key
		return iam.Errorf(iam.AccessDenied, "The access key of a link can only read the link's object or folder.")
	}
	if identity.Session == nil {
		c.Node.Used([]iam.Use{{Key: cred.AccessKeyID(), Time: c.Now, API: apiOf(cred.Scope().Service)}})
	}
	c.Proof = s3.Signature{AuthType: cred.AuthType(), Version: cred.Algorithm().String(), Payload: cred.Payload(), Age: cred.Age().Milliseconds()}
	c.Caller = Caller{KeyID: cred.AccessKeyID(), Account: identity.Principal.Account, ARN: identity.Principal.ARN, Signature: cred.Signature(), Identity: identity}
	c.signer = c.Caller
	c.Token = c.clientToken()
	return nil
}

// secretKey is the cache key of a signing key: the encrypted secret and the scope.
type secretKey struct {
	id     iam.AccessKeyID
	sealed string
	scope  sigv4.Scope
}

// signingKey derives a signing key, or returns it from the cache.
func (n *Node) signingKey(id iam.AccessKeyID, sealed iam.Sealed, scope sigv4.Scope) (*sigv4.SigningKey, error) {
	return n.signingKeys.Get(secretKey{id, string(sealed), scope}, func() (*sigv4.SigningKey, error) {
		secret, err := n.Secrets.OpenSecret(id, sealed)
		if err != nil {
			return nil, fmt.Errorf("decrypt the secret of %s: %w", id, err)
		}
		key := sigv4.DeriveSigningKey(string(secret), scope)
		return &key, nil
	})
}

// apiOf returns the service name for a last-used record. It is empty for S3.
func apiOf(s sigv4.Service) string {
	if s == sigv4.S3 {
		return ""
	}
	return string(s)
}

// SealedSecret returns the encrypted secret with which an identity signs.
func SealedSecret(i *authz.Identity) iam.Sealed {
	if i.Session != nil {
		return i.Session.Secret
	}
	return i.Key.Secret
}

// identify resolves the access key in the local view or, if that view has no such usable key, in a consistent view. A node that has
// just started always uses a consistent view: it starts from its newest snapshot, which may contain keys that were deleted long ago.
func (c *Request) identify(cred *sigv4.Credential) (*authz.Identity, error) {
	if err := c.checkToken(cred); err != nil {
		return nil, err
	}
	temporary := cred.Token() != ""
	view := c.led
	if view == nil && c.Node.Informed() {
		view = c.Node.Store.View()
	}
	if view != nil {
		if identity := resolveUsable(view, cred.AccessKeyID(), temporary, c.Now); identity != nil {
			c.seen = view
			return identity, nil
		}
	}
	view, err := c.Node.Store.Consistent(c.Context)
	if err != nil {
		return nil, Unavailable(err)
	}
	if identity := resolveUsable(view, cred.AccessKeyID(), temporary, c.Now); identity != nil {
		c.seen = view
		return identity, nil
	}
	if view.Store().ClusterID == "" { // the key may be the root user's, which arrives with the first command
		return nil, iam.Errorf(iam.ServiceUnavailable, "The store is being created: %w. Try again shortly.", iam.ErrUnchanged)
	}
	if err := c.checkOwnerInactive(view, cred); err != nil {
		return nil, err
	}
	return nil, cred.Refuse(sigv4.UnknownAccessKey)
}

// checkOwnerInactive returns an error if the caller's account is disabled, or the caller's user is suspended. Only a caller with a valid
// signature gets this error; for any other caller, the key is unknown.
func (c *Request) checkOwnerInactive(view *state.View, cred *sigv4.Credential) error {
	identity, ok := authz.Resolve(view, cred.AccessKeyID())
	if !ok || (identity.Session != nil) != (cred.Token() != "") || identity.Refused(c.Now) != authz.OwnerInactive {
		return nil
	}
	a, ok := view.Account(homeOf(identity))
	isDisabled := ok && a.Status == iam.Inactive
	if !isDisabled && (identity.User == nil || !identity.User.Left) {
		return nil
	}
	key, err := c.Node.signingKey(cred.AccessKeyID(), SealedSecret(identity), cred.Scope())
	if err != nil {
		return err
	}
	if _, err := cred.Verify(key); err != nil {
		_ = c.wrong(cred.AccessKeyID(), err)
		return nil
	}
	if !isDisabled {
		return iam.Errorf(iam.InvalidClientTokenID, "User %s is suspended. An administrator can see the cause with `doorward user show`.", identity.User.Name)
	}
	return iam.Errorf(iam.InvalidClientTokenID, "The account %s is disabled. The operator of the store can enable it.", a.Name).WithReason(iam.ReasonAccountDisabled)
}

// homeOf returns the account that a key belongs to, even if the key cannot be used.
func homeOf(i *authz.Identity) iam.AccountID {
	if i.Session != nil {
		return i.Session.Parent.Account
	}
	return i.Key.Owner.Account
}

// refreshCaller resolves the caller again if the call's view differs from the view in which the signature was verified. The access key
// may have been disabled in the meantime, or its policies detached.
func (c *Request) refreshCaller() error {
	if c.Caller.KeyID == "" || c.seen != nil && c.seen.Index() == c.View.Index() {
		return nil
	}
	identity := resolveUsable(c.View, c.Caller.KeyID, c.Caller.Session != nil, c.Now)
	if identity == nil || identity.Principal.ARN != c.Caller.ARN || !c.sameSecret(identity) {
		return iam.Errorf(iam.InvalidClientTokenID, "The access key was changed during the request. Try again.")
	}
	c.Caller.Identity, c.seen = identity, c.View
	return nil
}

// sameSecret reports whether an identity has the secret that the call was signed with, which may
// have been re-encrypted.
func (c *Request) sameSecret(now *authz.Identity) bool {
	before, after := SealedSecret(c.Caller.Identity), SealedSecret(now)
	if bytes.Equal(before, after) {
		return true
	}
	was, err := c.Node.Secrets.OpenSecret(c.Caller.KeyID, before)
	is, err2 := c.Node.Secrets.OpenSecret(c.Caller.KeyID, after)
	return err == nil && err2 == nil && subtle.ConstantTimeCompare(was, is) == 1
}

// checkToken rejects a session token that belongs to another store or access key, or has expired. It also rejects a session's key
// without a token.
func (c *Request) checkToken(cred *sigv4.Credential) error {
	if cred.Token() == "" {
		if strings.HasPrefix(string(cred.AccessKeyID()), SessionPrefix) {
			return cred.Refuse(sigv4.TokenMissing)
		}
		return nil
	}
	opened, err := c.Node.Tokens.OpenToken(cred.Token())
	switch {
	case err != nil || opened.Key != cred.AccessKeyID():
		return cred.Refuse(sigv4.TokenInvalid)
	case opened.Expires <= c.Now:
		return cred.Refuse(sigv4.TokenExpired)
	}
	return nil
}

// resolveUsable returns the identity of an access key, or nil if the view has no such key that is usable now. The key must belong to a
// session if temporary is set, and be a long-term key otherwise.
func resolveUsable(view *state.View, id iam.AccessKeyID, temporary bool, now iam.Time) *authz.Identity {
	identity, ok := authz.Resolve(view, id)
	if !ok || (identity.Session != nil) != temporary || temporary && ancestry.IsRevoked(view, identity.Session) {
		return nil
	}
	if fault := identity.Refused(now); fault != authz.NoFault && !(fault == authz.Expired && isExemptFromMaxAge(identity)) {
		return nil
	}
	return identity
}

// isExemptFromMaxAge reports whether the key belongs to the root user and has no expiration of its own. The maximum key age must not
// lock out the user who can change that setting.
func isExemptFromMaxAge(i *authz.Identity) bool {
	return i.Key != nil && i.Key.Owner.Kind == iam.KindRoot && i.Key.Expires == 0
}
