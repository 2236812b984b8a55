package gateway

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/internal/health"
)

// fakeKeySource returns what the test has set.
type fakeKeySource struct {
	key      sigv4.Credentials
	expires  time.Time
	err      error
	rejected bool // as of the last call
}

func (s *fakeKeySource) Get(_ context.Context, rejected bool) (sigv4.Credentials, time.Time, error) {
	s.rejected = rejected
	return s.key, s.expires, s.err
}

// sessionGateway returns a gateway with the session token "old", in front of a server that
// accepts only the token "new", and the number of signed requests that the server has received.
func sessionGateway(t *testing.T, status int, code string) (*Gateway, *fakeKeySource, *atomic.Int32) {
	t.Helper()
	signed := new(atomic.Int32)
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			signed.Add(1)
		}
		if r.Header.Get("X-Amz-Security-Token") != "new" || strings.HasSuffix(r.URL.Path, "/provoke") {
			w.WriteHeader(status)
			fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
		}
	}))
	t.Cleanup(backend.Close)
	source := &fakeKeySource{key: sigv4.Credentials{AccessKeyID: "ASIA", Secret: "secret", Token: "old"}}
	address, _ := url.Parse(backend.URL)
	g, err := New(Config{Sidecar: Inside{worldOf(t).authorizer}, Backend: address, Region: "us-east-1", Key: source.key, KeySource: source})
	if err != nil {
		t.Fatal(err)
	}
	return g, source, signed
}

func serveAsRoot(t *testing.T, g *Gateway, method, target string) int {
	t.Helper()
	server := httptest.NewServer(g)
	defer server.Close()
	status, _ := send(t, request(t, worldOf(t).root, method, server.URL, target, sigv4.UnsignedPayload, nil))
	return status
}

func readyz(g *Gateway, needsBackend bool) (int, string) {
	w := httptest.NewRecorder()
	g.Health(func() []health.Finding { return nil }, needsBackend, http.NotFoundHandler()).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz", nil))
	return w.Code, w.Body.String()
}

func TestARejectedSessionIs503UntilItIsRenewed(t *testing.T) {
	t.Parallel()
	for code, status := range map[string]int{"ExpiredToken": 400, "InvalidToken": 400, "TokenRefreshRequired": 400, "InvalidTokenId": 403, "InvalidAccessKeyId": 403} {
		g, source, _ := sessionGateway(t, status, code)
		for _, method := range []string{"GET", "HEAD"} {
			if got := serveAsRoot(t, g, method, "/bucket/k"); got != 503 {
				t.Errorf("%s: %s returns %d, want 503", code, method, got)
			}
		}
		for needsBackend, want := range map[bool]int{false: 200, true: 503} {
			if got, text := readyz(g, needsBackend); got != want || !strings.Contains(text, code+": check backend_key_file") {
				t.Errorf("%s: /readyz returns %d %q, want %d and the reason", code, got, text, want)
			}
		}
		source.key.Token = "new"
		g.first.renewKey(t.Context())
		if !source.rejected {
			t.Errorf("%s: the source was not told of the rejection", code)
		}
		if got, text := readyz(g, true); got != 200 || strings.Contains(text, code) || serveAsRoot(t, g, "GET", "/bucket/k") != 200 {
			t.Errorf("%s: after the renewal, /readyz returns %d %q", code, got, text)
		}
	}
}

func TestAccessDeniedIsTheGatewaysFaultOnlyAfterItsSessionExpired(t *testing.T) {
	t.Parallel()
	g, source, _ := sessionGateway(t, 403, "AccessDenied")
	if got := serveAsRoot(t, g, "GET", "/bucket/k"); got != 403 {
		t.Errorf("before the expiration: %d, want 403", got)
	}
	source.expires = time.Now().Add(-time.Minute)
	g.first.renewKey(t.Context())
	if got, text := readyz(g, true); got != 503 || serveAsRoot(t, g, "GET", "/bucket/k") != 503 {
		t.Errorf("after the expiration, /readyz returns %d %q; want 503 there and for clients", got, text)
	}
}

func TestAFailedRenewalKeepsTheCredentials(t *testing.T) {
	t.Parallel()
	g, source, signed := sessionGateway(t, 403, "SignatureDoesNotMatch")
	source.key.Token = "new"
	g.first.renewKey(t.Context())
	source.key, source.err = sigv4.Credentials{}, errors.New("the vault is sealed")
	g.first.renewKey(t.Context())
	before := signed.Load()
	if got, text := readyz(g, true); got != 200 || !strings.Contains(text, "cannot renew") || strings.Contains(text, "the vault is sealed") || signed.Load() != before {
		t.Errorf("/readyz returns %d %q after %d signed requests; want 200, the condition without the output of the source, and none", got, text, signed.Load()-before)
	}
	if got := serveAsRoot(t, g, "GET", "/bucket/k"); got != 200 {
		t.Errorf("a client gets %d", got)
	}
}

func TestAClientCannotTakeTheGatewayOutOfService(t *testing.T) {
	t.Parallel()
	g, source, _ := sessionGateway(t, 403, "SignatureDoesNotMatch")
	source.key.Token = "new"
	g.first.renewKey(t.Context())
	if got := serveAsRoot(t, g, "GET", "/bucket/provoke"); got != 400 {
		t.Fatalf("the request returns %d, want 400, which does not count as a failure", got)
	}
	if err := g.first.signer.rejection.get(); err != nil {
		t.Errorf("the gateway has recorded: %v", err)
	}
	if got, text := readyz(g, true); got != 200 {
		t.Errorf("/readyz returns %d %q", got, text)
	}
}
