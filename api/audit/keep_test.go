package audit

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/wait"
)

func TestOnlyExpireDeletesByAge(t *testing.T) {
	for name, row := range map[string]struct {
		keep          Keep
		before, after uint64 // the number of records
	}{
		"an age limit": {Keep{Age: time.Nanosecond}, 3, 1},
		"a size limit": {Keep{Size: 1}, 1, 1},
		"recent files": {Keep{Age: 48 * time.Hour}, 3, 3},
		"no limit":     {Keep{}, 3, 3},
	} {
		t.Run(name, func(t *testing.T) {
			dir, all := t.TempDir(), history(3)
			s := NewStore(dir, row.keep)
			defer s.Close()
			for i := range all {
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				if err := s.Open(); err != nil {
					t.Fatal(err)
				}
				if i > 0 {
					s.log.size = segmentSize // starts a new file
				}
				put(t, s, all[i:i+1])
			}
			holds(t, dir, s, all[2].AuditHead, row.before)
			if err := s.Expire(time.Now().Add(time.Hour)); err != nil {
				t.Fatal(err)
			}
			holds(t, dir, s, all[2].AuditHead, row.after)
		})
	}
}

// openWithFiles returns a store that has one record in each of its files.
func openWithFiles(t *testing.T, keep Keep, all []iam.AuditRecord) *Store {
	s := NewStore(t.TempDir(), keep)
	if err := s.Open(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	for i := range all {
		put(t, s, all[i:i+1])
		s.log.size = segmentSize // starts a new file
	}
	return s
}

func TestAWriterGetsTheLockBetweenTwoExpiredFiles(t *testing.T) {
	const count = 20
	wait.Until(t, "a writer has found only some files deleted", func() bool {
		s := openWithFiles(t, Keep{Age: time.Hour}, history(count))
		done := make(chan error)
		go func() { done <- s.Expire(time.Now().Add(2 * time.Hour)) }()
		left := count
		wait.Until(t, "the deletion has begun", func() bool {
			s.log.disk.Lock()
			defer s.log.disk.Unlock()
			names, _ := segments(s.dir)
			left = len(names)
			return left < count
		})
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		return left > 1
	})
}

func TestOnlyACompletedSyncIsProgress(t *testing.T) {
	all := history(4)
	s := openWithFiles(t, Keep{Age: time.Hour}, all[:2])
	put(t, s, all[2:3])
	if !s.IsProgressing() {
		t.Error("the sync of a new file is no progress")
	}
	put(t, s, all[3:])
	if s.IsProgressing() {
		t.Error("a write without a sync is progress, so a hang would not be a stall")
	}
	if err := s.Expire(time.Now().Add(2 * time.Hour)); err != nil || !s.IsProgressing() {
		t.Errorf("the syncs of a deletion are no progress: %v", err)
	}
}

func TestOnlyTheEndOfAFileIsRead(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	check := func(lines []string, torn string) {
		t.Helper()
		complete, want := "", ""
		for _, want = range lines {
			complete += want + "\n"
		}
		if err := os.WriteFile(name, []byte(complete+torn), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, size, err := readLastLine(name); err != nil || string(got) != want || size != int64(len(complete)) {
			t.Errorf("got %d bytes that end at %d, %v; want %d that end at %d", len(got), size, err, len(want), len(complete))
		}
	}
	for _, size := range []int{0, 1, 64<<10 - 2, 64<<10 - 1, 64 << 10, maxLine} {
		long := strings.Repeat("x", size)
		check(nil, long)
		check([]string{long}, "")
		check([]string{"a", long}, "")
		check([]string{long, "a"}, "b")
		check([]string{"a", long}, long)
	}
	tooLong := strings.Repeat("x", 5*maxLine)
	check([]string{tooLong, "a"}, "")
	if err := os.WriteFile(name, []byte("a\n"+tooLong+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := readLastLine(name); err == nil {
		t.Error("a last line of any length is read")
	}
}
