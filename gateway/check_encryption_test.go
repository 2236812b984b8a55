package gateway

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar"
)

func TestAES256AtABackendThatIgnoresIt(t *testing.T) {
	t.Parallel()
	as := user(t, "may-encrypt", everything)
	for _, row := range []struct {
		name, server string
		mode         AES256Mode
		supports     []string
		status       int
	}{
		{"is rejected by default", "VERSITYGW", "", nil, 501},
		{"passes silently on encrypted disks", "VERSITYGW", AES256DisksEncrypted, nil, 200},
		{"is rejected on request", "VERSITYGW", AES256Reject, nil, 501},
		{"is not rejected where the backend applies it", "MinIO", AES256Reject, nil, 200},
		{"is not rejected where the operator declares support", "other", AES256Reject, []string{"sse-s3"}, 200},
	} {
		behind := httptest.NewServer(named(row.server))
		t.Cleanup(behind.Close)
		address, _ := url.Parse(behind.URL)
		g, err := New(Config{Sidecar: Inside{worldOf(t).authorizer}, Backend: address, Region: "us-east-1", AES256: row.mode, Supports: row.supports,
			Key: sigv4.Credentials{AccessKeyID: backendKey, Secret: backendSecret}})
		if err != nil {
			t.Fatal(err)
		}
		front := httptest.NewServer(g)
		t.Cleanup(front.Close)
		if status, text := send(t, request(t, as, "PUT", front.URL, "/bucket/k", sigv4.UnsignedPayload, nil)); status != http.StatusOK {
			t.Errorf("%s: an upload without encryption: %d %s", row.name, status, text)
		}
		for _, r := range []*http.Request{
			request(t, as, "PUT", front.URL, "/bucket/k", sigv4.UnsignedPayload, nil, encryptionHeader, aes256),
			request(t, as, "POST", front.URL, "/bucket/k?uploads&x-amz-server-side-encryption=AES256", sigv4.UnsignedPayload, nil),
		} {
			if status, text := send(t, r); status != row.status || status != 200 && !strings.Contains(text, "aes256_requests: disks_encrypted") {
				t.Errorf("%s: %s: %d %s", row.name, r.Method, status, text)
			}
		}
		if status, text := send(t, request(t, as, "PUT", front.URL, "/bucket/k", sigv4.UnsignedPayload, nil, encryptionHeader, "aws:kms")); (status == 200) != (row.server == "MinIO") {
			t.Errorf("%s: the mode changes requests for KMS: %d %s", row.name, status, text)
		}
	}
}

func TestTheRemedyForAES256NamesTheFileOfAFurtherServer(t *testing.T) {
	t.Parallel()
	as := user(t, "encrypts-elsewhere", everything)
	var placement atomic.Pointer[sidecar.Placement]
	placement.Store(&sidecar.Placement{IsNamed: true, Backend: "shared"})
	front := front(t, named("VERSITYGW"), func(c *Config) {
		c.Sidecar = placing{c.Sidecar, &placement}
		c.AES256 = AES256DisksEncrypted
		c.MoreBackends = []Config{{Name: "shared", Backend: c.Backend, Key: c.Key, Region: c.Region}}
	})
	status, text := send(t, request(t, as, "PUT", front, "/bucket/k", sigv4.UnsignedPayload, nil, encryptionHeader, aes256))
	if status != http.StatusNotImplemented || !strings.Contains(text, "disks_encrypted in shared.yaml") {
		t.Errorf("%d %s", status, text)
	}
}
