package enrol

import (
	"context"
	"errors"
	"fmt"

	"github.com/doorward/doorward/cluster/mesh"
	"github.com/doorward/doorward/cluster/pki"
	"github.com/doorward/doorward/internal/health/sitewide"
)

// ListSettings returns the site-wide settings of the members with the caller's role. It is for a host that has just joined, and
// has a certificate but no access key.
func ListSettings(ctx context.Context, cfg Config) ([]sitewide.Report, error) {
	cfg.setDefaults()
	client, err := pki.FilesIn(cfg.Dir).Client(string(mesh.Enrol))
	if err != nil {
		return nil, err
	}
	failures := errors.New("no node reported the settings")
	for _, address := range cfg.Addresses() {
		a, err := cfg.askAt(ctx, client, address, question{ListsSettings: true})
		if err == nil {
			return a.Settings, nil
		}
		failures = errors.Join(failures, fmt.Errorf("%s: %w", address, err))
	}
	return nil, failures
}
