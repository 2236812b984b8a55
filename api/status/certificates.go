package status

import (
	"crypto/x509"
	"encoding/pem"
	"slices"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

// certificateNotice equals the threshold of the alerts about certificates.
const certificateNotice = 14 * 24 * time.Hour

// authorityNotice is longer, because no leader is elected once the certificate authority has expired.
const authorityNotice = 365 * 24 * time.Hour

const authorityName = "certificate authority"

type certificate struct {
	name    string
	expires time.Time
}

// checkCertificates lists the certificates that expire soon, and the next expiration unless it is within certificateNotice.
func (c *checker) checkCertificates() {
	all := c.listCertificates()
	if len(all) == 0 {
		return
	}
	for _, x := range all {
		switch left, at := x.expires.Sub(c.now), iam.At(x.expires).ISO(); {
		case left <= 0:
			c.raise(health.CertificateExpired.New("expired at %s", at).Named(x.name))
		case x.name == authorityName && left < authorityNotice:
			c.raise(health.CertificateExpiring.New("expires in %s, at %s: run doorward cluster authority rotate", formatAge(left), at).Named(x.name))
		case left < certificateNotice:
			c.raise(health.CertificateExpiring.New("expires in %s, at %s", formatAge(left), at).Named(x.name))
		}
	}
	next := slices.MinFunc(all, func(a, b certificate) int { return a.expires.Compare(b.expires) })
	switch left := next.expires.Sub(c.now); {
	case left < certificateNotice:
	case slices.ContainsFunc(c.cluster.Members, func(m v1.ClusterMember) bool { return !m.Healthy && m.CertExpires == "" }):
		c.skip(health.Certificate, "", "not all nodes report theirs; of the others, the next one expires in %s: %s", formatAge(left), next.name)
	default:
		c.pass(health.Certificate, "", "the next one expires in %s: %s", formatAge(left), next.name)
	}
}

func (c *checker) listCertificates() []certificate {
	all := []certificate{{"API", c.apiExpires}, {authorityName, c.caExpires}}
	for _, m := range c.cluster.Members {
		expires, _ := time.Parse(time.RFC3339, m.CertExpires) // zero if it has none
		all = append(all, certificate{"node " + nameOfNode(&m), expires})
	}
	addReported := func(name string, expires iam.Time) {
		if expires != 0 {
			all = append(all, certificate{name, expires.Go()})
		}
	}
	for _, s := range c.connectedHosts() {
		if hasGateway(s) {
			addReported("gateway "+s.Name+" (mutual TLS)", s.Status.CertificateExpires)
		} else {
			addReported("sidecar "+s.Name, s.Status.CertificateExpires)
		}
		for _, g := range s.Status.Gateways {
			if silenceOf(g) <= maxGatewaySilence {
				addReported("gateway "+nameOfGateway(&s, &g), g.CertificateExpires)
			}
		}
	}
	return slices.DeleteFunc(all, func(x certificate) bool { return x.expires.IsZero() })
}

// parseExpiry returns the expiration of a PEM certificate, or zero if the text has none.
func parseExpiry(text string) time.Time {
	if block, _ := pem.Decode([]byte(text)); block != nil {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			return certificate.NotAfter
		}
	}
	return time.Time{}
}
