package raft

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheOnlySnapshotIsNotToBeMovedAway(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for i, want := range []string{"has to be restored from a backup", "fall back on the snapshot before it"} {
		if err := os.Mkdir(filepath.Join(dir, "1-"+strings.Repeat("1", i+1)+"-1"), 0o700); err != nil {
			t.Fatal(err)
		}
		if got := snapshotRemedy(dir); !strings.Contains(got, want) {
			t.Errorf("with %d snapshots: %s", i+1, got)
		}
	}
}
