package outagetest

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/embed"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/internal/service"
	_ "github.com/doorward/doorward/internal/testtransport"
	"github.com/doorward/doorward/internal/wait"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/store"
)

var (
	regions = []string{"us-east-1", "eu-west-1", "auto"}
	discard = slog.New(slog.DiscardHandler)
)

// site is a node that can restart, and a clock that it shares with its gateways.
type site struct {
	t       *testing.T
	config  cluster.Config
	node    *cluster.Node
	running *service.Part // nil while the node is stopped
	peers   *relay        // to the node's peer port
	root    sigv4.Credentials
	offset  atomic.Int64 // of the clock
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newSite(t *testing.T) *site {
	address, err := freeport.Address()
	must(t, err)
	s := &site{t: t, config: cluster.DefaultConfig(), peers: newRelay(t, address)}
	c := &s.config
	c.Dir, c.Root = filepath.Join(t.TempDir(), "node"), seal.Source{File: filepath.Join(t.TempDir(), "key")}
	c.Listen, c.Advertise = address, s.peers.address()
	c.Logger, c.Now, c.Regions = discard, s.now, regions
	c.Timeout, c.RecordUsesEvery = time.Minute, time.Second
	_, err = seal.CreateRootFile(c.Root.File)
	must(t, err)
	s.startNode()
	t.Cleanup(s.stopNode)
	key, err := s.node.Init(t.Context(), store.Bootstrap(s.now()))
	must(t, err)
	s.root = sigv4.Credentials{AccessKeyID: key.ID, Secret: string(key.Secret.Reveal())}
	return s
}

func (s *site) now() time.Time { return time.Now().Add(time.Duration(s.offset.Load())) }

func (s *site) advance(d time.Duration) { s.offset.Add(int64(d)) }

func (s *site) startNode() {
	s.config.Audit = audit.NewStore(s.config.Dir+"-audit", audit.Keep{})
	node, err := cluster.Open(s.config)
	must(s.t, err)
	s.node, s.running = node, service.Start("node", node.Run)
}

func (s *site) stopNode() {
	if s.running != nil {
		must(s.t, s.running.Stop())
		s.running = nil
	}
}

func (s *site) restartNode() {
	s.stopNode()
	s.startNode()
	wait.Until(s.t, "the node leads", func() bool {
		_, err := s.node.Consistent(s.t.Context())
		return err == nil
	})
}

func (s *site) commit(commands ...iam.Command) {
	s.t.Helper()
	for batch := range slices.Chunk(commands, 500) {
		s.propose(iam.Batch{Commands: batch})
	}
}

func (s *site) propose(command iam.Command) {
	s.t.Helper()
	result, err := s.node.Propose(s.t.Context(), iam.Envelope{Command: command, Time: iam.At(s.now())})
	if err != nil || result.Err != nil {
		s.t.Fatal(err, result.Err)
	}
}

// host is a gateway without a join token.
type host struct {
	*site
	state   string
	keys    int      // see [sidecar.Config]
	api     *url.URL // may be nil
	sidecar *sidecar.Authorizer
	gateway *gateway.Gateway
	stop    func() error
}

func (s *site) newHost() *host {
	return &host{site: s, state: s.t.TempDir(), keys: sidecar.DefaultConfig().Keys}
}

func (h *host) start() {
	rules := sidecar.DefaultConfig()
	rules.Regions, rules.Now, rules.Keys, rules.Prove = regions[1:], h.now, h.keys, 100*time.Millisecond
	embedded, err := embed.Open(h.t.Context(), embed.Config{Nodes: []string{h.peers.address()}, Name: "s3-0", State: h.state, Plain: true, Authorizer: &rules})
	must(h.t, err)
	running := service.Start("gateway", embedded.Run)
	h.t.Cleanup(func() { _ = running.Stop() })
	h.sidecar, h.stop = embedded.Authorizer(), running.Stop
	h.useSidecar(gateway.Inside{Authorizer: h.sidecar})
	wait.Until(h.t, "the gateway is ready", func() bool { return h.sidecar.Status().Err == nil })
}

func (h *host) useSidecar(s gateway.Sidecar) {
	config := gateway.Config{
		Sidecar: s, Backend: &url.URL{Scheme: "http", Host: "127.0.0.1:1"}, Transport: acceptingServer{}, Type: compat.AmazonS3,
		Region: regions[0], Key: sigv4.Credentials{AccessKeyID: "server", Secret: "secret"}, Store: h.api, FetchProof: h.sidecar.GatewayProof,
	}
	for o := s3.Operation(1); o < s3.NumOperations; o++ {
		if _, err := compat.Declare([]string{o.Name()}, false); err == nil {
			config.Supports = append(config.Supports, o.Name())
		}
	}
	var err error
	h.gateway, err = gateway.New(config)
	must(h.t, err)
}

func (h *host) restart() {
	must(h.t, h.stop())
	h.start()
}

// send signs a request, unless the credentials are empty, and returns the gateway's response.
func (h *host) send(r *http.Request, as sigv4.Credentials, region string, service sigv4.Service, payload string) *httptest.ResponseRecorder {
	if as.AccessKeyID != "" {
		if err := sigv4.Sign(r, as, region, service, payload, iam.At(h.now())); err != nil {
			h.t.Error(err)
		}
	}
	response := httptest.NewRecorder()
	h.gateway.ServeHTTP(response, r)
	return response
}

func (h *host) status(as sigv4.Credentials, region, method, target string) int {
	return h.send(httptest.NewRequest(method, target, nil), as, region, sigv4.S3, sigv4.UnsignedPayload).Code
}

// acceptingServer is an S3 server that supports every operation, as no real one does. It lacks only the buckets that begin with "new".
type acceptingServer struct{}

func (acceptingServer) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body != nil {
		_, _ = io.Copy(io.Discard, r.Body)
		r.Body.Close()
	}
	response := httptest.NewRecorder()
	switch target := r.URL.RequestURI(); {
	case r.Method == http.MethodHead && strings.Contains(target, "/new"):
		response.WriteHeader(http.StatusNotFound)
	case strings.HasSuffix(target, "/"):
		response.WriteString("<ListAllMyBucketsResult><Buckets></Buckets></ListAllMyBucketsResult>")
	case strings.Contains(target, "?delete"):
		response.WriteString("<DeleteResult></DeleteResult>")
	}
	result := response.Result()
	result.Request = r
	return result, nil
}
