package api

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
)

// TestOnlyTrustedProxiesTellTheClientsAddress has a policy that allows calls from one network.
func TestOnlyTrustedProxiesTellTheClientsAddress(t *testing.T) {
	t.Parallel()
	office := strings.Replace(allow("s3:CreateBucket iam:GetUser", "*"), `"Effect"`,
		`"Condition":{"IpAddress":{"aws:SourceIp":["192.0.2.0/24","10.0.0.0/8"]},"Bool":{"aws:SecureTransport":"true"}},"Effect"`, 1)
	for _, row := range []struct {
		name, trusted, from, scheme string
		want                        int
	}{
		{"a trusted gateway", "127.0.0.0/8", "192.0.2.7", "https", 200},
		{"a client that names another address before its own", "127.0.0.0/8", "192.0.2.7, 198.51.100.1", "https", 403},
		{"a proxy that adds the port", "127.0.0.0/8", "192.0.2.7:41000", "HTTPS", 200},
		{"an outsider behind an untrusted proxy in the office", "127.0.0.0/8", "198.51.100.1, 10.0.0.7", "https", 403},
		{"a workstation behind the office's public proxy", "127.0.0.0/8", "172.16.0.5, 192.0.2.7", "https", 200},
		{"a client without TLS behind the public proxy", "127.0.0.0/8", "192.0.2.8, 192.0.2.7", "http, https", 403},
		{"a colleague behind the private proxy", "127.0.0.0/8", "192.0.2.8, 10.0.0.7", "https, https", 200},
		{"a client without TLS", "127.0.0.0/8", "192.0.2.7", "http", 403},
		{"no address", "127.0.0.0/8", "", "https", 403},
		{"somebody else", "203.0.113.0/24", "192.0.2.7", "https", 403},
	} {
		w := newWorldAs(t, call.Config{TrustedProxies: []netip.Prefix{netip.MustParsePrefix(row.trusted)}})
		alice := w.user("alice", office)
		w.sent = http.Header{"X-Forwarded-For": {row.from}, "X-Forwarded-Proto": {row.scheme}}
		if a := w.s3(alice, "PUT", "/photos", ""); a.status != row.want {
			t.Errorf("%s, S3: %d %s", row.name, a.status, a.body)
		}
		if a := w.call(alice, "GetUser"); a.status != row.want {
			t.Errorf("%s, IAM: %d %s", row.name, a.status, a.body)
		}
	}
}

// TestTheAddressOfAProxyIsNotItsClients has a policy that allows calls from the network in which the proxy is.
func TestTheAddressOfAProxyIsNotItsClients(t *testing.T) {
	t.Parallel()
	inside := strings.Replace(allow("iam:GetUser", "*"), `"Effect"`, `"Condition":{"IpAddress":{"aws:SourceIp":"127.0.0.0/8"}},"Effect"`, 1)
	w := newWorldAs(t, call.Config{TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	alice := w.user("alice", inside)
	for _, row := range []struct {
		name string
		from []string
		want int
	}{
		{"a call of the host itself", nil, 200},
		{"a client outside", []string{"198.51.100.1"}, 403},
		{"a client outside, with its port", []string{"198.51.100.1:41000"}, 403},
		{"one with an address of IPv6 and its port", []string{"[2001:db8::1]:41000"}, 403},
		{"one in a field of its own, as HAProxy writes it", []string{"127.0.0.1", "198.51.100.1"}, 403},
		{"a client at a socket of nginx", []string{"unix:"}, 403},
		{"a client that the proxy does not name", []string{"unknown"}, 403},
		{"no client", []string{""}, 403},
	} {
		w.sent = http.Header{"X-Forwarded-For": row.from}
		if a := w.call(alice, "GetUser"); a.status != row.want {
			t.Errorf("%s: %d %s, want %d", row.name, a.status, a.body, row.want)
		}
	}
}

func TestACallMustAlsoBeAllowedForTheClientOfAnUntrustedProxy(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{})
	const actions = "s3:CreateBucket iam:GetUser iam:CreateGroup sts:AssumeRole"
	inside := w.user("inside", strings.Replace(allow(actions, "*"), `"Effect"`, `"Condition":{"IpAddress":{"aws:SourceIp":"127.0.0.0/8"}},"Effect"`, 1))
	anywhere := w.user("anywhere", allow(actions, "*"))
	// GetSessionToken needs no Allow.
	denied := w.user("denied", `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Action":"sts:*","Resource":"*","Condition":{"NotIpAddress":{"aws:SourceIp":"127.0.0.0/8"}}}]}`)
	for _, sent := range []http.Header{{"X-Forwarded-For": {"203.0.113.9"}}, {"X-Forwarded-For": {"127.0.0.1"}, "X-Doorward-Claimed-For": {"203.0.113.9"}}} {
		w.sent = sent
		for name, a := range map[string]int{
			"S3": w.s3(inside, "PUT", "/photos", "").status, "a read": w.call(inside, "GetUser").status,
			"a change": w.call(inside, "CreateGroup", "GroupName", "a").status, "a call that needs no Allow": w.call(denied, "GetSessionToken").status,
		} {
			if a != http.StatusForbidden {
				t.Errorf("%v, %s: status %d", sent, name, a)
			}
		}
		if a := w.call(anywhere, "GetUser"); a.status != http.StatusOK {
			t.Errorf("%v, without a condition: %d %s", sent, a.status, a.body)
		}
	}
	w.sent = http.Header{"X-Forwarded-For": {"127.0.0.9"}}
	if read, token := w.call(inside, "GetUser"), w.call(denied, "GetSessionToken"); read.status != http.StatusOK || token.status != http.StatusOK {
		t.Errorf("a client inside gets %s and %s", read.body, token.body)
	}
}
