// Package stage sets up what the story and the client tests play on: a Doorward
// in dev mode ([Start]), or a store of three nodes with a sidecar ([StartFleet]), and a
// gateway that queries the sidecar, in front of a stock versitygw. All are real binaries on loopback with
// their data in one folder.
package stage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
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

// Stage is a running Doorward with an S3 service.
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
	socket   string // of the sidecar
	doorward *process.Process
	service  s3Service
}

// Start brings up all programs and waits until they answer. On error nothing is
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
	s.S3, err = s.service.start(ctx, s.config, s.socket, s.Endpoint)
	return err
}

// Close stops all programs; the gateway first, because it asks Doorward.
func (s *Stage) Close() error {
	return errors.Join(s.service.stop(), s.doorward.Stop())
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
	s.Endpoint, s.socket = dev.Endpoint, dev.Frames
	if dev.SecretAccessKey != "" {
		s.AccessKey, s.SecretKey = dev.AccessKeyID, dev.SecretAccessKey
	}
	return nil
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
