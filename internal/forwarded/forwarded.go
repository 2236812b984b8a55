// Package forwarded finds the client of an HTTP request that came through trusted proxies.
// Store nodes and gateways share it.
package forwarded

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
)

// ParseNetworks parses the setting trusted_proxies: IP addresses and CIDR networks.
func ParseNetworks(texts []string) ([]netip.Prefix, error) {
	var networks []netip.Prefix
	for _, text := range texts {
		network, err := netip.ParsePrefix(text)
		if address, single := netip.ParseAddr(text); single == nil {
			address = address.Unmap()
			network, err = address.Prefix(address.BitLen())
		}
		if err != nil {
			return nil, fmt.Errorf("trusted_proxies has %q: want an address or a network, such as 10.0.0.7 or 10.0.0.0/24", text)
		}
		networks = append(networks, network)
	}
	return networks, nil
}

// Address parses an IP address with or without a port. The result is invalid for any other text.
func Address(text string) netip.Addr {
	if host, _, err := net.SplitHostPort(text); err == nil {
		text = host
	}
	address, _ := netip.ParseAddr(text)
	return address.Unmap().WithZone("")
}

// Proxies is a set of trusted proxies. It is safe for concurrent use.
type Proxies struct {
	networks []netip.Prefix
	log      *slog.Logger

	mu     sync.Mutex
	warned []netip.Addr // untrusted peers that have been logged
}

// maxWarnings bounds the log: any client can send a forwarding header. It is above 1 so that
// such a client cannot hide the warning about a load balancer.
const maxWarnings = 16

// New returns the proxies in the given networks.
func New(networks []netip.Prefix, log *slog.Logger) *Proxies {
	return &Proxies{networks: networks, log: log}
}

// Resolve returns r with the RemoteAddr and TLS of its client. Forwarding headers count only if
// the peer is trusted. RemoteAddr is empty if a trusted proxy reports something other than an IP
// address: the client is then unknown, and is never taken to be the proxy. The context of the result has the [Claim], if any.
func (p *Proxies) Resolve(r *http.Request) *http.Request { return p.ResolveFrom(r, false) }

// ProofHeader has the proof that a request comes from a gateway that is a member of the store.
const ProofHeader = "X-Doorward-Gateway"

// ResolveFrom is [Proxies.Resolve], and also trusts a peer that has proved to be a gateway.
func (p *Proxies) ResolveFrom(r *http.Request, isGateway bool) *http.Request {
	addresses, schemes := r.Header["X-Forwarded-For"], r.Header["X-Forwarded-Proto"]
	if addresses == nil && schemes == nil {
		return r
	}
	chain := entries(addresses)
	if peer := Address(r.RemoteAddr); !isGateway && !p.trusts(peer) {
		p.warnOnce(peer)
		return p.withClaim(r, chain)
	}
	r = r.WithContext(r.Context()) // a shallow copy
	hops := 1
	if addresses != nil {
		var client netip.Addr
		client, hops = p.client(chain)
		r.RemoteAddr = ""
		if client.IsValid() {
			r.RemoteAddr = client.String()
		}
	}
	if schemes != nil {
		r.TLS = nil
		if isHTTPS(entries(schemes), hops) {
			r.TLS = &tls.ConnectionState{} // of an unknown version
		}
	}
	return p.withClaim(r, chain[:len(chain)-hops])
}

func (p *Proxies) trusts(address netip.Addr) bool {
	return slices.ContainsFunc(p.networks, func(network netip.Prefix) bool { return network.Contains(address) })
}

// client walks X-Forwarded-For from the right, and returns the first address that is not a trusted
// proxy and the number of trusted proxies that the request passed. The client may have written
// anything further left.
func (p *Proxies) client(chain []string) (client netip.Addr, hops int) {
	for _, entry := range slices.Backward(chain) {
		hops++
		if client = Address(entry); !p.trusts(client) {
			break
		}
	}
	return client, hops
}

// isHTTPS reports whether every scheme that a trusted proxy may have written is https.
func isHTTPS(schemes []string, hops int) bool {
	return !slices.ContainsFunc(schemes[max(0, len(schemes)-hops):], func(scheme string) bool {
		return !strings.EqualFold(scheme, "https")
	})
}

// entries splits the lines of a header that is a comma-separated list. It returns at least one entry.
func entries(lines []string) []string {
	all := strings.Split(strings.Join(lines, ","), ",")
	for i := range all {
		all[i] = strings.TrimSpace(all[i])
	}
	return all
}

func (p *Proxies) warnOnce(peer netip.Addr) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.warned) < maxWarnings && !slices.Contains(p.warned, peer) {
		p.warned = append(p.warned, peer)
		p.log.Warn("ignoring forwarding headers from a peer that is not in trusted_proxies", "peer", peer)
	}
}
