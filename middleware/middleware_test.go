package middleware

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

var anonymous sigv4.Credentials

func TestAListOfDeletionsLosesItsDeniedKeys(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		ann := s.createUser(s.Admin, v1.NewUser{Name: "ann"}, allowAll+`,{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::docs/kept"}`)
		s.expect(s.newRequest(ann, "PUT /docs/kept", content), http.StatusOK)
		s.expect(s.newRequest(ann, "PUT /docs/gone", content), http.StatusOK)
		s.expect(s.newRequest(ann, "POST /docs?delete", "<Delete><Object><Key>kept</Key></Object><Object><Key>gone</Key></Object></Delete>"),
			http.StatusOK, "<Key>kept</Key>", "AccessDenied")
		s.expectContent("docs/kept", content)
		s.expectContent("docs/gone", "")
	})
}

func TestAPolicyOnTagsQueriesTheHandler(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		ann := s.createUser(s.Admin, v1.NewUser{Name: "ann"},
			allowAll+`,{"Effect":"Deny","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/class":"secret"}}}`)
		for class, status := range map[string]int{"secret": http.StatusForbidden, "open": http.StatusOK} {
			s.expect(s.newRequest(s.Root, "PUT /docs/a", content, "X-Amz-Tagging", "class="+class), http.StatusOK)
			s.expect(s.newRequest(ann, "GET /docs/a", ""), status)
		}
	}, "tags")
}

func TestACopyNeedsPermissionForSourceAndTarget(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		ann := s.createUser(s.Admin, v1.NewUser{Name: "ann"}, `{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::docs/ann/*"}`)
		s.expect(s.newRequest(s.Root, "PUT /docs/bob/a", "of bob"), http.StatusOK)
		s.expect(s.newRequest(ann, "PUT /docs/ann/a", "of ann"), http.StatusOK)
		s.expect(s.newRequest(ann, "PUT /docs/ann/b", "", "X-Amz-Copy-Source", "docs/bob/a"), http.StatusForbidden)
		s.expect(s.newRequest(ann, "PUT /docs/bob/a", "", "X-Amz-Copy-Source", "docs/ann/a"), http.StatusForbidden)
		s.expect(s.newRequest(ann, "PUT /docs/ann/b", "", "X-Amz-Copy-Source", "docs/ann/a"), http.StatusOK)
		s.expectContent("docs/bob/a", "of bob")
		s.expectContent("docs/ann/b", "of ann")
	})
}

func TestOnlyDeclaredFeaturesReachTheHandler(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		line, name string // the name in Supports that allows it
		header     []string
		status     int
	}{
		{"DELETE /docs/a?tagging", "DeleteObjectTagging", nil, http.StatusNotImplemented},
		{"PUT /docs/a", "conditional-writes", []string{"If-None-Match", "*"}, http.StatusNotImplemented},
		{"PUT /docs/a", "tags", []string{"X-Amz-Tagging", "a=b"}, http.StatusNotImplemented},
		{"PUT /docs/b/", "folder-objects", nil, http.StatusBadRequest},
		{"PUT /docs/x/../a", "exact-keys", nil, http.StatusBadRequest},
		{"PUT /docs//a", "exact-keys", nil, http.StatusBadRequest},
	} {
		s := startSite(t, true)
		s.expect(s.newRequest(s.Root, "PUT /docs/a", content), http.StatusOK)
		s.expect(s.newRequest(s.Root, "PUT /docs/a?unknown=1", ""), http.StatusNotImplemented)
		s.expect(s.newRequest(s.Root, row.line, "", row.header...), row.status, "add "+row.name+" to Supports")
		s.expectContent("docs/a", content)

		s.config.Supports = []string{row.name}
		s.url = s.serve(s.objects).URL
		if status, text, err := send(http.DefaultClient, s.newRequest(s.Root, row.line, "", row.header...)); status/100 != 2 {
			t.Errorf("%s with %s: %d %s %v", row.line, row.name, status, text, err)
		}
	}
}

func TestAVirtualHostArrivesInPathStyle(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		s.expect(s.newRequest(s.Root, "PUT /a", content, "Host", "docs.s3.example.org"), http.StatusOK)
		if got := s.objects.lastWrite(); got.URL.Path != "/docs/a" || strings.Contains(got.Host, ".") || got.Header.Get("X-Forwarded-For") != "127.0.0.1" {
			t.Errorf("the handler got %s at %s, with %v", got.URL, got.Host, got.Header)
		}
	})
}

