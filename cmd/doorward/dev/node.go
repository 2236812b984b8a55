package dev

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/cluster"
	"github.com/doorward/doorward/cluster/changes"
	serverconfig "github.com/doorward/doorward/cmd/doorward/config"
	"github.com/doorward/doorward/internal/seal"
	"github.com/doorward/doorward/store"
)

// openNode opens the store in the data directory, with the key that seals its
// secrets beside it.
func openNode(config Config) (*cluster.Node, error) {
	dir, rootKey := filepath.Join(config.Dir, "node"), filepath.Join(config.Dir, "root.key")
	switch _, err := os.Stat(dir); {
	case errors.Is(err, fs.ErrNotExist):
		// A key that is there already is from a start that got no further.
		if _, err := seal.CreateRootFile(rootKey); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, fmt.Errorf("encryption key: %w", err)
		}
		if config.S3 && config.Standalone == nil {
			if err := os.WriteFile(config.unfinishedMarker(), nil, 0o600); err != nil {
				return nil, err
			}
		}
		if err := os.Mkdir(dir, 0o700); err != nil {
			return nil, err
		}
	case err != nil:
		return nil, err
	}
	seal.RepairMode(rootKey)
	settings := cluster.DefaultConfig()
	settings.Dir, settings.Root, settings.Version = dir, seal.Source{File: rootKey}, config.Version
	settings.Regions = []string{config.Region}
	settings.Logger = config.Log.With("part", "node")
	settings.FindDrift = config.FindDrift
	auditRetention, historyRetention := config.chooseRetention()
	settings.Audit = audit.NewStore(filepath.Join(config.Dir, "audit"), auditRetention)
	settings.History = changes.New(filepath.Join(config.Dir, "history"), historyRetention)
	node, err := cluster.Open(settings)
	if err != nil {
		return nil, fmt.Errorf("open store: %w", err)
	}
	return node, nil
}

// chooseRetention limits the audit log and the history of a standalone server as those of a node. A trial retains everything.
func (c *Config) chooseRetention() (audit.Keep, changes.Retention) {
	if c.Standalone == nil {
		return audit.Keep{}, changes.Retention{}
	}
	defaults := serverconfig.Default()
	history := changes.Retention{Age: time.Duration(defaults.History.KeepDays) * 24 * time.Hour, Size: int64(defaults.History.KeepMiB) << 20}
	return audit.Keep{Size: int64(defaults.Audit.KeepMiB) << 20}, history
}

// bear makes a new store with its root user's access key, or waits until one that has data
// already serves; the key pair is empty then.
func bear(ctx context.Context, node *cluster.Node) (cluster.RootKey, error) {
	ctx, cancel := context.WithTimeout(ctx, startTime)
	defer cancel()
	key, err := node.Init(ctx, store.Bootstrap(time.Now()))
	if errors.Is(err, cluster.ErrInitialized) {
		_, err = node.Consistent(ctx)
	}
	if err != nil {
		return cluster.RootKey{}, fmt.Errorf("start store: %w", err)
	}
	return key, nil
}
