package accesslog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	v1 "github.com/doorward/doorward/api/v1"
)

func openJournal(t *testing.T, l *Log, dir string) *journal {
	t.Helper()
	j := &journal{dir: dir, buffer: l.buffer, written: map[string]int{}}
	if err := j.restore(); err != nil {
		t.Fatal(err)
	}
	return j
}

func mustSave(t *testing.T, j *journal) {
	t.Helper()
	if err := j.save(); err != nil {
		t.Fatal(err)
	}
}

// Processes crash at random moments, also while they restore. Each saved event is stored exactly once.
func TestSavedEventsOutlastCrashes(t *testing.T) {
	for seed := range uint64(40) {
		random, w, dir := rand.New(rand.NewPCG(seed, 1)), newWorld(), t.TempDir()
		small := limits{total: defaultLimits.total, batch: 2000, denials: 100}
		l := w.start("a", small)
		j := openJournal(t, l, dir)
		saved, unsaved := map[string]bool{}, map[string]bool{}
		for n := range 120 {
			switch w.fault = putFault(random.IntN(3)); random.IntN(8) {
			case 0:
				_ = l.Flush(t.Context()) // a fault fails it
			case 1, 2:
				mustSave(t, j)
				maps.Copy(saved, unsaved)
			case 3:
				w.fault = noFault
				l = w.start("a", small)
				j = openJournal(t, l, dir)
				clear(unsaved)
			default:
				unsaved[fmt.Sprint(n)] = true
				l.Record(requestOf(physics, v1.EventWrite, fmt.Sprint(n), w.pass(7*time.Minute)))
			}
		}
		w.fault = noFault
		mustFlush(t, l)
		mustSave(t, j)
		events, _ := searchAll(t, w.start("b", small), everything(physics, 1000))
		keys := keysOf(events)
		for key := range saved {
			if !slices.Contains(keys, key) {
				t.Errorf("seed %d: the event %s is lost", seed, key)
			}
		}
		ids := map[string]bool{}
		for key := range w.objects {
			if s, isBatch := parseObjectKey(key); isBatch && ids[s.id] {
				t.Errorf("seed %d: the batch %s is stored twice", seed, s.id)
			} else {
				ids[s.id] = true
			}
		}
		if left, _ := os.ReadDir(dir); len(left) > 0 || j.total != 0 {
			t.Errorf("seed %d: %v and %d bytes are left", seed, left, j.total)
		}
	}
}

func TestTheJournalHasALimit(t *testing.T) {
	w, dir := newWorld(), t.TempDir()
	l := w.start("a", defaultLimits)
	j := openJournal(t, l, dir)
	j.total = maxJournal - 10
	l.Record(requestOf(physics, v1.EventWrite, "a", w.now))
	mustSave(t, j)
	if files, _ := os.ReadDir(dir); len(files) > 0 {
		t.Errorf("%v exceed the limit", files)
	}
}

func TestAStopSavesWhatTheBucketRejects(t *testing.T) {
	w, config := newWorld(), Config{Gateway: "a", State: t.TempDir()}
	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	l := w.startWith(config, defaultLimits)
	l.Record(requestOf(physics, v1.EventWrite, "a", w.now))
	w.fault = rejectPuts
	l.Run(stopped)
	w.fault = noFault
	l = w.startWith(config, defaultLimits)
	l.startJournal()()
	mustFlush(t, l)
	if events, _ := searchAll(t, w.start("b", defaultLimits), everything(physics, 10)); !slices.Equal(keysOf(events), []string{"a"}) {
		t.Errorf("the bucket has %v", events)
	}
}

func TestAFailedDiskDelaysNoEvent(t *testing.T) {
	hung := t.TempDir()
	pipe := filepath.Join(hung, journalFolder, "a.b.c")
	if err := errors.Join(os.Mkdir(filepath.Dir(pipe), 0o700), syscall.Mkfifo(pipe, 0o600)); err != nil {
		t.Fatal(err)
	}
	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	for _, state := range []string{hung, "/dev/null"} {
		w := newWorld()
		l := w.startWith(Config{Gateway: "a", State: state}, defaultLimits)
		l.Record(requestOf(physics, v1.EventWrite, "a", w.now))
		l.Run(stopped)
		if events, _ := searchAll(t, w.start("b", defaultLimits), everything(physics, 10)); len(events) != 1 {
			t.Errorf("%s: the bucket has %v", state, events)
		}
	}
}

func FuzzParseJournal(f *testing.F) {
	const line = `{"time":"2026-12-01T22:00:00.000000000Z"}` + "\n"
	for _, tail := range []string{"", line[:20], line[:len(line)-1], "\x00\x00\n" + line} {
		f.Add([]byte(tail))
		if b := parseJournal([]byte(line + tail)); b.length != len(line) {
			f.Errorf("%q: %d bytes are whole", tail, b.length)
		}
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		b := parseJournal(text)
		if !bytes.HasPrefix(text, b.chunks[0]) || b.length > 0 && text[b.length-1] != '\n' || b.newest.Before(b.oldest) {
			t.Errorf("%q: %+v", text, b)
		}
	})
}
