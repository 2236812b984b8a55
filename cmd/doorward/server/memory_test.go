package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAHostThatHadANodeBeginsNoOtherStore(t *testing.T) {
	host := t.TempDir()
	path := storeFilePath(func(string) string { return "/var/lib/doorward:" + host })
	if path != filepath.Join(host, "store") {
		t.Fatalf("%q", path)
	}
	if err := checkNoPreviousStore(path, "data"); err != nil {
		t.Errorf("on a new host: %v", err)
	}
	for range 2 {
		if err := recordStore(path, "c1"); err != nil {
			t.Fatal(err)
		}
	}
	if err := checkNoPreviousStore(path, "data"); err == nil || !strings.Contains(err.Error(), "this host previously ran a node of store c1: mount its disk") {
		t.Errorf("after a node of c1: %v", err)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if err := checkNoPreviousStore(path, "data"); err != nil {
		t.Errorf("as the message says: %v", err)
	}
	// Without systemd, or with a unit of a release.
	for _, directories := range []string{"", "/var/lib/doorward"} {
		if path := storeFilePath(func(string) string { return directories }); path != "" || recordStore(path, "c1") != nil || checkNoPreviousStore(path, "data") != nil {
			t.Errorf("STATE_DIRECTORY=%s: %q", directories, path)
		}
	}
}
