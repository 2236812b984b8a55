package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/cluster/enrol"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/debugsocket"
	"github.com/doorward/doorward/internal/health/drift"
	"github.com/doorward/doorward/internal/lockout"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/raft"
	"github.com/doorward/doorward/store"
)

// Open makes the node that the configuration describes, without starting it. The monitor may be nil.
func Open(settings *config.Server, version string, log *slog.Logger, monitor *drift.Monitor) (*cluster.Node, error) {
	c, err := clusterConfig(settings, version, log)
	if err != nil {
		return nil, err
	}
	c.FindDrift = monitor.Findings
	node, err := cluster.Open(c)
	if err != nil {
		return nil, fmt.Errorf("open store: %w", err)
	}
	return node, nil
}

func source(key config.KeySource) seal.Source {
	return seal.Source{File: key.File, Env: key.Env, Credential: key.Credential, Passphrase: key.Passphrase, Command: key.Command}
}

// The folders of a data directory that have the audit log and the history of changes.
const (
	auditDir   = "audit"
	historyDir = "history"
)

// clusterConfig translates the configuration.
func clusterConfig(settings *config.Server, version string, log *slog.Logger) (cluster.Config, error) {
	if err := settings.Validate(); err != nil {
		return cluster.Config{}, err
	}
	c := cluster.DefaultConfig()
	c.Dir, c.Regions, c.Version = settings.Data, settings.Regions, version
	c.Raft.LogStore, c.API = settings.LogStore, settings.Listen
	c.SiteWideSettings = settings.ReportSiteWide()
	c.Root = source(settings.EncryptionKey)
	if former := source(settings.PreviousEncryptionKey); former != (seal.Source{}) {
		c.Former = []seal.Source{former}
	}
	peer := settings.Peer
	c.Listen, c.Advertise, c.Peers, c.Gossip = peer.Listen, peer.AdvertiseAddress(), peer.Known, peer.GossipAddress()
	c.Site, c.LeaderSite, c.NeverVotes = settings.Site, peer.LeaderSite, peer.Vote == config.VoteNever
	c.RemoveDeadAfter = time.Duration(peer.RemoveDeadHours) * time.Hour
	c.OwnTLS = peer.Listen != "" && peer.Certificate == "" && !peer.Plain
	if peer.Certificate != "" {
		c.TLS = &pki.Files{Certificate: peer.Certificate, Key: peer.Key, Authority: peer.Authority}
		if err := c.TLS.Check(); err != nil {
			return cluster.Config{}, fmt.Errorf("peer certificate: %w", err)
		}
	}
	kept := records(settings)
	c.Audit = audit.NewStore(kept.Dir, kept.Keep)
	c.EncodeOperation = encodeOperation
	c.History = changes.New(filepath.Join(settings.Data, historyDir), changes.Retention{
		Age: time.Duration(settings.History.KeepDays) * 24 * time.Hour, Size: int64(settings.History.KeepMiB) << 20,
	})
	c.Records = []string{auditDir, historyDir}
	c.Logger = log.With("part", "node")
	return c, nil
}

// Run serves until ctx is done or a part fails. A node that belongs to no store first
// becomes the first of one, or joins one, if the settings say so. Only then is it asked
// for a token.
func Run(ctx context.Context, settings *config.Server, version string, log *slog.Logger, monitor *drift.Monitor, token func() (string, error)) error {
	for {
		err := serve(ctx, settings, version, log, monitor, token)
		if !errors.Is(err, cluster.ErrReopen) {
			return err
		}
		log.Info("restarting to continue in another store")
	}
}

