package gateway

import (
	"net/netip"

	"github.com/doorward/doorward/internal/forwarded"
	"github.com/doorward/doorward/sidecar"
)

// A request must also be allowed for the client that an untrusted peer reports; see [forwarded.Claim]. That query follows only
// an Allow, so a wrong signature never counts against the claimed address.

// applyClaim replaces the connection in a query with the claimed one. It reports false if the request has no claim.
func (x *exchange) applyClaim(remote *netip.Addr, secure *bool) bool {
	claim, found := forwarded.ClaimOf(x.in.Context())
	if claim.Address.IsValid() {
		*remote = claim.Address
	}
	if claim.IsPlain {
		*secure = false
	}
	return found
}

// decideForClaim narrows the decision, and that for each object of a list, to what is also allowed for the claimed client.
func (x *exchange) decideForClaim() {
	remote, secure := x.authzRequest.Remote, x.authzRequest.Secure
	if !x.applyClaim(&remote, &secure) || !x.isAllowed() {
		return
	}
	q, listed := x.authzRequest, x.listed
	q.Remote, q.Secure, q.Counts = remote, secure, false
	x.listed = nil
	var d sidecar.Decision
	x.gateway.config.Sidecar.AuthorizeObjects(x.in.Context(), &q, &d, x.collectDecision)
	for n := range min(len(listed), len(x.listed)) {
		if listed[n].Denial != nil {
			x.listed[n] = listed[n]
		}
	}
	if !d.Allowed() {
		d.Limited = x.decision.Limited
		x.decision = d
	}
}

// seesBuckets is [Sidecar.SeesBuckets] for the client and the claimed client.
func (x *exchange) seesBuckets(q sidecar.Attested, names []string, d *sidecar.Decision) []bool {
	sees := x.gateway.config.Sidecar.SeesBuckets
	passes := sees(x.in.Context(), &q, names, d)
	if len(passes) != len(names) || !x.applyClaim(&q.Remote, &q.Secure) {
		return passes
	}
	both := sees(x.in.Context(), &q, names, d)
	for n := range min(len(passes), len(both)) {
		both[n] = both[n] && passes[n]
	}
	return both
}
