package forwarded

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// Claim is what an untrusted peer reports about its own client. The peer may be a load balancer that is missing from
// trusted_proxies, so a request must be allowed for both. A claim can only deny its own request: the lockout and rate limits ignore it.
type Claim struct {
	Address netip.Addr // invalid if the peer reports no other address, or is a distant host
	IsPlain bool       // the client has not used TLS
}

// claimHeader has the claimed address in a gateway's request to a node. In X-Forwarded-For, a node that trusts the gateway's peer
// would take the claimed address for the client's.
const claimHeader = "X-Doorward-Claimed-For"

type claimKey struct{}

// ClaimOf returns the claim in the context of a resolved request.
func ClaimOf(ctx context.Context) (Claim, bool) {
	claim, found := ctx.Value(claimKey{}).(Claim)
	return claim, found
}

// withClaim adds the claim of the untrusted entries of X-Forwarded-For to a resolved request, if it changes anything.
func (p *Proxies) withClaim(r *http.Request, untrusted []string) *http.Request {
	var claim Claim
	if mayBeOwnBalancer(r) {
		claim.Address, _ = p.client(untrusted)
	}
	if !claim.Address.IsValid() || claim.Address == Address(r.RemoteAddr) {
		claim.Address = Address(r.Header.Get(claimHeader)) // the gateway has checked its peer against its own network
	}
	claim.IsPlain = r.TLS != nil && slices.ContainsFunc(entries(r.Header["X-Forwarded-Proto"]), isHTTP)
	if claim == (Claim{}) {
		return r
	}
	return r.WithContext(context.WithValue(r.Context(), claimKey{}, claim))
}

// sharedSpace has the addresses of carrier-grade NAT, which clusters and overlay networks use as private addresses.
var sharedSpace = netip.MustParsePrefix("100.64.0.0/10")

// mayBeOwnBalancer reports whether the client of a resolved request has a private address, or one in this host's /16 or IPv6 /48.
// Any other is a CDN or a forward proxy, whose own address is what policies name.
func mayBeOwnBalancer(r *http.Request) bool {
	client := Address(r.RemoteAddr)
	local, isKnown := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if !isKnown || !client.IsGlobalUnicast() || client.IsPrivate() || sharedSpace.Contains(client) {
		return true
	}
	bits := 48
	if client.Is4() {
		bits = 16
	}
	return netip.PrefixFrom(client, bits).Contains(Address(local.String()))
}

func isHTTP(scheme string) bool { return strings.EqualFold(scheme, "http") }

// Describe sets the forwarding headers by which a gateway passes the client of a resolved request, and its claim, on to a node.
func Describe(header http.Header, r *http.Request) {
	address, scheme := "unknown", "http"
	if client := Address(r.RemoteAddr); client.IsValid() {
		address = client.String()
	}
	if r.TLS != nil {
		scheme = "https"
	}
	claim, _ := ClaimOf(r.Context())
	if claim.IsPlain {
		scheme = "http, " + scheme
	}
	header.Set("X-Forwarded-For", address)
	header.Set("X-Forwarded-Proto", scheme)
	header.Del(claimHeader)
	if claim.Address.IsValid() {
		header.Set(claimHeader, claim.Address.String())
	}
}