// serve runs the node once.
func serve(ctx context.Context, settings *config.Server, version string, log *slog.Logger, monitor *drift.Monitor, token func() (string, error)) (err error) {
	// The address is taken first: a node that cannot be asked should not take part.
	if err := settings.Validate(); err != nil {
		return err
	}
	people, err := newDirectories(settings.LDAP, log)
	if err != nil {
		return err
	}
	people.report = func(err error) { monitor.SetRejected("changed LDAP settings", err != nil) }
	people.report(nil)
	kept := records(settings)
	if kept.Forward, err = settings.Audit.Forward.Receiver(); err != nil {
		return err
	}
	listener, err := listen(settings)
	if err != nil {
		return err
	}
	defer listener.Close()

	// The node runs first, for the API asks it, and stops last, so that what the API
	// still has in flight is answered and on disk.
	node, err := Open(settings, version, log, monitor)
	if err != nil {
		return err
	}
	if node.IsDrill() {
		if settings, err = isolateDrill(*settings, listener.Addr()); err != nil {
			return errors.Join(err, node.Close())
		}
		kept.Forward = nil // the receiver would take the drill's records for the store's
	}
	if len(settings.Join) > 0 {
		node.SetJoining("it is contacting " + strings.Join(settings.Join, ", "))
	}
	running := service.Start("store node", node.Run)
	defer func() { err = errors.Join(err, running.Stop()) }()
	working, cancel := running.While(ctx)
	defer cancel()

	// A new store gets its root user's access key before anybody finds it ready.
	if err := found(working, node, settings, log); err != nil && working.Err() == nil {
		return err
	}

	// The API comes last: /readyz tells when the node serves. It stops first and lets
	// the requests that it has begun finish.
	proxies, err := settings.Proxies()
	if err != nil {
		return err
	}
	var metrics net.Listener
	if settings.Metrics != "" {
		if metrics, err = net.Listen("tcp", settings.Metrics); err != nil {
			return err
		}
		defer metrics.Close()
	}
	providers, err := newVerifier(&settings.OIDC)
	if err != nil {
		return err
	}
	clients := store.Clients{Providers: providers, Metrics: metrics, Limits: limits(settings.Limits), Directories: people.get, Endpoints: settings.Endpoints, S3: strings.TrimSuffix(settings.S3, "/"), S3Region: settings.Regions[0], TrustedProxies: proxies, Webhook: settings.Webhook, Console: settings.ConsoleURL()}
	clients.Inspect = func(health http.Handler) { debugsocket.Publish(ctx, debugsocket.Node, health) }
	server, err := store.Serve(node, listener, kept, clients, log.With("part", "api"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Stop()) }()

	log.Info("serving", "node", node.ID(), "listen", listener.Addr().String(), "peer", node.Address(), "version", version)
	if err := service.Tell(os.Getenv, "READY=1"); err != nil {
		log.Warn("cannot notify systemd", "error", err)
	}
	working, cancelAPI := server.While(working)
	defer cancelAPI()
	stopInit := serveInit(node, settings, log, token)
	defer func() { err = errors.Join(err, stopInit()) }()
	stopControl := serveControl(node, settings.Data, log)
	defer func() { err = errors.Join(err, stopControl()) }()
	if err := joinPatiently(working, node, settings, log, token); err != nil && working.Err() == nil {
		return err
	}
	if err := recordStore(storeFilePath(os.Getenv), node.Status().Cluster); err != nil {
		log.Warn("cannot record which store this host belongs to", "error", err)
	}
	auditTakeover(working, node)
	<-working.Done()
	if ctx.Err() != nil {
		log.Info("stopping")
	}
	return nil
}

// limits are those of the configuration, in which zero is none.
func limits(l config.Limits) call.Limits {
	none := func(n int) int {
		if n == 0 {
			return -1
		}
		return n
	}
	return call.Limits{
		Requests: none(l.Requests),
		Lockout:  lockout.Config{Attempts: none(l.WrongSignatures), Lock: time.Duration(l.LockSeconds) * time.Second},
	}
}

// listen takes the API's address, with TLS if there is a certificate.
func listen(settings *config.Server) (net.Listener, error) {
	listener, err := net.Listen("tcp", settings.Listen)
	if err != nil {
		return nil, err
	}
	return Secure(listener, settings.TLS)
}

// Secure speaks TLS on a listener if there is a certificate, which is read again when its
// files are replaced.
func Secure(listener net.Listener, files config.Certificate) (net.Listener, error) {
	if files.Certificate == "" {
		return listener, nil
	}
	pair := &certificate{files: files}
	if _, err := pair.get(nil); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return secured{tls.NewListener(listener, &tls.Config{
		MinVersion: tls.VersionTLS12, GetCertificate: pair.get, NextProtos: []string{"http/1.1"},
	}), pair}, nil
}

// initTime bounds init and join.
const initTime = time.Minute

// A node that starts is asked so often, with a pause in between.
const (
	startTries = 50
	startPause = 200 * time.Millisecond
)