func TestNothingPassesWithoutTheSidecar(t *testing.T) {
	t.Parallel()
	s := startSite(t, false)
	must(t, s.sidecar.Stop())
	s.expect(s.newRequest(s.Root, "PUT /docs/a", "while it is stopped"), http.StatusServiceUnavailable)

	frozen, err := net.Listen("unix", s.config.Socket)
	must(t, err)
	s.expect(s.newRequest(s.Root, "PUT /docs/a", "while it is frozen"), http.StatusServiceUnavailable)
	must(t, frozen.Close())
	s.expectContent("docs/a", "")

	s.startSocket()
	s.expect(s.newRequest(s.Root, "PUT /docs/a", content), http.StatusOK)
}

// createTenant returns a client and the key of a new account's root user.
func (s *site) createTenant(name string) (*client.Client, sigv4.Credentials) {
	created, _, err := client.Do(s.t.Context(), s.Admin, v1.CreateAccount, v1.AccountChange{Name: &name})
	must(s.t, err)
	key := sigv4.Credentials{AccessKeyID: created.Key, Secret: created.Secret}
	return s.Admin.As(client.Credentials{AccessKeyID: string(key.AccessKeyID), SecretAccessKey: key.Secret}), key
}

const publicDocs = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::docs/*"}]}`

func TestTheCallerHasOnlyApprovedIDs(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		s.expect(s.newRequest(s.Root, "PUT /docs?policy", publicDocs), http.StatusNoContent)
		tenant, _ := s.createTenant("physics")
		callerOf := func(key sigv4.Credentials) Caller {
			s.expect(s.newRequest(key, "PUT /docs/a", content, "X-Auth-Principal", "forged"), http.StatusOK)
			return s.objects.lastWrite().caller
		}
		if got := callerOf(s.createUser(s.Admin, v1.NewUser{Name: "ann", POSIX: &portable.POSIX{UID: new(uint32(1001)), GID: new(uint32(100))}}, allowAll)); got.POSIX == nil ||
			got.POSIX.Text() != "1001:100" || got.Account != iam.FirstAccount || !strings.HasSuffix(string(got.Principal), "user/ann") {
			t.Errorf("the operator's user is %+v", got)
		}
		if got := callerOf(s.createUser(tenant, v1.NewUser{Name: "eve", POSIX: &portable.POSIX{UID: new(uint32(0)), GID: new(uint32(0))}}, allowAll)); got.POSIX != nil || got.Account == iam.FirstAccount {
			t.Errorf("a tenant's user with uid 0 is %+v", got)
		}
		if got := callerOf(anonymous); got != (Caller{}) {
			t.Errorf("an anonymous caller is %+v", got)
		}
		if _, found := CallerFrom(context.Background()); found {
			t.Error("a background request has a caller")
		}
	})
}

func TestBucketsHaveOwners(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		_, tenant := s.createTenant("physics")
		s.expect(s.newRequest(tenant, "PUT /docs", ""), http.StatusConflict)
		s.expect(s.newRequest(tenant, "PUT /runs", ""), http.StatusOK)
		if list := s.expect(s.newRequest(tenant, "GET /", ""), http.StatusOK, "runs"); strings.Contains(list, "docs") {
			t.Errorf("the tenant lists %s", list)
		}
		s.expect(s.newRequest(tenant, "PUT /runs?policy", strings.ReplaceAll(publicDocs, "docs", "runs")), http.StatusNoContent)
		s.expect(s.newRequest(anonymous, "GET /runs/a", ""), http.StatusNotFound)

		s.expect(s.newRequest(tenant, "DELETE /runs", ""), http.StatusNoContent)
		s.expect(s.newRequest(s.Root, "PUT /runs", ""), http.StatusOK)
		s.expect(s.newRequest(anonymous, "GET /runs/a", ""), http.StatusForbidden)
		s.expect(s.newRequest(tenant, "GET /runs/a", ""), http.StatusForbidden)
	})
}

func TestTheSameEndpointServesSTSAndRevokes(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		ann := s.createUser(s.Admin, v1.NewUser{Name: "ann"}, allowAll)
		atServer, err := client.New(client.Config{Endpoint: s.url, Credentials: client.Credentials{AccessKeyID: string(ann.AccessKeyID), SecretAccessKey: ann.Secret}})
		must(t, err)
		narrow, _, err := atServer.AssumeRole(t.Context(), client.AssumeRole{
			Policy: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::docs/in/*"}]}`})
		must(t, err)
		session := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(narrow.AccessKeyID), Secret: narrow.SecretAccessKey, Token: narrow.SessionToken}
		s.expect(s.newRequest(session, "PUT /docs/in/a", content), http.StatusOK)
		s.expect(s.newRequest(session, "PUT /docs/a", content), http.StatusForbidden)

		root := atServer.As(client.Credentials{AccessKeyID: string(s.Root.AccessKeyID), SecretAccessKey: s.Root.Secret})
		_, err = root.DeleteAccessKey(t.Context(), "ann", ann.AccessKeyID)
		must(t, err)
		s.expect(s.newRequest(ann, "GET /docs/in/a", ""), http.StatusForbidden)
	})
}

func TestItReportsItsStatusAndThatItLogsNothing(t *testing.T) {
	forEachDecider(t, func(t *testing.T, s *site) {
		wait.Until(t, "the sidecar has a report without problems", func() bool {
			reports := s.authorizer.Gateways()
			return len(reports) == 1 && reports[0].Backend == iam.MiddlewareBackend && reports[0].Problem+reports[0].Warning == ""
		})
		atServer, err := s.Admin.Gateway(t.Context(), s.url)
		must(t, err)
		if _, err := atServer.SearchAccessLog(t.Context()); err == nil || !strings.Contains(err.Error(), "are not logged") {
			t.Errorf("a search of the access log: %v", err)
		}
	})
}

func TestOnlyTheStoresConsoleBypassesCORS(t *testing.T) {
	t.Parallel()
	s := startSite(t, true)
	for origin, want := range map[string]string{s.URL: s.URL, "https://other.example.org": ""} {
		response, err := http.DefaultClient.Do(s.newRequest(s.Root, "GET /docs", "", "Origin", origin))
		must(t, err)
		must(t, response.Body.Close())
		if got := response.Header.Get("Access-Control-Allow-Origin"); got != want {
			t.Errorf("%s is allowed as %q", origin, got)
		}
	}
}

func TestHTTP2WithAPrivateAuthorityAndAnotherRegion(t *testing.T) {
	t.Parallel()
	s := startSite(t, true)
	api, err := url.Parse(s.URL)
	must(t, err)
	secureStore := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(api))
	defer secureStore.Close()
	s.config.Store, s.config.Region = secureStore.URL, "garage"
	s.config.StoreTLS = &tls.Config{RootCAs: secureStore.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}
	server := httptest.NewUnstartedServer(s.wrap(s.objects))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	s.url = server.URL
	large := strings.Repeat(content, 100_000)
	for _, row := range [][3]string{{"PUT /more", "", ""}, {"PUT /more/a", large, ""}, {"GET /more/a", "", large}, {"GET /more?location", "", "garage"}} {
		r := s.newRequest(anonymous, row[0], row[1])
		must(t, sigv4.Sign(r, s.Root, "garage", sigv4.S3, sigv4.HexBody([]byte(row[1])), iam.At(time.Now())))
		if status, text, err := send(server.Client(), r); err != nil || status != http.StatusOK || !strings.Contains(text, row[2]) {
			t.Errorf("%s: %d %.300s %v", row[0], status, text, err)
		}
	}
}

func TestTheStatusNamesTheMiddlewaresOwnSettings(t *testing.T) {
	t.Parallel()
	secure, plain := httptest.NewTLSServer(http.NotFoundHandler()), httptest.NewServer(http.NotFoundHandler())
	defer secure.Close()
	defer plain.Close()
	for store, want := range map[string]string{
		secure.URL: "Config.StoreTLS to its CA",
		"http://" + secure.Listener.Addr().String(): "set Config.StoreTLS if",
		"https://" + plain.Listener.Addr().String(): "Config.Store to http://",
		plain.URL: "Config.Store to the address",
	} {
		config, err := (&Config{Store: store}).forGateway(nil)
		must(t, err)
		if err := config.CheckStore(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", store, err, want)
		}
	}
	s := startSite(t, true)
	s.cancel() // the report of its middleware has the same name
	h, err := newHandler(s.objects, Config{Store: secure.URL, Authorizer: s.authorizer})
	must(t, err)
	go h.run(t.Context())
	wait.Until(t, "the report names StoreTLS", func() bool {
		reports := s.authorizer.Gateways()
		return len(reports) == 1 && strings.Contains(reports[0].Warning, "StoreTLS")
	})
}

func TestAWrongConfigIsRejected(t *testing.T) {
	for _, row := range []struct {
		config Config
		want   string
	}{
		{Config{}, "Store must be"},
		{Config{Store: "store-1:8470"}, "Store must be"},
		{Config{Store: "https://admin:password@store-1"}, "Store must be"},
		{Config{Store: "https://store-1:8470", Supports: []string{"exact_keys"}}, "exact-keys"},
	} {
		if _, err := newHandler(http.NotFoundHandler(), row.config); err == nil || !strings.Contains(err.Error(), row.want) || strings.Contains(err.Error(), "password") {
			t.Errorf("%+v: %v, want %q", row.config, err, row.want)
		}
	}
}
