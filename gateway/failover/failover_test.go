package failover

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/internal/freeport"
)

// fakeNode responds with its name and the body of the request.
type fakeNode struct {
	*httptest.Server
	calls    atomic.Int32
	noQuorum atomic.Bool
}

func newFakeNode(t *testing.T, name string, secure bool) *fakeNode {
	n := &fakeNode{}
	n.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name != "foreign" {
			w.Header().Set("X-Amzn-Requestid", "1")
		}
		if n.noQuorum.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		if r.URL.Path != "/readyz" {
			n.calls.Add(1)
			body, _ := io.ReadAll(r.Body)
			if name == "crashing" {
				panic(http.ErrAbortHandler)
			}
			io.WriteString(w, name+" "+string(body))
		}
	}))
	n.Config.ErrorLog = log.New(io.Discard, "", 0)
	if secure {
		n.StartTLS()
	} else {
		n.Start()
	}
	t.Cleanup(n.Close)
	return n
}

func (n *fakeNode) address() string { return n.Listener.Addr().String() }

func downAddress(t *testing.T) string {
	t.Helper()
	addresses, err := freeport.Addresses(1)
	if err != nil {
		t.Fatal(err)
	}
	return addresses[0]
}

// storeConfig returns a configuration that trusts the certificate of the given node, if any.
func storeConfig(trusted *fakeNode, followed string, stores ...string) Config {
	c := Config{Followed: func(context.Context) string { return followed }, Transport: new(http.Transport), Logger: slog.New(slog.DiscardHandler)}
	if trusted != nil {
		c.Transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		c.Transport.TLSClientConfig.RootCAs.AddCert(trusted.Certificate())
	}
	for _, store := range stores {
		u, _ := url.Parse(store)
		c.URLs = append(c.URLs, u)
	}
	return c
}

