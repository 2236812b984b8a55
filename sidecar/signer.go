package sidecar

import (
	"context"
	"errors"
	"net/netip"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// ErrStranger means that the access key does not exist in the store.
var ErrStranger = errors.New("the store has no such access key")

// Signer authenticates a request without authorizing it, for S3 servers that need only the caller's
// identity. On success, d identifies the caller and holds no decision. A session's signature is accepted
// without the session token, which such servers do not forward. The error is ErrStranger or a
// *sigv4.Error; status 503 means that the sidecar cannot determine the result.
func (a *Authorizer) Signer(ctx context.Context, claim *sigv4.Attestation, d *Decision) error {
	return a.SignerFor(ctx, netip.Addr{}, claim, d)
}

// SignerFor is like Signer for a server that does not report the client's address. Too many invalid signatures
// lock out the access key at the server's own address.
func (a *Authorizer) SignerFor(ctx context.Context, server netip.Addr, claim *sigv4.Attestation, d *Decision) error {
	i := a.inquire(ctx, d)
	defer i.release()
	i.connection = connected(server, false, "")
	i.tokenless = true
	err := i.parseAttested(claim)
	if err == nil {
		err = i.identify(iam.Freshness{})
	}
	if err == nil {
		err = i.prove()
	}
	if err == nil {
		a.uses.note(i.who, i.now)
		d.name(i.who)
		return nil
	}
	if i.view != nil && callersOf(i.view).find(i.view.View, claim.AccessKeyID) == nil && isUnknown(err) {
		return ErrStranger
	}
	d.refuse(err)
	return d.Refusal
}

func isUnknown(err error) bool {
	refused, is := errors.AsType[*sigv4.Error](err)
	return is && refused.Code == sigv4.InvalidAccessKeyID
}

// isTokenOptional reports whether a missing session token is acceptable for this request.
func (i *inquiry) isTokenOptional(why sigv4.Refusal) bool {
	return i.tokenless && why == sigv4.TokenMissing && i.who.identity.Refused(i.now) == authz.NoFault
}
