// Package storetest runs a one-node identity store in the calling process, for tests and for examples of S3 servers. By default,
// the store is like a site's: it has the current cluster version, an audit log, a history, and the API of [store.Serve].
package storetest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/store"
)

// timeout bounds each step of the start, and each call of [Store.Admin]. It only matters on an overloaded machine.
const timeout = 2 * time.Minute

// Config holds the differences from a default store.
type Config struct {
	// Node, if set, changes the node's configuration, for example to an older cluster version.
	Node func(*cluster.Config)
	// API configures the API.
	API store.Clients
	// NoAPI omits the API and its periodic jobs, for a test that runs a handler with its own clock.
	NoAPI bool
}

// WithPeerPort is a [Config.Node] that lets sidecars of other processes connect.
func WithPeerPort(c *cluster.Config) { c.Listen = "127.0.0.1:0" }

// Store is a running identity store whose only principal is the root user.
type Store struct {
	Node    string            // loopback address of the node's peer port, which uses no TLS; see [WithPeerPort]
	Socket  string            // path of the sidecar's socket; only [Start] sets it
	Root    sigv4.Credentials // the root user's access key
	URL     string            // of the API
	Admin   *client.Client    // calls the API as the root user
	Cluster *cluster.Node

	dir   string
	parts []*service.Part
}

// New starts a store that stops at the end of the test.
func New(t testing.TB, config Config) *Store {
	t.Helper()
	s, err := Open(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// Open starts a store in a temporary directory. The caller closes it.
func Open(config Config) (*Store, error) {
	dir, err := os.MkdirTemp("", "store") // short, for the socket in it
	if err != nil {
		return nil, err
	}
	s := &Store{dir: dir}
	err = s.startNode(config.Node)
	if err == nil && !config.NoAPI {
		err = s.serveAPI(config.API)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Store) startNode(change func(*cluster.Config)) (err error) {
	config := cluster.DefaultConfig()
	config.Dir = filepath.Join(s.dir, "node")
	config.Root = seal.Source{File: filepath.Join(s.dir, "encryption.key")}
	config.Logger = slog.New(slog.DiscardHandler)
	config.Audit = audit.NewStore(filepath.Join(s.dir, "audit"), audit.Keep{})
	config.History = changes.New(filepath.Join(s.dir, "history"), changes.Retention{})
	if change != nil {
		change(&config)
	}
	if _, err := seal.CreateRootFile(config.Root.File); err != nil {
		return err
	}
	if s.Cluster, err = cluster.Open(config); err != nil {
		return err
	}
	s.run("node", s.Cluster.Run)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	key, err := s.Cluster.Init(ctx, store.Bootstrap(time.Now()))
	if err != nil {
		return err
	}
	if level := s.Cluster.View().Level(); level != config.Level {
		return fmt.Errorf("the new store has cluster version %d instead of %d", level, config.Level)
	}
	s.Node = s.Cluster.Address()
	s.Root = sigv4.Credentials{AccessKeyID: key.ID, Secret: string(key.Secret.Reveal())}
	return nil
}

func (s *Store) serveAPI(clients store.Clients) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	records := store.Records{Dir: filepath.Join(s.dir, "audit")}
	part, err := store.Serve(s.Cluster, listener, records, clients, slog.New(slog.DiscardHandler))
	if err != nil {
		return errors.Join(err, listener.Close())
	}
	s.parts = append(s.parts, part)
	s.URL = "http://" + listener.Addr().String()
	root := client.Credentials{AccessKeyID: string(s.Root.AccessKeyID), SecretAccessKey: s.Root.Secret}
	s.Admin, err = client.New(client.Config{Endpoint: s.URL, Credentials: root, Timeout: timeout})
	return err
}

// StartSidecar runs a sidecar until the store is closed. It returns when the sidecar has the newest state.
func (s *Store) StartSidecar(config sidecar.Config) (*sidecar.Authorizer, error) {
	authorizer, err := sidecar.New(config, s.Cluster.Feed())
	if err != nil {
		return nil, err
	}
	s.run("sidecar", authorizer.Run)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return authorizer, authorizer.Wait(ctx, s.Cluster.View().Index())
}

func (s *Store) run(name string, work func(context.Context) error) {
	s.parts = append(s.parts, service.Start(name, work))
}

// Close stops the store and its sidecars, and removes its directory. It fails if anything has written to a stored record.
func (s *Store) Close() error {
	var errs []error
	for _, part := range slices.Backward(s.parts) {
		errs = append(errs, part.Stop())
	}
	if s.Cluster != nil && !s.Cluster.View().IsIntact() {
		errs = append(errs, errors.New("a stored record was changed in place: copy a record, and its lists, before writing or decoding into it"))
	}
	return errors.Join(append(errs, os.RemoveAll(s.dir))...)
}
