//go:build linux

package healthtest

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/audit/forward"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/api/oidc"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/clustertest"
	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/store"
)

// site is an installation: nodes with their APIs, a gateway, an S3 server with the bucket data, and the user ann. Node 0 leads at first.
type site struct {
	*clustertest.World
	t *testing.T

	apis      map[int]*service.Part // of the running nodes
	observed  int                   // the node whose status the operator reads
	gateways  []*gatewayHost
	servers   []*s3Server
	directory *directory   // nil: the nodes have no LDAP settings
	lacksLDAP map[int]bool // the nodes that have none anyway

	receiver forward.Receiver // of the audit log; nil: none

	trusted   *x509.CertPool // by clients
	root, ann sigv4.Credentials
	users     int           // created by [site.change]
	skew      time.Duration // of the clock of a client
}

const peerPort = ":8471"

// hostCarrier gives the addresses of the virtual network a peer port, as real addresses have.
type hostCarrier struct{ mesh.Carrier }

func (c hostCarrier) Dial(ctx context.Context, address string) (net.Conn, error) {
	return c.Carrier.Dial(ctx, strings.TrimSuffix(address, peerPort))
}

func newSite(t *testing.T, nodes int, tune func(*cluster.Config)) *site {
	s := newSiteWithoutAPI(t, nodes, tune)
	s.open(nodes)
	return s
}

func newSiteWithoutAPI(t *testing.T, nodes int, tune func(*cluster.Config)) *site {
	s := &site{t: t, apis: map[int]*service.Part{}}
	s.World = clustertest.New(t, nodes, func(c *cluster.Config) {
		c.OwnTLS = true
		c.Advertise = c.Listen + peerPort
		c.Carrier = hostCarrier{c.Carrier}
		openRecords(c)
		if tune != nil {
			tune(c)
		}
	})
	t.Cleanup(s.end)
	return s
}

// open serves the API, and adds a user, an S3 server and a gateway.
func (s *site) open(nodes int) {
	key, err := s.Leader().ReplaceRootKey(s.t.Context())
	s.must(err)
	s.root = sigv4.Credentials{AccessKeyID: key.ID, Secret: string(key.Secret.Reveal())}
	for i := range nodes {
		s.serve(i)
	}
	s.ann = sigv4.Credentials{AccessKeyID: "ann", Secret: "The secret of Ann, which is long"}
	s.administer("POST /v1/users", v1.NewUserWith{NewUser: v1.NewUser{Name: "ann", SecretKey: s.ann.Secret}}, nil)
	s.must(s.callIAM(s.api(0), "PutUserPolicy", "UserName", "ann", "PolicyName", "data",
		"PolicyDocument", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]}`))
	s.newS3Server("s3", "data")
	s.newGateway("gateway").start()
}

// openRecords gives a node that is about to start its audit log and history.
func openRecords(c *cluster.Config) {
	c.Audit = audit.NewStore(filepath.Join(c.Dir, "audit"), audit.Keep{})
	c.History = changes.New(filepath.Join(c.Dir, "history"), changes.Retention{})
	c.Records = []string{"audit", "history"}
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// await fails the test unless check succeeds within a virtual time.
func (s *site) await(what string, limit time.Duration, check func() error) {
	s.t.Helper()
	for end := time.Now().Add(limit); ; time.Sleep(2 * time.Second) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			s.t.Fatalf("%s: %v", what, err)
		}
	}
}

func (s *site) logger(name string) *slog.Logger {
	if os.Getenv("DOORWARD_CLUSTER_LOG") == "" {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(os.Stderr, nil)).With("host", name)
}

func (s *site) listen(address string) net.Listener {
	l, err := s.Carrier(address).Listen("")
	s.must(err)
	return l
}

func (s *site) api(node int) string { return fmt.Sprintf("http://node%d:8470", node) }

func (s *site) metrics(node int) string { return fmt.Sprintf("http://node%d:8472", node) }

func (s *site) serve(node int) {
	n := s.Node(node)
	clients := store.Clients{Metrics: s.listen(strings.TrimPrefix(s.metrics(node), "http://"))}
	clients.Providers = &oidc.Verifier{Loopback: true, Dial: s.transport(n.Host()).DialContext}
	if d := s.directory; d != nil && !s.lacksLDAP[node] {
		clients.Directories = func() map[iam.AccountID]nodeapi.Directory {
			return map[iam.AccountID]nodeapi.Directory{iam.FirstAccount: d}
		}
	}
	records := store.Records{Dir: filepath.Join(n.Config().Dir, "audit"), ChangesOnly: true, Forward: s.receiver}
	part, err := store.Serve(n.Node, s.listen(strings.TrimPrefix(s.api(node), "http://")), records, clients, s.logger(n.Host()))
	s.must(err)
	s.apis[node] = part
}

func (s *site) stop(nodes ...int) {
	for _, i := range nodes {
		_ = s.apis[i].Stop() // it may have failed with its node
		delete(s.apis, i)
		s.Node(i).Stop()
	}
}

func (s *site) start(nodes ...int) {
	for _, i := range nodes {
		openRecords(s.Node(i).Config())
		s.Node(i).Restart()
		s.serve(i)
	}
}

func (s *site) restart(node int) {
	s.stop(node)
	s.start(node)
}

// add starts a node that belongs to no store, and returns its number.
func (s *site) add() int {
	s.Add()
	node := len(s.Others(nil)) - 1
	s.serve(node)
	return node
}

// replace gives a stopped node an empty data directory, and lets it join as a new member.
func (s *site) replace(node int) {
	s.must(os.RemoveAll(s.Node(node).Config().Dir))
	s.start(node)
	s.Join(s.Node(node))
}

func (s *site) remove(id string) {
	s.await("removing a node", time.Minute, func() error {
		return s.callV1(s.root, s.api(0), "POST /v1/cluster/members/"+id+"/remove", v1.Force{Force: true}, nil)
	})
}

// skip lets a long time pass while a site of one node is switched off, which costs nothing.
func (s *site) skip(d time.Duration) {
	s.gateways[0].stop()
	s.stop(0)
	time.Sleep(d)
	s.start(0)
	s.gateways[0].start()
	s.Leader()
}

func (s *site) backUp() []byte {
	var b bytes.Buffer
	s.must(s.Node(0).WriteSnapshot(s.t.Context(), &b, false))
	s.Node(0).NoteBackup(true)
	return b.Bytes()
}

// restore replaces the data directory of a stopped node by a backup, and starts the node.
func (s *site) restore(node int, backup []byte) {
	c := s.Node(node).Config()
	s.must(os.RemoveAll(c.Dir))
	openRecords(c)
	_, err := cluster.Restore(*c, bytes.NewReader(backup))
	s.must(err)
	s.start(node)
}

// recoverAlone makes a stopped node the only member of a new store, and starts it.
func (s *site) recoverAlone(node int) {
	c := s.Node(node).Config()
	openRecords(c)
	_, _, err := cluster.Recover(*c)
	s.must(err)
	s.start(node)
}

func (s *site) cut(a, b string, isCut bool) {
	s.Network().Set(a, b, isCut)
	s.Network().Set(b, a, isCut)
}

func (s *site) end() {
	s.Heal()
	for _, g := range s.gateways {
		g.stop()
	}
	for _, server := range s.servers {
		server.stop()
	}
	for _, part := range s.apis {
		_ = part.Stop() // it may have failed with its node
	}
}
