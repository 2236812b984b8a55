package dev

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/cluster/changes"
	"github.com/doorward/doorward/internal/durable"
)

// restoredMarker is the file that the operator creates in a data directory that she has restored from a copy. The process cannot notice
// the restore otherwise, because all its state is in that directory.
const restoredMarker = "restored"

// beginRestore looks for the marker, and records the gap of the history before the node starts.
func (p *parts) beginRestore() error {
	marker, err := os.Stat(filepath.Join(p.Dir, restoredMarker))
	if errors.Is(err, fs.ErrNotExist) || err == nil && marker.IsDir() {
		return nil
	} else if err != nil {
		return err
	}
	p.restored = marker
	return changes.RecordRestore(filepath.Join(p.Dir, "history"), time.Now())
}

// finishRestore records the gap of the access log. It removes the marker last, so the next start repeats an interrupted attempt.
func (p *parts) finishRestore() error {
	if p.restored == nil {
		return nil
	}
	path := filepath.Join(p.Dir, restoredMarker)
	if p.accessLog != nil {
		if err := p.accessLog.RecordRestore(p.running, p.restored.ModTime()); err != nil {
			return fmt.Errorf("%s marks a restore, whose gap cannot be written to the access log: %w", path, err)
		}
	}
	if err := durable.Remove(path); err != nil {
		return fmt.Errorf("%w: give that file to the user ID %d with chown, and start again", err, os.Getuid())
	}
	return nil
}
