package raft

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	hraft "github.com/hashicorp/raft"
)

// opened starts a node on a copy of a directory, asks for a kind of log, and returns what
// it has then. The state is that of the original.
func opened(t *testing.T, dir, kind string, want uint64) string {
	t.Helper()
	cfg := fast(dir)
	cfg.LogStore = kind
	s := open(t, cfg, newLedger()).lead(t)
	defer s.stop(t)
	if s.ledger.hash() != want {
		t.Errorf("asked for %q, the node has another state", kind)
	}
	s.propose(t, "more")
	return s.files.kind
}

func copied(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return to
}

func TestALogStaysAsItIsUnlessAnotherKindIsAskedFor(t *testing.T) {
	t.Parallel()
	eachLog(t, func(t *testing.T, has string) {
		dir := filled(t, has)
		want := replay(t, dir).hash()
		for _, asked := range []string{"", LogWAL, LogBolt} {
			d := copied(t, dir)
			expected := asked
			if asked == "" {
				expected = has
			}
			if got := opened(t, d, asked, want); got != expected {
				t.Errorf("asked for %q, a log in %s is kept in %s", asked, has, got)
			}
			if hasSegments := !isMissing(filepath.Join(d, walDir)); hasSegments != (expected == LogWAL) {
				t.Errorf("a log in %s: there are segment files: %t", expected, hasSegments)
			}
		}
	})
}

// TestAConversionThatIsCutShortHasNotHappened puts together what the steps of a conversion
// leave.
func TestAConversionThatIsCutShortHasNotHappened(t *testing.T) {
	t.Parallel()
	eachLog(t, func(t *testing.T, has string) {
		other := map[string]string{LogWAL: LogBolt, LogBolt: LogWAL}[has]
		dir := filled(t, has)
		want := replay(t, dir).hash()
		after := copied(t, dir)
		cfg := fast(after)
		cfg.LogStore = other
		n, err := Open(cfg, newLedger())
		if err != nil {
			t.Fatal(err)
		}
		n.Close()

		// The new files are there, and the new bolt file has not got its name.
		cut := copied(t, dir)
		text, err := os.ReadFile(filepath.Join(after, logFile))
		err = errors.Join(err, os.WriteFile(filepath.Join(cut, logFile+".new"), text, 0o600))
		if other == LogWAL {
			err = errors.Join(err, os.CopyFS(filepath.Join(cut, walDir), os.DirFS(filepath.Join(after, walDir))))
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := opened(t, copied(t, cut), "", want); got != has {
			t.Errorf("a log in %s is in %s after a conversion that was cut short", has, got)
		}
		if got := opened(t, cut, other, want); got != other {
			t.Errorf("a conversion to %s that was cut short is not made up for: %s", other, got)
		}

		// It has, and the old segments are still there.
		if other == LogBolt {
			if err := os.CopyFS(filepath.Join(after, walDir), os.DirFS(filepath.Join(dir, walDir))); err != nil {
				t.Fatal(err)
			}
		}
		if got := opened(t, after, "", want); got != other {
			t.Errorf("a log that was converted to %s is in %s", other, got)
		}
	})
}

// TestSegmentsThatWereBegunAreGoneOnWith ends a process between the first segment and the
// note of it in the bolt file.
func TestSegmentsThatWereBegunAreGoneOnWith(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n, err := Open(fast(dir), newLedger())
	if err != nil {
		t.Fatal(err)
	}
	n.Close()
	if err := os.Remove(filepath.Join(dir, logFile)); err != nil {
		t.Fatal(err)
	}
	alone(t, dir, newLedger()).propose(t, "works")
}

// BenchmarkAppend appends to both kinds of log in turns, on the disk that has the temporary
// directory.
func BenchmarkAppend(b *testing.B) {
	for _, n := range []int{1, 128} {
		b.Run(fmt.Sprint("entries=", n), func(b *testing.B) {
			took := make(map[string]time.Duration)
			logs := make(map[string]hraft.LogStore)
			for _, kind := range []string{LogWAL, LogBolt} {
				f, err := openLogFiles(b.TempDir(), kind, DefaultConfig().LogSegment)
				if err != nil {
					b.Fatal(err)
				}
				defer f.Close()
				logs[kind] = f.entries
			}
			entries := make([]*hraft.Log, n)
			index := uint64(0)
			for b.Loop() {
				for i := range entries {
					index++
					entries[i] = &hraft.Log{Index: index, Term: 1, Data: make([]byte, 512)}
				}
				for kind, log := range logs {
					began := time.Now()
					if err := log.StoreLogs(entries); err != nil {
						b.Fatal(err)
					}
					took[kind] += time.Since(began)
				}
			}
			b.ReportMetric(float64(took[LogWAL].Microseconds())/float64(b.N), "wal-µs")
			b.ReportMetric(float64(took[LogBolt].Microseconds())/float64(b.N), "bolt-µs")
			b.ReportMetric(float64(took[LogBolt])/float64(took[LogWAL]), "bolt/wal")
		})
	}
}
