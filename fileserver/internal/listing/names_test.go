package listing

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestTheNameCacheIsBounded(t *testing.T) {
	for bytes, want := range map[int]int{defaultWindowBytes: maxCachedBytes / defaultWindowBytes, 1: maxWindows} {
		var c Cache
		for inode := range uint64(maxWindows + 10) {
			c.store(&window{nameRange: nameRange{inode: inode}, bytes: bytes})
		}
		newest := c.find(nameRange{inode: maxWindows + 9}, func(*window) bool { return true })
		if got := len(c.windows); got != want || newest == nil {
			t.Errorf("%d windows of %d bytes, want %d with the newest", got, bytes, want)
		}
	}
}

func TestAWindowIsBounded(t *testing.T) {
	dir := t.TempDir()
	for n := range 100 {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprint(n)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const maxBytes = 500
	var w window
	_, err := w.fill(&Folder{Open: func() (*os.File, error) { return os.Open(dir) }, Cache: &Cache{WindowBytes: maxBytes}})
	if err != nil || len(w.names)*nameOverhead > maxBytes || !w.hasMore || w.names[0] != "0" {
		t.Errorf("the window has %q, and more: %v; %v", w.names, w.hasMore, err)
	}
}
