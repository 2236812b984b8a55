package forwarded

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"testing"
)

func proxies(t testing.TB, log *strings.Builder) *Proxies {
	t.Helper()
	networks, err := ParseNetworks([]string{"10.0.0.0/24", "::ffff:10.9.9.9", "fd00::/8"})
	if err != nil {
		t.Fatal(err)
	}
	return New(networks, slog.New(slog.NewTextHandler(log, nil)))
}

func request(peer string, secure bool, addresses, schemes []string) *http.Request {
	r := &http.Request{RemoteAddr: peer, Header: http.Header{}}
	if secure {
		r.TLS = &tls.ConnectionState{Version: tls.VersionTLS13}
	}
	if addresses != nil {
		r.Header["X-Forwarded-For"] = addresses
	}
	if schemes != nil {
		r.Header["X-Forwarded-Proto"] = schemes
	}
	return r
}

func TestResolve(t *testing.T) {
	type lines = []string
	for _, row := range []struct {
		name, peer         string
		secure             bool
		addresses, schemes lines
		client             string
		https              bool
	}{
		{"no proxy", "192.0.2.1:9", true, nil, nil, "192.0.2.1:9", true},
		{"an untrusted peer", "192.0.2.1:9", false, lines{"10.1.1.1"}, lines{"https"}, "192.0.2.1:9", false},
		{"a proxy that terminates TLS", "10.0.0.1:9", false, lines{"192.0.2.1"}, lines{"https"}, "192.0.2.1", true},
		{"a proxy that encrypts a plain request", "10.0.0.1:9", true, lines{"192.0.2.1"}, lines{"http"}, "192.0.2.1", false},
		{"a proxy that reports no scheme", "10.0.0.1:9", true, lines{"192.0.2.1"}, nil, "192.0.2.1", true},
		{"a proxy that reports only the scheme", "10.0.0.1:9", false, nil, lines{"https"}, "10.0.0.1:9", true},
		{"an unknown scheme", "10.0.0.1:9", true, lines{"192.0.2.1"}, lines{"gopher"}, "192.0.2.1", false},
		{"a client that forges both headers", "10.0.0.1:9", false, lines{"10.1.1.1, 192.0.2.1"}, lines{"https", "http"}, "192.0.2.1", false},
		{"a client that forges a trusted address", "10.0.0.1:9", false, lines{"10.1.1.1, 10.0.0.2", "192.0.2.1"}, nil, "192.0.2.1", false},
		{"two proxies", "10.0.0.1:9", false, lines{"203.0.113.9, 192.0.2.1, 10.9.9.9"}, lines{"https"}, "192.0.2.1", true},
		{"two proxies, the first reached without TLS", "10.0.0.1:9", true, lines{"192.0.2.1, 10.0.0.2"}, lines{"http, https"}, "192.0.2.1", false},
		{"a client among the proxies", "10.0.0.1:9", false, lines{"10.0.0.3, 10.0.0.2"}, nil, "10.0.0.3", false},
		{"IPv6 with ports", "[fd00::1]:9", false, lines{"[2001:db8::1]:41000"}, lines{"HTTPS"}, "2001:db8::1", true},
		{"an IPv4 peer on an IPv6 socket", "[::ffff:10.0.0.1]:9", false, lines{"192.0.2.1"}, nil, "192.0.2.1", false},
		{"a client without an address", "10.0.0.1:9", false, lines{"192.0.2.1, unix:"}, nil, "", false},
		{"an empty header", "10.0.0.1:9", false, lines{""}, lines{""}, "", false},
	} {
		sent := request(row.peer, row.secure, row.addresses, row.schemes)
		got := proxies(t, new(strings.Builder)).Resolve(sent)
		if got.RemoteAddr != row.client || (got.TLS != nil) != row.https {
			t.Errorf("%s: client %q, TLS %v; want %q, %v", row.name, got.RemoteAddr, got.TLS != nil, row.client, row.https)
		}
		if sent.RemoteAddr != row.peer || (sent.TLS != nil) != row.secure {
			t.Errorf("%s: the original request changed", row.name)
		}
	}
}

