package used

import (
	"fmt"
	"net"
	"os"
	"path/filepath"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
)

// startGateway starts a gateway with an access log, without which the console lacks some tabs. Its versitygw has only the buckets
// that are opened, because the node's cost does not depend on it.
func (r *run) startGateway(socket string) error {
	data, keyFile := filepath.Join(r.dir, "s3"), filepath.Join(r.dir, "backend.key")
	for _, bucket := range []string{sharedBucket, publicBucket, teamBucket, smallTenant} {
		if err := os.MkdirAll(filepath.Join(data, bucket), 0o700); err != nil {
			return err
		}
	}
	if err := os.WriteFile(keyFile, []byte("backend:"+secret), 0o600); err != nil {
		return err
	}
	if _, err := r.root.EnableAccessLog(r.ctx, v1.AccessLogBucket); err != nil {
		return err
	}
	free, err := freeport.Addresses(2)
	if err != nil {
		return err
	}
	backend, health := free[0], free[1]
	if err := r.startServer(backend, []string{"ROOT_ACCESS_KEY=backend", "ROOT_SECRET_KEY=" + secret}, r.Versitygw, "--port", backend, "posix", data); err != nil {
		return err
	}
	return r.startServer(r.gateway, nil, r.Doorward, "gateway", "--listen", r.gateway, "--http", health, "--backend", "http://"+backend,
		"--backend-key-file", keyFile, "--sidecar-socket", socket, "--state", filepath.Join(r.dir, "gateway"), "--store", r.meter.URL, "--console", r.meter.URL)
}

// startServer starts a program, and waits until it listens at an address.
func (r *run) startServer(address string, env []string, program string, args ...string) error {
	p, err := process.Start(r.ctx, filepath.Join(r.dir, fmt.Sprintf("server%d.log", len(r.stops))), env, program, args...)
	if err != nil {
		return err
	}
	r.stops = append(r.stops, p.Stop)
	return p.Until(r.ctx, func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}