// callStore returns the response to a write, or the error.
func callStore(t *testing.T, nodes *Transport) string {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://gateway/", io.NopCloser(strings.NewReader("write")))
	if err != nil {
		t.Fatal(err)
	}
	response, err := nodes.RoundTrip(r)
	if err != nil {
		return "error: " + err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return string(text)
}

func TestCallsFailOverToANodeThatIsUp(t *testing.T) {
	down, plain, secure := downAddress(t), newFakeNode(t, "plain", false), newFakeNode(t, "secure", true)
	_, port, _ := net.SplitHostPort(secure.address())
	for _, row := range []struct {
		name   string
		config Config
		want   string
	}{
		{"the followed node", storeConfig(nil, plain.address(), "http://"+down), "plain write"},
		{"a second configured node", storeConfig(nil, "", "http://"+down, plain.URL), "plain write"},
		{"the followed node with TLS", storeConfig(secure, secure.address(), "https://"+down), "secure write"},
		{"a certificate that only has the configured name", storeConfig(secure, "localhost:"+port, "https://"+down), "secure write"},
		{"never without TLS", storeConfig(secure, plain.address(), "https://"+down), "error:"},
		{"never with an untrusted certificate", storeConfig(nil, secure.address(), "https://"+down), "error:"},
		{"no other node", storeConfig(nil, "", "http://"+down), "error:"},
	} {
		nodes := New(row.config)
		for range 2 {
			if got := callStore(t, nodes); !strings.HasPrefix(got, row.want) {
				t.Errorf("%s: got %q, want %q", row.name, got, row.want)
			}
		}
	}
}

func TestAWriteThatANodeReceivedIsNotRepeated(t *testing.T) {
	crashing, other := newFakeNode(t, "crashing", false), newFakeNode(t, "other", false)
	got := callStore(t, New(storeConfig(nil, other.address(), crashing.URL)))
	if !strings.HasSuffix(got, ErrUnconfirmed.Error()) || crashing.calls.Load() != 1 || other.calls.Load() != 0 {
		t.Errorf("got %q after %d and %d calls, want an error after 1 and 0", got, crashing.calls.Load(), other.calls.Load())
	}
}

func TestANodeWithoutQuorumIsAvoidedUntilItIsReady(t *testing.T) {
	first, other := newFakeNode(t, "first", false), newFakeNode(t, "other", false)
	nodes := New(storeConfig(nil, other.address(), first.URL))
	for _, want := range []string{"other write", "first write"} {
		first.noQuorum.Store(want == "other write")
		nodes.check(t.Context())
		if got, problem := callStore(t, nodes), nodes.Problem(); got != want || (problem != "") != first.noQuorum.Load() {
			t.Errorf("got %q with the warning %v, want %q", got, problem, want)
		}
	}
}

func TestAWrongSchemeOrCertificateIsNamed(t *testing.T) {
	plain, secure := newFakeNode(t, "plain", false), newFakeNode(t, "secure", true)
	_, port, _ := net.SplitHostPort(secure.address())
	for _, row := range []struct {
		name       string
		config     Config
		want       string
		failsCheck bool
	}{
		{"http for a node with TLS", storeConfig(secure, "", "http://"+secure.address()), "change the setting store to https://" + secure.address(), true},
		{"https for a plain node", storeConfig(secure, "", "https://"+plain.address()), "change the setting store to http://" + plain.address(), true},
		{"an unknown authority", storeConfig(nil, "", secure.URL), "store_authorities", true},
		{"another host name", storeConfig(secure, "", "https://localhost:"+port), "not localhost", true},
		{"another kind of server", storeConfig(nil, "", newFakeNode(t, "foreign", false).URL), "is not a Doorward node", true},
		{"a node that is down", storeConfig(nil, "", "http://"+downAddress(t)), "is unreachable", false},
	} {
		var logged strings.Builder
		row.config.Logger = slog.New(slog.NewTextHandler(&logged, nil))
		nodes := New(row.config)
		nodes.check(t.Context())
		nodes.check(t.Context())
		if got := logged.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, row.want) {
			t.Errorf("%s: want one warning with %q, got:\n%s", row.name, row.want, got)
		}
		if got := nodes.Problem(); !strings.Contains(got, row.want) {
			t.Errorf("%s: /readyz has %q", row.name, got)
		}
		if err := nodes.CheckSettings(t.Context()); (err != nil) != row.failsCheck || err != nil && !strings.Contains(err.Error(), row.want) {
			t.Errorf("%s: the check returns %v", row.name, err)
		}
	}
	if err := New(storeConfig(secure, "", secure.URL)).CheckSettings(t.Context()); err != nil {
		t.Errorf("with correct settings: %v", err)
	}
}

func TestACallIsRepeatedOnlyIfTheNodeChangedNothing(t *testing.T) {
	for _, row := range []struct {
		name, retryAfter, body string
		isReady, wantRepeat    bool
	}{
		{"a stalled node that changed nothing", "1", "write", false, true},
		{"a stalled node that may have applied the call", "", "write", false, false},
		{"a ready node that is busy", "1", "write", true, false},
		{"a body that is too large to buffer", "1", strings.Repeat("x", maxRepeatable+1), false, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			first := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				io.Copy(io.Discard, r.Body)
				w.Header().Set("X-Amzn-Requestid", "1")
				if row.retryAfter != "" {
					w.Header().Set("Retry-After", row.retryAfter)
				}
				if !row.isReady || r.URL.Path != "/readyz" {
					w.WriteHeader(http.StatusServiceUnavailable)
				}
			}))
			defer first.Close()
			second := newFakeNode(t, "second", false)
			r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://gateway/", strings.NewReader(row.body))
			if err != nil {
				t.Fatal(err)
			}
			response, err := New(storeConfig(nil, "", first.URL, second.URL)).RoundTrip(r)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			text, _ := io.ReadAll(response.Body)
			if (string(text) == "second write") != row.wantRepeat || (second.calls.Load() == 1) != row.wantRepeat {
				t.Errorf("got %d %.20q, and the second node got %d calls", response.StatusCode, text, second.calls.Load())
			}
		})
	}
}