func TestEachUntrustedPeerIsLoggedOnceUpToALimit(t *testing.T) {
	var log strings.Builder
	p := proxies(t, &log)
	p.Resolve(request("10.0.0.1:9", false, []string{"192.0.2.1"}, nil))
	p.Resolve(request("192.0.2.2:9", false, nil, nil))
	for port := range 3 {
		p.Resolve(request(fmt.Sprint("192.0.2.1:", port), false, []string{"10.1.1.1"}, nil))
	}
	if got := log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "peer=192.0.2.1") {
		t.Errorf("want one warning about 192.0.2.1, got:\n%s", got)
	}
	for i := range 200 {
		p.Resolve(request(fmt.Sprintf("198.51.100.%d:9", i), false, nil, []string{"https"}))
	}
	if got := strings.Count(log.String(), "\n"); got != maxWarnings {
		t.Errorf("%d warnings, want %d", got, maxWarnings)
	}
}

func TestParseNetworksRejectsHostNames(t *testing.T) {
	if _, err := ParseNetworks([]string{"10.0.0.1", "lb.example.org"}); err == nil || !strings.Contains(err.Error(), `"lb.example.org"`) {
		t.Errorf("got %v", err)
	}
}

// checkForgery requires that nothing a client sends changes what its proxy appended.
func checkForgery(t testing.TB, addresses, schemes string) {
	t.Helper()
	sent := request("10.0.0.1:9", true, []string{addresses + ", 192.0.2.1"}, []string{schemes, "http"})
	if got := proxies(t, new(strings.Builder)).Resolve(sent); got.RemoteAddr != "192.0.2.1" || got.TLS != nil {
		t.Errorf("%q and %q: client %q, TLS %v", addresses, schemes, got.RemoteAddr, got.TLS != nil)
	}
}

func TestClientsCannotForgeTheirAddress(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"10.0.0.2", "10.1.1.1", "[", "]", ":", ",", " ", `"`, "https", "%", "fd00::1"}
	text := func() (s string) {
		for range random.IntN(8) {
			s += pieces[random.IntN(len(pieces))]
		}
		return s
	}
	for range 1000 {
		checkForgery(t, text(), text())
	}
}

func FuzzResolve(f *testing.F) {
	f.Add("10.0.0.2, [::1]:80", "https")
	f.Fuzz(func(t *testing.T, addresses, schemes string) { checkForgery(t, addresses, schemes) })
}

func TestOnlyANearbyPeerClaimsAnAddress(t *testing.T) {
	const claimed = "203.0.113.9"
	for _, row := range []struct {
		name, local, peer, chain string
		counts                   bool
	}{
		{"a private load balancer", "192.0.2.1", "172.16.0.1", claimed, true},
		{"one on this host", "192.0.2.1", "127.0.0.1", claimed, true},
		{"one in an overlay network", "192.0.2.1", "100.127.0.1", claimed, true},
		{"one in the host's public network", "192.0.2.1", "192.0.200.1", claimed, true},
		{"the same with IPv6", "2001:db8:1::1", "2001:db8:1:ff::1", claimed, true},
		{"one before a listed load balancer", "192.0.2.1", "10.0.0.1", claimed + ", 172.16.0.1", true},
		{"any peer if the host's address is unknown", "", "198.51.100.7", claimed, true},
		{"a CDN", "192.0.2.1", "198.51.100.7", claimed, false},
		{"a CDN in the next network", "192.0.2.1", "192.1.0.1", claimed, false},
		{"a CDN with IPv6", "2001:db8:1::1", "2001:db8:2::1", claimed, false},
		{"a CDN before a listed load balancer", "10.0.0.2", "10.0.0.1", claimed + ", 198.51.100.7", false},
	} {
		sent := request(net.JoinHostPort(row.peer, "9"), true, []string{row.chain}, []string{"http, https"})
		if row.local != "" {
			sent = sent.WithContext(context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP(row.local), Port: 443}))
		}
		resolved := proxies(t, new(strings.Builder)).Resolve(sent)
		claim, _ := ClaimOf(resolved.Context())
		if (claim.Address.String() == claimed) != row.counts || resolved.TLS != nil && !claim.IsPlain {
			t.Errorf("%s: %+v", row.name, claim)
		}

		// A node in another network applies what the gateway has found.
		passed := request("10.0.0.1:9", true, nil, nil)
		passed = passed.WithContext(context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP("10.0.0.2")}))
		Describe(passed.Header, resolved)
		if atNode, _ := ClaimOf(proxies(t, new(strings.Builder)).Resolve(passed).Context()); atNode.Address != claim.Address {
			t.Errorf("%s: the node has %v, and the gateway %v", row.name, atNode.Address, claim.Address)
		}
	}
}
