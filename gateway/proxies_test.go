package gateway

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

func trustLoopback(c *Config) {
	c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
}

// viaProxy adds the headers of a load balancer to a signed request.
func viaProxy(r *http.Request, client, scheme string) *http.Request {
	r.Header.Set("X-Forwarded-For", client)
	r.Header.Set("X-Forwarded-Proto", scheme)
	return r
}

func TestPoliciesSeeTheClientOfATrustedProxy(t *testing.T) {
	t.Parallel()
	as := user(t, "office-only", everything+`,"Condition":{"IpAddress":{"aws:SourceIp":["10.0.0.0/8","127.0.0.0/8"]},"Bool":{"aws:SecureTransport":"true"}}`)
	for kind, decider := range map[string]Sidecar{"embedded": Inside{worldOf(t).authorizer}, "socket": overSocket(t)} {
		use := func(c *Config) { c.Sidecar = decider }
		trusting, wary := front(t, &server{}, use, trustLoopback), front(t, &server{}, use)
		for _, row := range []struct {
			name, gateway, client, scheme string
			want                          int
		}{
			{"the office over TLS", trusting, "10.1.1.1", "https", 200},
			{"the office without TLS", trusting, "10.1.1.1", "http", 403},
			{"an outsider", trusting, "203.0.113.7", "https", 403},
			{"an outsider who names the office", trusting, "10.1.1.1, 203.0.113.7", "https", 403},
			{"a client without an address", trusting, "unknown", "https", 403},
			{"an untrusted peer", wary, "10.1.1.1", "https", 403},
		} {
			r := viaProxy(request(t, as, "GET", row.gateway, "/bucket/k", sigv4.UnsignedPayload, nil), row.client, row.scheme)
			if status, body := send(t, r); status != row.want {
				t.Errorf("%s, %s: %d %s, want %d", kind, row.name, status, body, row.want)
			}
		}
	}
}

func TestOneClientOfAProxyCannotLockOutAnother(t *testing.T) {
	t.Parallel()
	user(t, "behind-a-balancer", everything)
	as := setSecret(t, "behind-a-balancer", 16)
	wrong := sigv4.Credentials{AccessKeyID: as.AccessKeyID, Secret: "wrong"}
	address := front(t, &server{}, trustLoopback)
	get := func(key sigv4.Credentials, client string) int {
		status, _ := send(t, viaProxy(request(t, key, "GET", address, "/bucket/k", sigv4.UnsignedPayload, nil), client, "https"))
		return status
	}
	for range 30 {
		get(wrong, "203.0.113.7")
	}
	if locked, other := get(as, "203.0.113.7"), get(as, "203.0.113.8"); locked == 200 || other != 200 {
		t.Errorf("the guessing client gets %d and another client %d, want an error and 200", locked, other)
	}
}

func TestTheLogTheServerAndTheStoreGetTheClientOfAProxy(t *testing.T) {
	t.Parallel()
	const client = "2001:db8::7"
	as := user(t, "logged-client", everything)
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.WriteString(w, r.Header.Get("X-Forwarded-For")+" "+r.Header.Get("X-Forwarded-Proto"))
	}))
	defer store.Close()
	behind, logged := &server{}, make(chan string, 1)
	address := front(t, behind, trustLoopback, func(c *Config) {
		c.Store, _ = url.Parse(store.URL)
		c.Observe = func(r *Record) { logged <- r.Remote }
	})
	send(t, viaProxy(request(t, as, "GET", address, "/bucket/k", sigv4.UnsignedPayload, nil), "10.1.1.1, "+client, "https"))
	if remote := <-logged; remote != client {
		t.Errorf("the log has the client %q", remote)
	}
	if got := behind.got[0].header.Get("X-Forwarded-For"); got != client {
		t.Errorf("the S3 server gets the client %q", got)
	}
	call := request(t, sigv4.Credentials{}, "POST", address, "/?Action=GetUser", "", strings.NewReader(""))
	if _, got := send(t, viaProxy(call, "10.1.1.1, "+client, "https")); got != client+" https" {
		t.Errorf("the store gets %q", got)
	}
}
