package changes

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/doorward/doorward/fsm"
	"github.com/doorward/doorward/iam"
)

// apply records one change at each index.
func apply(w *Writer, from, to iam.Index) {
	var all []fsm.Applied
	for i := from; i <= to; i++ {
		all = append(all, fsm.Applied{Prev: i - 1, Index: i, History: []iam.HistoryEntry{entry(i, w.History.now(), 1)}})
	}
	w.Record(all)
}

func newWriter(l *Log) *Writer { return &Writer{History: l, Logger: slog.New(slog.DiscardHandler)} }

// failingWriter returns a writer that has written the entries 1 to 3, and fails until repair is called.
func failingWriter(t *testing.T) (w *Writer, repair func()) {
	w = newWriter(open(t, t.TempDir(), Retention{}, &clock{time.Now()}))
	w.History.SetFileSize(1)
	apply(w, 1, 3)
	must(t, os.Mkdir(w.History.segmentPath(3), 0o700))
	return w, func() { must(t, os.Remove(w.History.segmentPath(3))) }
}

// makeUnreadable replaces a file by a link to itself, which not even root can open.
func makeUnreadable(t *testing.T, path string) (restore func()) {
	aside := filepath.Join(t.TempDir(), "aside")
	must(t, os.Rename(path, aside), os.Symlink(path, path))
	return func() { must(t, os.Remove(path), os.Rename(aside, path)) }
}

func TestAFailedWriteIsRepeated(t *testing.T) {
	for name, repeat := range map[string]func(*Writer){
		"at the next change": func(w *Writer) { w.Record([]fsm.Applied{{Prev: 5, Index: 6}}) },
		"by a flush":         func(w *Writer) { _ = w.Flush() },
	} {
		t.Run(name, func(t *testing.T) {
			w, repair := failingWriter(t)
			apply(w, 4, 4)
			w.Lost.Store(true) // a single node finds no other source
			apply(w, 5, 5)
			if w.Err() == nil || w.Flush() == nil {
				t.Error("the failure is not reported")
			}
			repair()
			w.Lost.Store(true)
			repeat(w)
			must(t, w.Err())
			wantIndexes(t, w.History, 1, 5)
		})
	}
}

func TestAFullBufferDiscardsNoHistory(t *testing.T) {
	const last = 3 + maxUnwritten + 1
	for name, fill := range map[string]func(*Writer) *Writer{
		"a restart replays the changes": func(w *Writer) *Writer {
			must(t, w.History.Close())
			w = newWriter(open(t, w.History.dir, Retention{}, &clock{time.Now()}))
			apply(w, 3, last+1)
			return w
		},
		"another node supplies them": func(w *Writer) *Writer {
			other := newWriter(open(t, t.TempDir(), Retention{}, &clock{time.Now()}))
			apply(other, 1, last)
			part, err := other.History.Since(3)
			must(t, err, w.History.Ingest(part))
			return w
		},
	} {
		t.Run(name, func(t *testing.T) {
			w, repair := failingWriter(t)
			apply(w, 4, last)
			repair()
			w.Lost.Store(true)
			apply(w, last+1, last+1)
			if err := w.Flush(); !errors.Is(err, errDropped) || len(w.unwritten.entries) != 1 {
				t.Errorf("%d entries wait: %v", len(w.unwritten.entries), err)
			}
			wantIndexes(t, w.History, 1, 3)
			w = fill(w)
			must(t, w.Flush())
			wantIndexes(t, w.History, 1, last+1)
		})
	}
}

func TestUnwrittenEntriesHideNoGap(t *testing.T) {
	w, repair := failingWriter(t)
	apply(w, 4, 4)
	repair()
	apply(w, 9, 9) // after a snapshot from another node
	must(t, w.Flush())
	wantIndexes(t, w.History, 1, 3)
	w.Lost.Store(true)
	apply(w, 10, 10)
	wantIndexes(t, w.History, 10, 10)
}

func TestAFailedTruncationIsRepeatedBeforeTheReplay(t *testing.T) {
	w := newWriter(threeFiles(t, &clock{time.Now()}))
	restore := makeUnreadable(t, w.History.segmentPath(3))
	apply(w, 5, 5)
	restore()
	if w.Err() == nil {
		t.Error("the failure is not reported")
	}
	apply(w, 6, 7)
	must(t, w.Err())
	wantIndexes(t, w.History, 1, 7)
}

func TestAFileThatStaysUnreadableBlocksNoWrites(t *testing.T) {
	w := newWriter(threeFiles(t, &clock{time.Now()}))
	makeUnreadable(t, w.History.segmentPath(3))
	apply(w, 5, 5)
	must(t, w.Flush())
	if _, end := w.History.Reach(); end != 5 || len(w.History.Damage()) != 1 {
		t.Errorf("the history ends at %d, and its damage is %v", end, w.History.Damage())
	}
}

func TestAnUnreadableManifestIsNotReplaced(t *testing.T) {
	l := threeFiles(t, &clock{time.Now()})
	must(t, l.Close())
	makeUnreadable(t, l.manifestPath())
	opening := New(l.dir, Retention{}).Open()
	if _, err := os.Readlink(l.manifestPath()); opening == nil || err != nil {
		t.Errorf("Open returns %v, and the manifest: %v", opening, err)
	}
}

func TestAFailedStatIsNoDamage(t *testing.T) {
	c := &clock{time.Now()}
	l := threeFiles(t, c)
	must(t, l.Close())
	restore := makeUnreadable(t, l.segmentPath(6))
	_ = l.Checkpoint()
	restore()
	put(t, l, 10, 10, c.now)
	wantIndexes(t, l, 1, 10)
}
