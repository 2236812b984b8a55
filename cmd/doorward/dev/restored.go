package dev

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/doorward/doorward/internal/durable"
)

// restoredMarker is the file that the operator creates in a data directory that she has restored from a copy. The process cannot notice
// the restore otherwise, because all its state is in that directory.
const restoredMarker = "restored"

// recordRestore records what a restore has erased. It removes the marker last, so the next start repeats an interrupted attempt.
func (p *parts) recordRestore() error {
	path := filepath.Join(p.Dir, restoredMarker)
	marker, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && marker.IsDir() {
		return nil
	} else if err != nil {
		return err
	}
	if p.accessLog != nil {
		if err := p.accessLog.RecordRestore(p.running, marker.ModTime()); err != nil {
			return fmt.Errorf("%s marks a restore, whose gap cannot be written to the access log: %w", path, err)
		}
	}
	return durable.Remove(path)
}
