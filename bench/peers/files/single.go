package files

import (
	"context"
	"net/http"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
)

// StartDev runs `doorward dev --s3`, which has the store, the gateway and the built-in server in one process, and no TLS.
func (s *Stacks) StartDev(ctx context.Context, program string) (*Server, error) {
	dir := filepath.Join(s.dir, "dev")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	dev, err := process.StartDev(ctx, program, dir, "--s3", "--gateway", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s.stops = append(s.stops, dev.Kill)
	admin := sigv4.Credentials{AccessKeyID: iam.AccessKeyID(dev.AccessKeyID), Secret: dev.SecretAccessKey}
	server := &Server{Process: dev.Process, client: s.client, url: dev.Gateway, key: admin, bucket: "bench"}
	return server, server.await(ctx, http.MethodPut)
}

// StartPlainMinIO runs MinIO without TLS.
func (s *Stacks) StartPlainMinIO(ctx context.Context, program string) (*Server, error) {
	address, err := freeport.Address()
	if err != nil {
		return nil, err
	}
	server, err := StartMinIO(ctx, program, filepath.Join(s.dir, "minio-plain"), address)
	if err != nil {
		return nil, err
	}
	s.stops = append(s.stops, server.Kill)
	return server, nil
}
