package glob

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyAMissingDirectoryIsEmpty(t *testing.T) {
	root := filepath.Join(t.TempDir(), "[odd]*")
	in := func(name string) string { return filepath.Join(root, name) }
	err := errors.Join(os.MkdirAll(in("a2"), 0o700), os.MkdirAll(in("a1"), 0o700), os.Symlink("loop", in("loop")))
	for _, file := range []string{"a1/x", "a2/x", "a2/y", "a3"} {
		err = errors.Join(err, os.WriteFile(in(file), nil, 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ name, dir, pattern, want string }{
		{"matches are sorted", "", "a*", "a1 a2 a3"},
		{"a nested pattern skips files", "", "a*/x", "a1/x a2/x"},
		{"a missing directory is empty", "none", "*", ""},
		{"a missing subdirectory is empty", "", "none/*", ""},
		{"an unreadable directory fails", "loop", "*", "error"},
		{"an unreadable subdirectory fails", "", "*/x", "error"},
		{"a file is no directory", "a3", "*", "error"},
		{"a malformed pattern fails", "", "[", "error"},
	} {
		paths, err := In(in(c.dir), c.pattern)
		got := strings.ReplaceAll(strings.Join(paths, " "), root+"/", "")
		if err != nil {
			got = "error"
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q: %v", c.name, got, c.want, err)
		}
	}
}
