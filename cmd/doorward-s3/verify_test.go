package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestVerifyFailsOnlyForDamage(t *testing.T) {
	for extra, row := range map[string]struct{ summary, err string }{
		"s3/bucket/last":            {"0 intact, 31 unchecked, 0 unreadable, 0 damaged", "<nil>"},
		"backend/versions/gone/0/0": {"0 intact, 30 unchecked, 0 unreadable, 1 damaged", "has damaged objects"},
	} {
		dir, files := t.TempDir(), fstest.MapFS{"backend/versions": {Mode: os.ModeDir}, extra: {}}
		t.Chdir(dir)
		for n := range 30 {
			files[fmt.Sprint("s3/bucket/", n)] = &fstest.MapFile{}
		}
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		var out, terminal strings.Builder
		err := verify([]string{"."}, &out, &terminal)
		if !strings.Contains(fmt.Sprint(err), row.err) || !strings.Contains(out.String(), row.summary) || strings.Count(out.String(), "unchecked:") != maxNamedUnchecked {
			t.Errorf("with %s: %v\n%s", extra, err, &out)
		}
		if err := verify([]string{"--strict", dir}, io.Discard, io.Discard); err == nil {
			t.Errorf("with %s, --strict succeeds", extra)
		}
		if !strings.Contains(terminal.String(), "MiB read") || strings.Contains(out.String(), eraseLine) {
			t.Errorf("the progress is %q", &terminal)
		}
	}
}

func TestVerifyRejectsAnotherDirectory(t *testing.T) {
	if err := run([]string{"--verify", t.TempDir()}, nil, io.Discard); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("an empty directory: %v", err)
	}
	if err := run([]string{"--verify"}, nil, io.Discard); !errors.Is(err, errUsage) {
		t.Errorf("no directory: %v", err)
	}
}
