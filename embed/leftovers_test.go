package embed

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/doorward/doorward/internal/durable"
)

// leaveDraft returns the name of a file such as a crash in [durable.Publish] leaves.
func leaveDraft(t *testing.T, dir string) (name string) {
	t.Helper()
	err := durable.Publish(filepath.Join(dir, "snapshot"), func(from, _ string) error {
		name = filepath.Base(from)
		return nil
	}, durable.Content(nil))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestAStartDeletesOnlyTheFilesOfInterruptedWrites(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "[prod] state")
	err := os.CopyFS(dir, fstest.MapFS{
		"snapshot.new-1": {}, ".new-2": {}, ".doorward-notes": {}, "folder/snapshot.new-3": {},
		"snapshot.new-4": {Mode: os.ModeDir},
		"snapshot.new-5": {Mode: os.ModeSymlink, Data: []byte(".doorward-notes")},
	})
	if err != nil {
		t.Fatal(err)
	}
	remains := map[string]bool{
		leaveDraft(t, dir): false, "snapshot.new-1": false, ".new-2": false,
		".doorward-notes": true, "folder/snapshot.new-3": true, "snapshot.new-4": true, "snapshot.new-5": true,
	}
	config := Config{Nodes: []string{"127.0.0.1:1"}, Name: "s3-1", State: dir, Plain: true}
	host, err := Open(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	remains[leaveDraft(t, dir)] = true // the running host is writing it
	if _, err := Open(t.Context(), config); !errors.Is(err, ErrInUse) {
		t.Errorf("a second host: %v", err)
	}
	for name, want := range remains {
		if _, err := os.Lstat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s remains: %v, want %v", name, err == nil, want)
		}
	}
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if err := host.Run(stopped); err != nil {
		t.Error(err)
	}
}
