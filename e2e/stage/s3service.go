package stage

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
)

// s3Service is a gateway that queries a sidecar's socket, in front of a stock versitygw.
type s3Service struct{ gateway, server *process.Process }

// start returns the gateway's URL. store has the URLs of the nodes.
func (s *s3Service) start(ctx context.Context, config Config, socket, store string) (string, error) {
	path := func(name string) string { return filepath.Join(config.Dir, name) }
	free, err := freeport.Addresses(3)
	if err != nil {
		return "", err
	}
	backend, clients, health, secret := free[0], free[1], free[2], rand.Text()
	err = errors.Join(os.Mkdir(path("objects"), 0o700), os.Mkdir(path("metadata"), 0o700), os.Mkdir(path("gateway-state"), 0o700),
		os.WriteFile(path("backend.key"), []byte("gateway:"+secret), 0o600))
	if err != nil {
		return "", err
	}
	s.server, err = process.Start(ctx, path("versitygw.log"), []string{"ROOT_ACCESS_KEY=gateway", "ROOT_SECRET_KEY=" + secret}, config.Gateway,
		"--quiet", "--keep-alive", "--health", "/healthz", "--port", backend, "posix", "--sidecar", path("metadata"), path("objects"))
	if err == nil {
		err = s.server.Until(ctx, func() error { return answers(ctx, "http://"+backend+"/healthz") })
	}
	if err != nil {
		return "", fmt.Errorf("start versitygw: %w", err)
	}
	s.gateway, err = process.Start(ctx, path("gateway.log"), nil, config.Doorward, "gateway", "--sidecar-socket", socket, "--store", store,
		"--backend", "http://"+backend, "--backend-key-file", path("backend.key"), "--listen", clients, "--http", health, "--state", path("gateway-state"))
	if err != nil {
		return "", fmt.Errorf("start the gateway: %w", err)
	}
	return "http://" + clients, s.gateway.Until(ctx, func() error { return answers(ctx, "http://"+health+"/readyz") })
}

func (s *s3Service) stop() error { return errors.Join(s.gateway.Stop(), s.server.Stop()) }
