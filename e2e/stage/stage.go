// Package stage sets up what the story and the client tests play on: a Doorward
// in dev mode ([Start]), or a store of three nodes with a sidecar ([StartFleet]), and a
// stock versitygw that asks on every request. All are real binaries on loopback with
// their data in one folder.
package stage

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/freeport"
)

// Config says which binaries to start and where their data goes.
type Config struct {
	Doorward string // path of the doorward binary
	Gateway  string // path of the versitygw binary
	Dir      string // an empty folder for data, sockets and logs
}

// Stage is the running pair.
type Stage struct {
	Endpoint  string // IAM, STS and /v1, e.g. http://127.0.0.1:41234
	S3        string // the gateway
	AccessKey string // the store's root user's access key
	SecretKey string
	Decisions string // file of the sidecar's decision log, JSON lines
	Dir       string

	config   Config
	api      string // host:port of the API
	http     string // of the sidecar's HTTP doors, which nobody uses here
	socket   string // of the sidecar, for versitygw
	doorward *process.Process
	server   *process.Process
}

// Start brings up both programs and waits until they answer. On error nothing is
// left running.
func Start(ctx context.Context, config Config) (*Stage, error) {
	s := &Stage{config: config, Dir: config.Dir, Decisions: filepath.Join(config.Dir, "decisions.jsonl")}
	if err := s.start(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *Stage) start(ctx context.Context) (err error) {
	free, err := freeport.Addresses(2)
	if err != nil {
		return err
	}
	s.api, s.http = free[0], free[1]
	if err := s.startDoorward(ctx); err != nil {
		return fmt.Errorf("start doorward dev: %w", err)
	}
	if s.server, s.S3, err = startGateway(ctx, s.config, s.socket); err != nil {
		return fmt.Errorf("start versitygw: %w", err)
	}
	return nil
}

// Close stops both programs; the gateway first, because it asks Doorward.
func (s *Stage) Close() error {
	return errors.Join(s.server.Stop(), s.doorward.Stop())
}

// Kill ends Doorward as a crash would and leaves the gateway running.
func (s *Stage) Kill() error { return s.doorward.Kill() }

// Restart starts Doorward again on the same data and address.
func (s *Stage) Restart(ctx context.Context) error { return s.startDoorward(ctx) }

func (s *Stage) startDoorward(ctx context.Context) error {
	dev, err := process.StartDev(ctx, s.config.Doorward, s.Dir, "--listen", s.api, "--http", s.http, "--decision-log", s.Decisions)
	if err != nil {
		return err
	}
	s.doorward = dev.Process
	s.Endpoint, s.socket = dev.Endpoint, dev.Socket
	if dev.SecretAccessKey != "" {
		s.AccessKey, s.SecretKey = dev.AccessKeyID, dev.SecretAccessKey
	}
	return nil
}

// startGateway runs versitygw with an encryption key of its own that nobody uses, object
// data and metadata in plain folders, and Doorward's socket as its only authority. It
// returns its URL.
func startGateway(ctx context.Context, config Config, socket string) (*process.Process, string, error) {
	data, meta := filepath.Join(config.Dir, "objects"), filepath.Join(config.Dir, "metadata")
	for _, dir := range []string{data, meta} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, "", err
		}
	}
	address, err := freeport.Address()
	if err != nil {
		return nil, "", err
	}
	env := []string{"ROOT_ACCESS_KEY=gateway" + rand.Text()[:8], "ROOT_SECRET_KEY=" + rand.Text()}
	server, err := process.Start(ctx, filepath.Join(config.Dir, "versitygw.log"), env, config.Gateway,
		"--quiet", "--health", "/healthz", "--port", address, "--iam-standalone-endpoint", socket,
		"posix", "--sidecar", meta, data)
	if err != nil {
		return nil, "", err
	}
	url := "http://" + address
	return server, url, server.Until(ctx, func() error { return answers(ctx, url+"/healthz") })
}

func answers(ctx context.Context, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, response.Status)
	}
	return err
}
