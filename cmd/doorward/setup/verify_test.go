package setup

import (
	"os"
	"path/filepath"
	"testing"
)

// The folder can have backups of another store, also with later names.
func TestOnlyTheNewBackupIsInspected(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	save := func(name string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	save("2025-01-01T000000Z.age")
	save("2099-01-01T000000Z.age")
	earlier := listBackups(dir)
	if got := findNewBackup(dir, earlier); got != dir {
		t.Errorf("without a new file: got %s", got)
	}
	want := save("2026-01-01T000000Z.age")
	if got := findNewBackup(dir, earlier); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
