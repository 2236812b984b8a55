package plain

import (
	"errors"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/sidecar"
	"github.com/doorward/doorward/store/storetest"
)

// Site is a running server.
type Site struct {
	S3, IAM           string // URLs
	AccessKey, Secret string // the store's root user's access key
	Authorizer        *sidecar.Authorizer

	store  *storetest.Store
	server *http.Server
}

// Start starts a store and the server on loopback, with the objects below dir.
func Start(dir string) (*Site, error) {
	store, err := storetest.Open(storetest.Config{})
	if err != nil {
		return nil, err
	}
	s := &Site{IAM: store.URL, AccessKey: string(store.Root.AccessKeyID), Secret: store.Root.Secret, store: store}
	if err := s.serve(filepath.Join(dir, "objects")); err != nil {
		return nil, errors.Join(err, store.Close())
	}
	return s, nil
}

// Close stops the server and the store.
func (s *Site) Close() error {
	return errors.Join(s.server.Close(), s.store.Close())
}

// Authorize starts one more authorizer of the store, for an S3 server with these host names.
func (s *Site) Authorize(endpoints []string) (*sidecar.Authorizer, error) {
	config := sidecar.DefaultConfig()
	config.AnyRegion, config.Endpoints = true, endpoints
	return s.store.StartSidecar(config)
}

func (s *Site) serve(objects string) (err error) {
	if s.Authorizer, err = s.Authorize(nil); err != nil {
		return err
	}
	if err := os.Mkdir(objects, 0o700); err != nil {
		return err
	}
	handler, err := New(s.Authorizer, objects)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	s.server = &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	go s.server.Serve(listener) // ends with Close
	s.S3 = "http://" + listener.Addr().String()
	return nil
}
