package files

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestAServerThatFailsLeavesNoFileSystemMounted(t *testing.T) {
	stacks, err := NewStacks(t.TempDir())
	if errors.Is(err, ErrNeedsRoot) {
		t.Skip("mounting needs root")
	} else if err != nil {
		t.Fatal(err)
	}
	if _, err := stacks.StartPlainMinIO(t.Context(), "false"); err == nil {
		t.Error("a program that exits has started")
	}
	dir := filepath.Join(stacks.dir, "minio-plain")
	device, err := run("findmnt", "--noheadings", "--output", "SOURCE", "--types", "ext4", "--mountpoint", dir)
	if journals, _ := filepath.Glob("/proc/fs/jbd2/" + filepath.Base(device) + "-*"); err != nil || len(journals) != 1 {
		t.Errorf("%s has no ext4 with a journal: %v", dir, err)
	}
	if direct, err := os.ReadFile("/sys/block/" + filepath.Base(device) + "/loop/dio"); string(direct) != "1\n" {
		t.Errorf("%s uses the page cache: %v", device, err)
	}
	if err := stacks.Close(); err != nil {
		t.Error(err)
	}
	if mounted, err := run("findmnt", "--mountpoint", dir); err == nil {
		t.Errorf("still mounted:\n%s", mounted)
	}
}
