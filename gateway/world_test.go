package gateway

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/transfer"
	"github.com/doorward/doorward/sidecar"
	asks "github.com/doorward/doorward/sidecar/client"
	"github.com/doorward/doorward/sidecar/daemon"
	"github.com/doorward/doorward/store"
	"github.com/doorward/doorward/store/storetest"
)

// world is a store with its API and a sidecar that follows it.
type world struct {
	node       *cluster.Node
	authorizer *sidecar.Authorizer
	iam        string // URL of the API
	root       sigv4.Credentials
}

// worlds holds the world of each running test, by the name of the test.
var worlds sync.Map

// worldOf returns the world of t or of its nearest parent that has one. Otherwise it starts one, which ends with t.
func worldOf(t testing.TB) *world {
	t.Helper()
	for name := t.Name(); name != "."; name = path.Dir(name) {
		if w, found := worlds.Load(name); found {
			return w.(*world)
		}
	}
	for name := range worlds.Range {
		if strings.HasPrefix(name.(string), t.Name()+"/") {
			t.Errorf("%s has a world of its own: call worldOf before the subtests, so that they share one", name)
		}
	}
	w := startWorld(t)
	worlds.Store(t.Name(), w)
	t.Cleanup(func() { worlds.Delete(t.Name()) })
	return w
}

func startWorld(t testing.TB) *world {
	t.Helper()
	s := storetest.New(t, storetest.Config{API: store.Clients{S3: linkedTo}})
	authorizer, err := s.StartSidecar(sidecar.DefaultConfig())
	if err != nil {
		t.Fatal(err)
	}
	return &world{node: s.Cluster, authorizer: authorizer, iam: s.URL, root: s.Root}
}

// refusals is the number of the newest refused request that the sidecar remembers.
func (w *world) refusals() uint64 {
	if newest := w.authorizer.Refusals(1); len(newest) > 0 {
		return newest[0].Number
	}
	return 0
}

// user makes a user with a policy of one statement's elements, and returns an access key.
func user(t testing.TB, name, statement string) sigv4.Credentials {
	t.Helper()
	c, err := client.New(client.Config{Endpoint: worldOf(t).iam, Credentials: client.Credentials{
		AccessKeyID: string(worldOf(t).root.AccessKeyID), SecretAccessKey: worldOf(t).root.Secret}})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err = client.Do(t.Context(), c, v1.CreateUser, v1.NewUserWith{NewUser: v1.NewUser{Name: name}}); err != nil {
		t.Fatal(err)
	}
	policy, _, err := c.CreatePolicy(t.Context(), name, "/", "", `{"Version":"2012-10-17","Statement":[{`+statement+`}]}`)
	if err == nil {
		_, err = c.AttachPolicy(t.Context(), client.UserNamed(name), policy.ARN)
	}
	if err != nil {
		t.Fatal(err)
	}
	key, _, err := c.CreateAccessKey(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	return sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}
}

const backendKey, backendSecret = "backend", "secret of the backend"

// server is an S3 server with one key: it proves signature and body, and keeps what it was
// asked for.
type server struct {
	mu      sync.Mutex
	got     []received
	answer  http.HandlerFunc // nil: 200
	refused int
}

type received struct {
	method, target string
	header         http.Header
	body           string
}

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	seen := sigv4.FromHTTP(r, nil)
	claim, err := sigv4.S3Rules("us-east-1").Parse(&seen, iam.At(time.Now()))
	var body []byte
	if err == nil {
		key := sigv4.DeriveSigningKey(backendSecret, claim.Scope())
		var verified sigv4.Verified
		if verified, err = claim.Verify(&key); err == nil {
			var proven *sigv4.Body
			if proven, err = sigv4.NewBody(&verified, &key, r.Body); err == nil {
				body, err = io.ReadAll(proven)
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.refused++
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}
	s.got = append(s.got, received{r.Method, r.RequestURI, r.Header, string(body)})
	if s.answer != nil {
		s.answer(w, r)
	}
	if query := r.URL.Query(); r.Method == http.MethodGet && query.Get("max-keys") == "1" {
		io.WriteString(w, "<ListBucketResult/>") // a guard reads only the first document, so this is the default
	} else if r.Method == http.MethodGet && query.Has("versioning") {
		io.WriteString(w, "<VersioningConfiguration/>")
	}
}

// front starts a gateway in front of a server, and returns its URL.
func front(t testing.TB, behind http.Handler, change ...func(*Config)) string {
	t.Helper()
	f := newFront(t, behind, change...)
	f.Start()
	return f.URL
}

// newFront returns a gateway in front of a server, with the listener that the gateway command uses. The caller starts it.
func newFront(t testing.TB, behind http.Handler, change ...func(*Config)) *httptest.Server {
	t.Helper()
	server := httptest.NewServer(behind)
	t.Cleanup(server.Close)
	backend, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	config := Config{
		Sidecar: Inside{worldOf(t).authorizer}, Backend: backend, Region: "us-east-1",
		Key: sigv4.Credentials{AccessKeyID: backendKey, Secret: backendSecret},
	}
	for _, c := range change {
		c(&config)
	}
	g, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	g.first.detected.Store(&dialect{
		Dialect:   confine.Dialect{ExactKeys: config.ExactKeys == nil || *config.ExactKeys, Capabilities: g.first.declared.With(compat.AmazonS3, 0)},
		checksums: config.Trailers != nil && *config.Trailers, verifiesPayload: true,
	})
	f := httptest.NewUnstartedServer(g)
	f.Listener, f.Config.ConnContext = transfer.Listen(f.Listener), transfer.ConnContext
	t.Cleanup(f.Close)
	return f
}

// unusedURL returns a URL at which no server listens.
func unusedURL(t testing.TB) *url.URL {
	t.Helper()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	return &url.URL{Scheme: "http", Host: address}
}

// overSocket asks the sidecar as one in another process.
func overSocket(t testing.TB) Sidecar {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := sidecar.Socket{Path: socket, Group: -1}.Listen()
	if err != nil {
		t.Fatal(err)
	}
	part := daemon.Sockets{Frames: listener, Server: sidecar.DefaultServerConfig(), Log: slog.New(slog.DiscardHandler)}.Open(worldOf(t).authorizer)
	asker, err := asks.New(asks.Config{Socket: socket, Timeout: time.Minute}) // the race detector parses a large body for seconds
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { asker.Close(); part.Stop() })
	return NewSocket(asker, slog.New(slog.DiscardHandler))
}

func now() iam.Time { return iam.At(time.Now()) }
