package files

import (
	"context"
	"net/http"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/bench/stores"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
)

// StartDev runs `doorward dev --s3`, which has the store, the gateway and the built-in server in one process, and no TLS.
func (s *Stacks) StartDev(ctx context.Context, program, name string, options ...string) (*Server, error) {
	dir, err := s.Mount(ctx, name)
	if err != nil {
		return nil, err
	}
	dev, err := process.StartDev(ctx, program, dir, append([]string{"--s3", "--gateway", "127.0.0.1:0"}, options...)...)
	if err != nil {
		return nil, err
	}
	s.stops = append(s.stops, dev.Kill)
	admin := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(dev.AccessKeyID), Secret: dev.SecretAccessKey}
	server := &Server{Process: dev.Process, client: s.client, url: dev.Gateway, key: admin, bucket: "bench"}
	return server, server.await(ctx, http.MethodPut)
}

// StartNode runs a store of one node.
func (s *Stacks) StartNode(ctx context.Context, program string) (*stores.Store, error) {
	dir, err := s.Mount(ctx, "node")
	if err != nil {
		return nil, err
	}
	store, err := stores.Start(ctx, stores.Config{Program: program, Dir: dir, Nodes: 1})
	if err != nil {
		return nil, err
	}
	s.stops = append(s.stops, store.Close)
	return store, nil
}

// startSingle runs a server on a new file system until [Stacks.Close].
func (s *Stacks) startSingle(ctx context.Context, name string, start func(dir, address string) (*Server, error)) (*Server, error) {
	dir, err := s.Mount(ctx, name)
	if err != nil {
		return nil, err
	}
	address, err := freeport.Address()
	if err != nil {
		return nil, err
	}
	server, err := start(dir, address)
	if err != nil {
		return nil, err
	}
	s.stops = append(s.stops, server.Kill)
	server.dir = dir
	return server, nil
}

// StartPlainShared runs `doorward-s3 --shared` without a gateway, on a Unix socket. program is doorward.
func (s *Stacks) StartPlainShared(ctx context.Context, program, name string, options ...string) (*Server, error) {
	return s.startSingle(ctx, name, func(dir, _ string) (*Server, error) { return StartShared(ctx, program+"-s3", dir, options...) })
}

// StartPlainBuiltIn runs the built-in server without a gateway, at a loopback address as its unit does. program is doorward.
func (s *Stacks) StartPlainBuiltIn(ctx context.Context, program, name string, options ...string) (*Server, error) {
	return s.startSingle(ctx, name, func(dir, address string) (*Server, error) {
		return startPrivate(ctx, program+"-s3", dir, address, options...)
	})
}

// StartPlainMinIO runs MinIO with one drive and without TLS. It makes no connections of its own.
func (s *Stacks) StartPlainMinIO(ctx context.Context, program string) (*Server, error) {
	return s.startSingle(ctx, "minio-plain", func(dir, address string) (*Server, error) {
		return startAt(ctx, dir, address, minioEnv, program, "server", "--quiet", "--address", address, "--certs-dir", dir+".certs", dir)
	})
}

// StartPlainVersitygw runs versitygw with its POSIX backend and without TLS.
func (s *Stacks) StartPlainVersitygw(ctx context.Context, program string) (*Server, error) {
	return s.startSingle(ctx, "versitygw-plain", func(dir, address string) (*Server, error) {
		return startAt(ctx, dir, address, versitygwEnv, program, "--quiet", "--keep-alive", "--port", address, "posix", dir)
	})
}

// StartLocalVersitygw is [Stacks.StartPlainVersitygw] on a Unix socket.
func (s *Stacks) StartLocalVersitygw(ctx context.Context, program string) (*Server, error) {
	return s.startSingle(ctx, "versitygw-local", func(dir, _ string) (*Server, error) {
		return start(ctx, dir, versitygwEnv, program, "--quiet", "--keep-alive", "--port", dir+".sock", "posix", dir)
	})
}
