package raft

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	hraft "github.com/hashicorp/raft"

	"github.com/doorward/doorward/internal/platform"
)

// makeUnreadable replaces a file by a folder, which can be opened but not read.
func makeUnreadable(t *testing.T, path string) {
	t.Helper()
	if err := errors.Join(os.Remove(path), os.Mkdir(path, 0o700)); err != nil {
		t.Fatal(err)
	}
}

func TestAnUnreadableLogFileIsNotCalledDamaged(t *testing.T) {
	t.Parallel()
	dir := filled(t, LogWAL)
	makeUnreadable(t, filepath.Join(dir, logFile))
	if _, err := Open(fast(dir), newLedger()); !platform.IsFileFailure(err) || errors.Is(err, ErrCorrupt) || strings.Contains(err.Error(), "backup") {
		t.Errorf("the error is %v", err)
	}
}

func TestAnUnreadableSnapshotIsNotTakenForNone(t *testing.T) {
	t.Parallel()
	dir := filled(t, LogWAL)
	n, err := Open(fast(dir), newLedger())
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	makeUnreadable(t, only(t, dir, "snapshots/*/meta.json"))
	if list, err := n.snaps.List(); !platform.IsFileFailure(err) {
		t.Errorf("the snapshots are %v: %v", list, err)
	}
}

// skipping is the library's store after a failed read of each description.
type skipping struct{ hraft.SnapshotStore }

func (skipping) List() ([]*hraft.SnapshotMeta, error) { return nil, nil }

func TestAStartTakesNoSkippedSnapshotForNone(t *testing.T) {
	t.Parallel()
	if _, err := checkSnapshots(filepath.Join(filled(t, LogWAL), snapshotDir), skipping{}); !platform.IsFileFailure(err) {
		t.Errorf("the error is %v", err)
	}
}
