package listing

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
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

func TestListingsWithMarkersCacheOnlyNamesThatTheyCanReuse(t *testing.T) {
	path := t.TempDir()
	for n := range minCachedEntries + 1 {
		if err := os.WriteFile(filepath.Join(path, fmt.Sprintf("%04d", n)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const pages = 16
	for name, row := range map[string]struct {
		changed, step  int64 // in seconds
		reads, windows int
	}{
		"a quiet folder is read once":          {1, 0, 1, 1},
		"a folder that settles between writes": {1, 1, pages, 1},
		"a folder that never settles":          {time.Now().Add(time.Hour).Unix(), 1, pages, 0},
	} {
		reads := 0
		dir := &Folder{Cache: new(Cache), LargeReads: make(chan struct{}, 1), Open: func() (*os.File, error) {
			reads++
			return os.Open(path)
		}}
		ofToken := &window{began: -1} // a listing with a continuation token uses it after any change
		dir.Cache.store(ofToken)
		walk := func(p *Page) error { return p.Visit(dir, p.reserve) }
		for n := range int64(pages) {
			dir.Stat.Ctim = unix.Timespec{Sec: row.changed + n*row.step}
			p, err := Read(Query{After: fmt.Sprintf("%04d", n), IsMarker: true, Limit: 1}, walk)
			if err != nil || p.Last != fmt.Sprintf("%04d", n+1) {
				t.Fatalf("%s: page %d ends with %q; %v", name, n, p.Last, err)
			}
		}
		if all := dir.Cache.windows; reads != row.reads || len(all) != 1+row.windows || all[0] != ofToken {
			t.Errorf("%s: %d reads and %d windows, want %d and %d", name, reads, len(all)-1, row.reads, row.windows)
		}
	}
}
