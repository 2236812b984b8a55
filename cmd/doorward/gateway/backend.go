package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/probe"
	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/service"
	"github.com/doorward/doorward/internal/textfile"
)

// backendsConfig returns the part of the gateway's configuration that is about its S3 servers.
func backendsConfig(ctx context.Context, s *config.Gateway) (c gateway.Config, err error) {
	all, err := s.Backends()
	if err != nil {
		return c, err
	}
	configs := make([]gateway.Config, len(all))
	for n, b := range all {
		if configs[n], err = backendConfig(ctx, b); err != nil {
			return c, err
		}
		if configs[n].Probe, err = readProbe(b); err != nil {
			return c, err
		}
	}
	c = configs[0]
	c.MoreBackends, c.NewBuckets = configs[1:], s.NewBuckets
	return c, nil
}

func backendConfig(ctx context.Context, s *config.Gateway) (c gateway.Config, err error) {
	c = gateway.Config{Name: s.BackendName, Region: s.Region, ExactKeys: s.ExactKeys, Trailers: s.Trailers, Conditions: s.Conditions, Hashes: s.Hashes}
	c.Supports, c.AES256, c.MeasureQuotasOnly = s.Supports, gateway.AES256Mode(s.AES256), s.MeasureQuotasOnly
	c.MeasureAllBuckets = s.MeasureAllBuckets
	if s.MeasureAllBuckets && s.MeasureQuotasOnly {
		return c, errors.New("measure_all_buckets and measure_quotas_only contradict each other: remove one of them")
	}
	if c.Type, err = compat.ParseType(s.BackendType); err != nil {
		return c, fmt.Errorf("backend_type: %w", err)
	}
	socket := s.SharedSocket()
	if c.Backend, err = url.Parse(s.Backend); err != nil && socket == "" {
		return c, fmt.Errorf("backend: %w", err)
	}
	if c.Transport, err = config.NewBackendTransport(c.Backend, s.BackendAuthorities); err != nil {
		return c, err
	}
	if socket != "" {
		c.UseSharedFiles(socket)
	}
	key := config.NewBackendKey(s.BackendKey, c.Backend, s.Region)
	key.Authorities = s.BackendAuthorities
	key.AccessKey, c.KeySource = s.BackendAccessKey, key
	c.Key, _, err = c.KeySource.Get(ctx, false)
	return c, err
}

// checkBackends returns an error if a server rejects its key, and logs the warnings that the gateway would have.
func checkBackends(ctx context.Context, c *gateway.Config, log *slog.Logger) (failed error) {
	for _, b := range c.AllBackends() {
		warnings, err := b.CheckBackend(ctx)
		for _, warning := range warnings {
			log.Warn("some features of the S3 server are unavailable", "reason", warning)
		}
		failed = errors.Join(failed, err)
	}
	return failed
}

// maxProbeFile is the maximum size of a probe file, in bytes.
const maxProbeFile = 1 << 20

// readProbe returns the findings about a server, or nil if it was not probed.
func readProbe(s *config.Gateway) (*probe.Report, error) {
	path := s.ProbePath()
	if _, err := os.Stat(path); s.ProbeFile == "" && err != nil && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission)) {
		return nil, nil // a gateway with a sidecar needs no state directory
	}
	text, err := textfile.Read(path, maxProbeFile)
	if err != nil {
		return nil, fmt.Errorf("backend_probe_file: %w; run `doorward gateway probe`", err)
	}
	report, err := probe.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("backend_probe_file %s: %w; run `doorward gateway probe` again, or delete the file", path, err)
	}
	return report, nil
}

// Probe measures an S3 server and saves the findings. It may return a report together with an error. created is called with the name
// of the scratch bucket.
func Probe(ctx context.Context, s *config.Gateway, created func(bucket string)) (*probe.Report, error) {
	c, err := backendConfig(ctx, s)
	if err != nil {
		return nil, err
	}
	path := s.ProbePath()
	if _, err := os.Stat(filepath.Dir(path)); err != nil { // which the gateway's own user must create
		return nil, fmt.Errorf("backend_probe_file: %w; start the gateway once, or choose another file", err)
	}
	if err := service.WritableFile(path); err != nil {
		return nil, fmt.Errorf("backend_probe_file: %w", err)
	}
	report, remains := c.RunProbe(ctx, created)
	if report == nil {
		return nil, fmt.Errorf("cannot probe %s: %w", s.Backend, remains)
	}
	text, err := json.MarshalIndent(report, "", "  ")
	if err == nil {
		err = durable.Replace(path, append(text, '\n'), 0o644)
	}
	return report, errors.Join(remains, err)
}
