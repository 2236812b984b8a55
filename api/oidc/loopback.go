package oidc

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// NoCertificate is the thumbprint of an issuer that was registered with an http URL. Issuers are stored without their scheme.
const NoCertificate = "0000000000000000000000000000000000000000"

// Address returns the issuer's URL with its scheme. The scheme is https, except where [Verifier.Loopback] is set and an issuer on
// loopback has the thumbprint [NoCertificate].
func (v *Verifier) Address(issuer Issuer) string {
	if plain := "http://" + issuer.URL; slices.Contains(issuer.Thumbprints, NoCertificate) && v.AllowsPlain(plain) {
		return plain
	}
	return "https://" + issuer.URL
}

// AllowsPlain reports whether address is an http URL that an issuer is allowed to have.
func (v *Verifier) AllowsPlain(address string) bool { return v.Loopback && isPlainLoopback(address) }

func isPlainLoopback(address string) bool {
	at, err := url.Parse(address)
	if err != nil || !strings.HasPrefix(address, "http://") {
		return false
	}
	ip, _ := netip.ParseAddr(at.Hostname())
	return at.Hostname() == "localhost" || ip.IsLoopback()
}

// allows reports whether an endpoint of the issuer can be used: it has TLS, or both it and the issuer are on loopback.
func (e Endpoints) allows(endpoint string) bool {
	at, err := url.Parse(endpoint)
	return err == nil && at.Scheme == "https" && at.Host != "" || isPlainLoopback(e.Issuer) && isPlainLoopback(endpoint)
}
