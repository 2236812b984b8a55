package call

import (
	"bytes"
	"crypto/subtle"
	"fmt"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Authenticate finds out who signed the request. One for S3 may leave its body unsigned.
func (c *Request) Authenticate(body sigv4.BodyHash, service sigv4.Service) error {
	req := sigv4.FromHTTP(c.HTTP, nil)
	req.Body = body
	return c.AuthenticateBy(c.Node.rules[service], &req)
}

// AuthenticateBy finds out who signed a request, by rules of its own.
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

// secretKey is a secret as it is stored, and what it signs for.
type secretKey struct {
	id     iam.AccessKeyID
	sealed string
	scope  sigv4.Scope
}

// signingKey derives a signing key, unless a call has done so lately.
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

// apiOf returns what a use says of its service.
func apiOf(s sigv4.Service) string {
	if s == sigv4.S3 {
		return ""
	}
	return string(s)
}

// SealedSecret is the encrypted secret that somebody signs with.
func SealedSecret(i *authz.Identity) iam.Sealed {
	if i.Session != nil {
		return i.Session.Secret
	}
	return i.Key.Secret
}

// identify finds whom the access key stands for, in the view at hand or, if it has
// no such key in use, in one that holds all that was committed. A node that has just started has no other:
// it begins with its newest snapshot, in which keys may work that were deleted long ago.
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
		if identity := inUse(view, cred.AccessKeyID(), temporary, c.Now); identity != nil {
			c.seen = view.Index()
			return identity, nil
		}
	}
	view, err := c.Node.Store.Consistent(c.Context)
	if err != nil {
		return nil, Unavailable(err)
	}
	if identity := inUse(view, cred.AccessKeyID(), temporary, c.Now); identity != nil {
		c.seen = view.Index()
		return identity, nil
	}
	if err := c.closed(view, cred); err != nil {
		return nil, err
	}
	return nil, cred.Refuse(sigv4.UnknownAccessKey)
}

// closed says that the caller's whole account is disabled. Only who proves to hold one of its keys is told: to everybody
// else, the key is unknown.
func (c *Request) closed(view *state.View, cred *sigv4.Credential) error {
	identity, ok := authz.Resolve(view, cred.AccessKeyID())
	if !ok || (identity.Session != nil) != (cred.Token() != "") || identity.Refused(c.Now) != authz.OwnerInactive {
		return nil
	}
	a, ok := view.Account(homeOf(identity))
	if !ok || a.Status != iam.Inactive {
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
	return iam.Errorf(iam.InvalidClientTokenID, "The account %s is disabled. The operator of the store can enable it.", a.Name)
}

// homeOf is the account that a key belongs to, also if the key may not be used.
func homeOf(i *authz.Identity) iam.AccountID {
	if i.Session != nil {
		return i.Session.Parent.Account
	}
	return i.Key.Owner.Account
}

// meet looks the caller up again if the call's view is another one than the signature was
// verified with: the access key may have been disabled meanwhile, or policies taken away.
func (c *Request) meet() error {
	if c.Caller.KeyID == "" || c.View.Index() == c.seen {
		return nil
	}
	identity := inUse(c.View, c.Caller.KeyID, c.Caller.Session != nil, c.Now)
	if identity == nil || identity.Principal.ARN != c.Caller.ARN || !c.sameSecret(identity) {
		return iam.Errorf(iam.InvalidClientTokenID, "The access key was changed during the request. Try again.")
	}
	c.Caller.Identity, c.seen = identity, c.View.Index()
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

// checkToken refuses a session token that is not of this store, not of this access
// key, or has expired, and a session's key without one.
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

// inUse returns whom an access key stands for, nil if the view has no such key that
// may be used now: a session for those who sent a token, a long-term key for others.
func inUse(view *state.View, id iam.AccessKeyID, temporary bool, now iam.Time) *authz.Identity {
	identity, ok := authz.Resolve(view, id)
	if !ok || (identity.Session != nil) != temporary {
		return nil
	}
	if fault := identity.Refused(now); fault != authz.NoFault && !(fault == authz.Expired && ageless(identity)) {
		return nil
	}
	return identity
}

// ageless reports whether the key is the root user's and has no expiry of its own:
// the greatest age of keys must not lock out the user who could change it.
func ageless(i *authz.Identity) bool {
	return i.Key != nil && i.Key.Owner.Kind == iam.KindRoot && i.Key.Expires == 0
}
