package setup

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"slices"
)

// completeChain adds the intermediate certificates that only the CA bundle has, each after the certificate that it has signed. Go
// accepts an intermediate in the bundle as a root, but most clients have only the root.
func completeChain(file, bundle []byte) []byte {
	certificates := decodeCertificates(file)
	next := 0
	for _, c := range findChain(file, bundle) {
		if at := slices.IndexFunc(certificates, func(raw []byte) bool { return bytes.Equal(raw, c.Raw) }); at >= 0 {
			next = at + 1
		} else if !isRoot(c) {
			certificates = slices.Insert(certificates, next, c.Raw)
			next++
		}
	}
	return encodeCertificates(certificates)
}

// findChain returns the shortest valid chain from the first certificate of a file to a root in the bundle. If the bundle lacks the
// root, it returns the longest chain. An invalid certificate has none, and [verifyCertificate] rejects it.
func findChain(file, bundle []byte) []*x509.Certificate {
	block, _ := pem.Decode(file)
	if block == nil {
		return nil
	}
	leaf, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil
	}
	options := x509.VerifyOptions{Roots: newPool(bundle, leaf), Intermediates: newPool(slices.Concat(file, bundle), leaf)}
	chains, err := leaf.Verify(options)
	if err != nil {
		return nil
	}
	slices.SortStableFunc(chains, func(a, b []*x509.Certificate) int { return len(a) - len(b) })
	for _, chain := range chains {
		if isRoot(chain[len(chain)-1]) {
			return chain
		}
	}
	return chains[len(chains)-1]
}

// newPool omits the leaf, which would otherwise be a chain by itself.
func newPool(text []byte, leaf *x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, raw := range decodeCertificates(text) {
		if c, err := x509.ParseCertificate(raw); err == nil && !c.Equal(leaf) {
			pool.AddCert(c)
		}
	}
	return pool
}

func isRoot(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, c.RawIssuer) }

// decodeCertificates returns the certificates of a PEM text in DER form, including those that package x509 rejects.
func decodeCertificates(text []byte) (certificates [][]byte) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			certificates = append(certificates, block.Bytes)
		}
	}
	return certificates
}

func encodeCertificates(certificates [][]byte) (text []byte) {
	for _, raw := range certificates {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw})...)
	}
	return text
}
