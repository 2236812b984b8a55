package gateway

import (
	"cmp"
	"net/netip"

	"github.com/doorward/doorward/internal/forwarded"
	"github.com/doorward/doorward/sidecar"
)

// askForClients calls query for the request's client. If that query allows anything, it calls query again with remote and secure set
// to the client that an untrusted peer reports; see [forwarded.Claim]. So a wrong signature never counts against the claimed address.
func (x *exchange) askForClients(remote *netip.Addr, secure *bool, query func(isClaimed bool) (isAllowed bool)) {
	if !query(false) {
		return
	}
	claim, found := forwarded.ClaimOf(x.in.Context())
	if !found {
		return
	}
	peer, isPeerSecure := *remote, *secure
	*remote = cmp.Or(claim.Address, peer)
	*secure = isPeerSecure && !claim.IsPlain
	query(true)
	*remote, *secure = peer, isPeerSecure
}

// narrowDecision repeats the query, and narrows the decision, and that for each object of a list, to what it also allows.
func (x *exchange) narrowDecision() {
	q, listed := x.authzRequest, x.listed
	q.Counts = false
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
func (x *exchange) seesBuckets(q sidecar.Attested, names []string, d *sidecar.Decision) (passes []bool) {
	x.askForClients(&q.Remote, &q.Secure, func(bool) bool {
		before := passes
		passes = x.gateway.config.Sidecar.SeesBuckets(x.in.Context(), &q, names, d)
		for n := range min(len(before), len(passes)) {
			passes[n] = passes[n] && before[n]
		}
		return len(passes) == len(names)
	})
	return passes
}
