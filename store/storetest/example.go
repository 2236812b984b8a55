package storetest

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// Start starts a store with a peer port, and a sidecar with a socket. Like [httptest.NewServer], it panics on failure.
func Start() *Store {
	s, err := Open(Config{Node: WithPeerPort})
	if err != nil {
		panic(err)
	}
	if err := s.serveSocket(); err != nil {
		panic(errors.Join(err, s.Close()))
	}
	return s
}

func (s *Store) serveSocket() error {
	authorizer, err := s.StartSidecar(sidecar.DefaultConfig())
	if err != nil {
		return err
	}
	s.Socket = filepath.Join(s.dir, "sidecar.sock")
	listener, err := sidecar.Socket{Path: s.Socket, Group: -1}.Listen()
	if err != nil {
		return err
	}
	server := sidecar.NewServer(sidecar.DefaultServerConfig(), authorizer)
	s.run("socket", func(ctx context.Context) error { return server.Serve(ctx, listener) })
	return nil
}

// Request returns an S3 request without a body as a server receives it, signed with key.
func Request(method, path string, key sigv4.Credentials) *http.Request {
	r := httptest.NewRequest(method, path, nil)
	if err := sigv4.Sign(r, key, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now())); err != nil {
		panic(err)
	}
	return r
}
