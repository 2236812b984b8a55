package raft

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/doorward/doorward/internal/durable"
)

// SetAside moves the log of a node, and other files of its data directory, into a folder there, so that the directory becomes that
// of a new node. The node must not be running. The id goes last: a call that was cut short can be repeated, and one with the id of a
// former node changes nothing.
func SetAside(dir, id, folder string, others []string) error {
	lock, err := lockDirectory(dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	if has, err := serverID(dir); err != nil || has != id {
		return err
	}
	aside := filepath.Join(dir, folder)
	if err := os.MkdirAll(aside, 0o700); err != nil {
		return fmt.Errorf("raft: %w", err)
	}
	for _, name := range slices.Concat(others, []string{snapshotDir, walDir, logFile, idFile}) {
		if err := durable.Rename(filepath.Join(dir, name), filepath.Join(aside, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := durable.SyncDir(dir); err != nil {
			return err
		}
	}
	return nil
}
