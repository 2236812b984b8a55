package audit

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/subprocess"
)

// history returns records as the replicas make them, from the first on.
func history(count int) []iam.AuditRecord {
	records := make([]iam.AuditRecord, count)
	place := iam.AuditHead{}
	for i := range records {
		text := fmt.Appendf(nil, `{"sequence":%d,"time":"2026-12-20T12:00:00Z","request":"r","action":"A%d","outcome":"ok"}`, i+1, i+1)
		place = place.Next(text)
		records[i] = iam.AuditRecord{AuditHead: place, Text: text}
	}
	return records
}

func openStore(t *testing.T, dir string) *Store {
	t.Helper()
	s := NewStore(dir, Keep{})
	if err := s.Open(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func put(t *testing.T, s *Store, records []iam.AuditRecord) {
	t.Helper()
	if err := s.Put(records); err != nil {
		t.Fatal(err)
	}
}

// holds checks that the log is whole from a record on.
func holds(t *testing.T, dir string, s *Store, last iam.AuditHead, count uint64) {
	t.Helper()
	if got, err := Verify(dir, Hash(last.Hash)); err != nil || got.Records != count || s.Place() != last {
		t.Errorf("%+v at %d, %v; want %d records up to %d", got, s.Place().Sequence, err, count, last.Sequence)
	}
}

// TestRecordsThatComeAgainAreKeptOnce replays a log from each place after a crash that has
// spoilt what was not synced.
func TestRecordsThatComeAgainAreKeptOnce(t *testing.T) {
	all := history(20)
	for from := range 15 {
		dir := t.TempDir()
		s := openStore(t, dir)
		put(t, s, all[:from])
		if err := s.Sync(); err != nil {
			t.Fatal(err)
		}
		put(t, s, all[from:15])
		name := onlyFile(t, s.dir)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if from < 14 { // a page that did not get to the disk
			spoilt := bytes.Index(text, all[from].Text)
			copy(text[spoilt:], make([]byte, 150))
		}
		if err := os.WriteFile(name, append(text, "{\"hash\":\x00\n\x00\x00"...), 0o600); err != nil {
			t.Fatal(err)
		}
		s = openStore(t, dir)
		if err := s.Rewind(uint64(from)); err != nil {
			t.Fatal(err)
		}
		put(t, s, all[from:])
		holds(t, dir, s, all[19].AuditHead, 20)
	}
}

// TestAGapIsFilledInOrder has a node that came by a snapshot: what is applied goes by until
// the records before it are there.
func TestAGapIsFilledInOrder(t *testing.T) {
	all, dir := history(9), t.TempDir()
	s := openStore(t, dir)
	put(t, s, all[5:6])
	if s.Place().Sequence != 0 {
		t.Fatal("a gap was left")
	}
	put(t, s, all[:4])
	put(t, s, all[2:7])
	put(t, s, all[7:])
	holds(t, dir, s, all[8].AuditHead, 9)
}

func TestALogBeginsBehindWhatIsGone(t *testing.T) {
	all, dir := history(9), t.TempDir()
	s := openStore(t, dir)
	put(t, s, all[:2])
	put(t, s, append([]iam.AuditRecord{{AuditHead: all[4].AuditHead}}, all[5:]...))
	holds(t, dir, s, all[8].AuditHead, 4)
	put(t, s, []iam.AuditRecord{{AuditHead: all[4].AuditHead}}) // nothing is lost to one that is late
	holds(t, dir, s, all[8].AuditHead, 4)
	since, err := s.Since(1, 1<<20)
	if err != nil || len(since) != 5 || since[0].Text != nil || since[0].AuditHead != all[4].AuditHead || !bytes.Equal(since[4].Text, all[8].Text) {
		t.Errorf("%v, %v", since, err)
	}
}

// TestALogWhoseFilesAreGoneIsNotWhole, whatever another one beside it says.
func TestALogWhoseFilesAreGoneIsNotWhole(t *testing.T) {
	dir := t.TempDir()
	own, err := Open(dir, "n1", Keep{})
	if err == nil {
		err = errors.Join(own.Append(Record{Action: "A"}, true), own.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := Verify(dir); err != nil {
		t.Fatalf("before the store has a log: %v", err)
	}
	s := openStore(t, dir)
	put(t, s, history(3))
	holds(t, dir, s, history(3)[2].AuditHead, 3)
	for _, gone := range []string{onlyFile(t, s.dir), s.dir} {
		if err := os.RemoveAll(gone); err != nil {
			t.Fatal(err)
		}
		if _, err := Verify(dir); !errors.Is(err, ErrMissing) {
			t.Errorf("without %s: %v", gone, err)
		}
	}
}

func TestTheNewestRecordsSayWhereTheyBegin(t *testing.T) {
	all, dir := history(100), t.TempDir()
	s := openStore(t, dir)
	put(t, s, all)
	for _, size := range []int64{1, 200, 5000, 1 << 20} {
		newest, err := s.Newest(size)
		if err != nil {
			t.Fatal(err)
		}
		other := t.TempDir()
		copied := openStore(t, other)
		put(t, copied, newest)
		want := uint64(len(newest))
		if newest[0].Text == nil {
			want--
		}
		if size == 1<<20 && want != 100 || size == 5000 && (want < 20 || want > 50) {
			t.Errorf("%d records in %d bytes", want, size)
		}
		if want > 0 {
			holds(t, other, copied, all[99].AuditHead, want)
		}
	}
}

// TestFilesAreAlikeHoweverRecordsCome has two nodes apply the same records in other portions.
func TestFilesAreAlikeHoweverRecordsCome(t *testing.T) {
	all := history(40)
	var files [2]string
	for i, portion := range []int{1, 7} {
		dir := t.TempDir()
		s := openStore(t, dir)
		s.log.size = segmentSize - 1000 // as if it were nearly full
		for at := 0; at < len(all); at += portion {
			put(t, s, all[at:min(at+portion, len(all))])
		}
		names, err := filepath.Glob(filepath.Join(s.dir, "*.jsonl"))
		if err != nil || len(names) != 2 {
			t.Fatal(names, err)
		}
		text, err := os.ReadFile(names[1])
		if err != nil {
			t.Fatal(err)
		}
		files[i] = filepath.Base(names[1]) + string(text)
	}
	if files[0] != files[1] {
		t.Errorf("%.200s\n%.200s", files[0], files[1])
	}
}

func TestTheFilesOfAnotherStoreAreLeftAlone(t *testing.T) {
	s := openStore(t, t.TempDir())
	put(t, s, history(3))
	other := iam.AuditHead{Sequence: 3}
	text := []byte(`{"sequence":4}`)
	if err := s.Put([]iam.AuditRecord{{AuditHead: other.Next(text), Text: text}}); err == nil || !strings.Contains(err.Error(), "move that directory elsewhere") {
		t.Error(err)
	}
	if s.Place() != history(3)[2].AuditHead {
		t.Error("it was written to")
	}
}

// makeUnreadable replaces a path by a link to itself, which not even root can open.
func makeUnreadable(t *testing.T, path string) (restore func()) {
	t.Helper()
	aside := filepath.Join(t.TempDir(), "aside")
	if err := errors.Join(os.Rename(path, aside), os.Symlink(path, path)); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := errors.Join(os.Remove(path), os.Rename(aside, path)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAnUnreadableFolderIsNoEmptyLog(t *testing.T) {
	if subprocess.Delegate(t) {
		return
	}
	s := openStore(t, t.TempDir())
	put(t, s, history(3))
	subprocess.WithoutDescriptors(t, func() {
		if names, err := files(s.dir); !errors.Is(err, syscall.EMFILE) {
			t.Errorf("the files are %v: %v", names, err)
		}
	})
}

func TestAFailedRewindNamesItsCauseUntilARestart(t *testing.T) {
	dir, all := t.TempDir(), history(5)
	s := openStore(t, dir)
	put(t, s, all[:4])
	restore := makeUnreadable(t, s.log.file.Name())
	rewinding := s.Rewind(2)
	restore()
	for i, err := range []error{rewinding, s.Err(), s.Sync(), s.Put(all[2:]), s.Sync()} {
		if !errors.Is(err, syscall.ELOOP) || !strings.Contains(err.Error(), "restart this node") {
			t.Errorf("call %d returns %v", i, err)
		}
	}
	_ = s.Close()
	s = openStore(t, dir)
	if err := s.Rewind(2); err != nil {
		t.Fatal(err)
	}
	put(t, s, all[2:])
	holds(t, dir, s, all[4].AuditHead, 5)
}