// Init makes this node the first of a new store and returns the root user's access key. A node
// that does not run runs meanwhile.
func Init(ctx context.Context, settings *config.Server, version string, log *slog.Logger) (key cluster.RootKey, running bool, err error) {
	for tries := 0; ; tries++ {
		if key, running, err = requestInit(ctx, settings.Data); running {
			return key, true, err
		}
		err = briefly(ctx, settings, version, log, func(ctx context.Context, node *cluster.Node) error {
			key, err = node.Init(ctx, store.Bootstrap(time.Now()))
			return err
		})
		if !errors.Is(err, raft.ErrInUse) || tries == startTries || ctx.Err() != nil {
			return key, false, err
		}
		time.Sleep(startPause) // the node that runs has only just begun
	}
}

// ReplaceRootKey runs this node for as long as it takes to replace the root user's access
// key, and returns the new one.
func ReplaceRootKey(ctx context.Context, settings *config.Server, version string, log *slog.Logger) (key cluster.RootKey, err error) {
	err = briefly(ctx, settings, version, log, func(ctx context.Context, node *cluster.Node) error {
		key, err = node.ReplaceRootKey(ctx)
		return err
	})
	return key, err
}

func records(s *config.Server) store.Records {
	a := s.Audit
	return store.Records{
		Dir: filepath.Join(s.Data, auditDir), ChangesOnly: !a.Reads,
		Keep: audit.Keep{Age: time.Duration(a.KeepDays) * 24 * time.Hour, Size: int64(a.KeepMiB) << 20},
	}
}

// ErrNoToken: the node has no certificate, and no token to get one with.
var ErrNoToken = errors.New("a join token is needed")

// Join makes this node a member of the store that has a node at one of addresses.
// Unless the settings name a certificate, the node gets one with the token first. The error is
// [cluster.ErrInitialized] if it belongs to a store, and that one does not answer there.
func Join(ctx context.Context, settings *config.Server, version string, log *slog.Logger, token string, addresses []string) error {
	return briefly(ctx, settings, version, log, func(ctx context.Context, node *cluster.Node) error {
		err := join(ctx, node, settings, token, addresses)
		if err != nil && len(node.Status().Log.Members) > 0 {
			return cluster.ErrInitialized
		}
		return err
	})
}

// ErrSidecarToken: the token was made for a sidecar, and a node needs one of its own kind.
var ErrSidecarToken = errors.New("the join token is for a sidecar, not for a node")

// enroll gets the node's certificate, if it has none yet.
func enroll(ctx context.Context, settings *config.Server, text string, addresses []string) error {
	dir := cluster.TLSDir(settings.Data)
	files := pki.FilesIn(dir)
	if done, err := certified(files); done || err != nil {
		return err
	}
	if text == "" {
		return ErrNoToken
	}
	token, err := enrol.ParseToken(text)
	if err != nil {
		return err
	}
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	_, err = enrol.Enrol(ctx, enrol.Config{
		Dir: dir, Role: pki.Node, Name: memberName(host), Hosts: advertised(settings), Addresses: func() []string { return addresses },
	}, token)
	if err != nil {
		return err
	}
	if done, err := certified(files); done || err != nil {
		return err
	}
	return ErrSidecarToken
}

// certified reports whether there is a certificate, and it is a node's: a token made for
// a sidecar brings another.
func certified(files *pki.Files) (bool, error) {
	err := files.Check()
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	id, _, _, err := files.Identity()
	return id.Role == pki.Node, err
}

// advertised is the host under which others reach the node.
func advertised(settings *config.Server) []string {
	for _, address := range []string{settings.Peer.AdvertiseAddress(), settings.Peer.Listen} {
		if host, _, err := net.SplitHostPort(address); err == nil && host != "" {
			return []string{host}
		}
	}
	return nil
}

// memberName makes a host's name one that a member may have.
func memberName(host string) string {
	name := strings.Map(func(r rune) rune {
		if r < 0x80 && (r == '-' || r == '.' || unicode.IsLetter(r) || unicode.IsDigit(r)) {
			return r
		}
		return '-'
	}, host)
	return name[:min(len(name), 64)]
}

// briefly runs a node for as long as do takes.
func briefly(ctx context.Context, settings *config.Server, version string, log *slog.Logger, do func(context.Context, *cluster.Node) error) error {
	node, err := Open(settings, version, log, nil)
	if err != nil {
		return err
	}
	running := service.Start("store node", node.Run)
	ctx, cancel := running.While(ctx)
	defer cancel()
	ctx, cancelWait := context.WithTimeout(ctx, initTime)
	defer cancelWait()
	return errors.Join(do(ctx, node), running.Stop(), restoreOwner(settings.Data))
}
