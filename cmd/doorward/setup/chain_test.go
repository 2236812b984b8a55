package setup

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

// certify returns a certificate in PEM form. A name always has the same key.
func certify(t *testing.T, subject, issuer string, validity time.Duration) string {
	deriveKey := func(name string) ed25519.PrivateKey {
		seed := sha256.Sum256([]byte(name))
		return ed25519.NewKeyFromSeed(seed[:])
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: subject}, NotBefore: time.Now().Add(-48 * time.Hour), NotAfter: time.Now().Add(validity),
		IsCA: subject != "leaf", BasicConstraintsValid: true,
	}
	raw, err := x509.CreateCertificate(rand.Reader, template, &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}, deriveKey(subject).Public(), deriveKey(issuer))
	if err != nil {
		t.Fatal(err)
	}
	return encodePEM("CERTIFICATE", string(raw))
}

func TestTheInstalledChainIsComplete(t *testing.T) {
	certificates := map[string]string{
		"leaf":      certify(t, "leaf", "issuing", time.Hour),
		"issuing":   certify(t, "issuing", "policy", time.Hour),
		"expired":   certify(t, "issuing", "policy", -time.Hour),
		"policy":    certify(t, "policy", "root", time.Hour),
		"root":      certify(t, "root", "root", time.Hour),
		"cross":     certify(t, "root", "old-root", time.Hour),
		"old-root":  certify(t, "old-root", "old-root", time.Hour),
		"unrelated": certify(t, "unrelated", "root", time.Hour),
		"self":      certify(t, "leaf", "leaf", time.Hour),
		"invalid":   encodePEM("CERTIFICATE", "\x30\x00"),
	}
	join := func(names, ending string) (text string) {
		for name := range strings.FieldsSeq(names) {
			text += strings.TrimSpace(certificates[name]) + ending
		}
		return text
	}
	for _, row := range []struct{ name, file, bundle, want string }{
		{"a complete file stays", "leaf issuing policy", "root", "leaf issuing policy"},
		{"all certificates of the file stay, in their order", "leaf policy invalid issuing root", "issuing root", "leaf policy invalid issuing root"},
		{"the bundle has the intermediates", "leaf", "root unrelated invalid policy issuing", "leaf issuing policy"},
		{"the file lacks the last", "leaf issuing", "issuing policy root", "leaf issuing policy"},
		{"the file lacks the first", "leaf policy root", "issuing root", "leaf issuing policy root"},
		{"the bundle lacks the root", "leaf", "issuing policy", "leaf issuing policy"},
		{"the bundle has the leaf too", "leaf", "leaf issuing policy root", "leaf issuing policy"},
		{"an expired issuer is omitted", "leaf", "expired issuing policy root", "leaf issuing policy"},
		{"the chain ends at the first root", "leaf", "old-root cross issuing policy root", "leaf issuing policy"},
		{"a self-signed certificate stays", "self", "self", "self"},
	} {
		for _, ending := range []string{"\n", ""} {
			for _, isBundleInstalled := range []bool{false, true} {
				h := newHost(t)
				h.put("/root/ca.crt", join(row.bundle, ending))
				h.put("/root/b.crt", join(row.file, ending))
				options := withTLS(builtin, "b")
				if isBundleInstalled {
					h.finish(t, withTLS(builtin, "a"))
					options.CAFile = ""
				}
				p := h.finish(t, options)
				if h.get(p.Certificate) != join(row.want, "\n") || h.get(p.CA) != join(row.bundle, "\n") {
					t.Errorf("%s (line ending %q, installed bundle: %v): the certificate or the bundle differs", row.name, ending, isBundleInstalled)
				}
			}
		}
	}
}

// A key can share a file with the certificate, so both need the same encoding.
func TestAKeyIsInstalledAsUTF8(t *testing.T) {
	key := encodePEM("PRIVATE KEY", "a")
	for form, content := range textfiletest.Forms(key) {
		h := newHost(t)
		h.put("/root/a.key", string(content))
		p := h.finish(t, withTLS(builtin, "a"))
		if block, _ := pem.Decode([]byte(h.get(p.Key))); block == nil {
			t.Errorf("%s: got %q", form, h.get(p.Key))
		}
	}
}
