package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestTheObjectsCanBeInAnotherDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	folder := &fstest.MapFile{Mode: os.ModeDir}
	files := fstest.MapFS{
		"data/backend/versions": folder, "data/backend/attribute-files": folder, "data/s3": folder, "files/photos/a": {},
		"data/backend/served/directory-1": {}, "files/.vgwlocks/directory-1": {},
	}
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := pruneValues([]string{"data"}, &out); err == nil || !strings.Contains(err.Error(), "--objects") {
		t.Errorf("without --objects: %v", err)
	}
	if err := pruneValues([]string{"--dry-run", "--objects", "files", "data"}, &out); err != nil || out.String() != "No value is unused.\n" {
		t.Errorf("%v: %s", err, &out)
	}
	if err := verify([]string{"--objects", "files", "data"}, &out, new(strings.Builder)); err != nil || !strings.Contains(out.String(), "1 unchecked") {
		t.Errorf("%v: %s", err, &out)
	}
}
