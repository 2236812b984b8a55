package sidecar

import (
	"context"
	"errors"
	"net/netip"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// ErrStranger says that the store has no such access key.
var ErrStranger = errors.New("the store has no such access key")

// Signer finds out who signed a request, for an S3 server that asks who and not whether it is
// allowed; d then names the caller and has no decision. The signature of a session is proof
// enough without its token, which such servers do not pass on. The error is ErrStranger or a
// *sigv4.Error; one with status 503 says that the sidecar cannot tell.
func (a *Authorizer) Signer(ctx context.Context, claim *sigv4.Attestation, d *Decision) error {
	return a.SignerFor(ctx, netip.Addr{}, claim, d)
}

// SignerFor is Signer for a server that does not say where the request came from: too many wrong signatures of an
// access key lock it for the server, at the address of the server itself.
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

// excused reports whether a session may do without its token here.
func (i *inquiry) excused(why sigv4.Refusal) bool {
	return i.tokenless && why == sigv4.TokenMissing && i.who.identity.Refused(i.now) == authz.NoFault
}
