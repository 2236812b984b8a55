package wal

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	hraft "github.com/hashicorp/raft"

	"github.com/doorward/doorward/internal/tier"
)

// small is the size of segments that a few appends fill.
const small = 8 * sectorSize

func open(t testing.TB, dir string) *Log {
	t.Helper()
	if err := Create(dir, small); err != nil {
		t.Fatal(err)
	}
	l, err := Open(dir, small)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// entries makes n entries from index on. The data is of many lengths, with long runs of
// zeros in it.
func entries(index uint64, n int, term uint64) (logs []*hraft.Log) {
	for i := range uint64(n) {
		data := make([]byte, (index+i)*397%1500)
		copy(data, fmt.Sprint("entry ", index+i, " of term ", term))
		logs = append(logs, &hraft.Log{Index: index + i, Term: term, Type: hraft.LogType(i % 6), Data: data, Extensions: []byte{byte(term)}})
	}
	return logs
}

// model is what a log is to hold.
type model []*hraft.Log

func (m *model) store(logs []*hraft.Log) {
	if len(*m) > 0 {
		first := (*m)[0].Index
		keep := logs[0].Index - first
		if logs[0].Index < first || keep > uint64(len(*m)) {
			keep = 0
		}
		*m = (*m)[:keep]
	}
	*m = append(slices.Clip(*m), logs...)
}

// verify compares all that a log holds. The log may hold older entries too, which had
// been compacted.
func (m model) verify(t testing.TB, l *Log) {
	t.Helper()
	first, _ := l.FirstIndex()
	last, _ := l.LastIndex()
	if len(m) == 0 {
		if first != 0 || last != 0 {
			t.Fatalf("an empty log is from %d to %d", first, last)
		}
		return
	}
	if want := m[len(m)-1].Index; first == 0 || first > m[0].Index || last != want {
		t.Fatalf("the log is from %d to %d, want %d to %d", first, last, m[0].Index, want)
	}
	for _, want := range m {
		var got hraft.Log
		if err := l.GetLog(want.Index, &got); err != nil {
			t.Fatalf("entry %d: %v", want.Index, err)
		}
		if got.Index != want.Index || got.Term != want.Term || got.Type != want.Type || !bytes.Equal(got.Data, want.Data) || !bytes.Equal(got.Extensions, want.Extensions) {
			t.Fatalf("entry %d is %v, want %v", want.Index, got, want)
		}
	}
	for _, index := range []uint64{0, first - 1, last + 1} {
		if err := l.GetLog(index, new(hraft.Log)); err != hraft.ErrLogNotFound {
			t.Fatalf("entry %d of %d to %d: %v, want ErrLogNotFound", index, first, last, err)
		}
	}
}

// TestLogIsWhatWasDoneToIt does at random what the library does, and compares.
func TestLogIsWhatWasDoneToIt(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for seed := range uint64(40) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 1))
			dir := t.TempDir()
			l := open(t, dir)
			var m model
			term, next := uint64(1), uint64(1)
			for range 150 {
				switch what := random.IntN(20); {
				case what < 12:
					logs := entries(next, 1+random.IntN(6), term)
					if err := l.StoreLogs(logs); err != nil {
						t.Fatal(err)
					}
					m.store(logs)
				case what < 14 && len(m) > 0: // a conflict
					term++
					from := m[random.IntN(len(m))].Index
					if err := l.DeleteRange(from, next-1); err != nil {
						t.Fatal(err)
					}
					m = m[:from-m[0].Index]
					next = from
				case what < 16 && len(m) > 1: // behind a snapshot
					high := m[random.IntN(len(m)-1)].Index
					if err := l.DeleteRange(m[0].Index, high); err != nil {
						t.Fatal(err)
					}
					m = m[high+1-m[0].Index:]
					if first, _ := l.FirstIndex(); first != high+1 {
						t.Fatalf("compacted up to %d, the log begins at %d", high, first)
					}
				case what == 16: // a snapshot from elsewhere
					next += uint64(random.IntN(50))
					continue
				case what < 19:
					if err := l.Close(); err != nil {
						t.Fatal(err)
					}
					l = open(t, dir)
					if first, _ := l.FirstIndex(); len(m) > 0 && first < m[0].Index {
						if err := l.DeleteRange(first, m[0].Index-1); err != nil {
							t.Fatal(err)
						}
					}
				}
				if len(m) > 0 {
					next = max(next, m[len(m)-1].Index+1)
				}
				m.verify(t, l)
			}
			l.Close()
		})
	}
}

// written is a closed log over several segments, and what it holds. The last append has
// as many sectors as asked for.
func written(t testing.TB, last int) (dir string, all model) {
	t.Helper()
	dir = t.TempDir()
	l := open(t, dir)
	next := uint64(1)
	store := func(logs []*hraft.Log) {
		if err := l.StoreLogs(logs); err != nil {
			t.Fatal(err)
		}
		all.store(logs)
		next = logs[len(logs)-1].Index + 1
	}
	for i := range 8 {
		store(entries(next, 1+i%3, 1))
	}
	if err := l.DeleteRange(next-2, next-1); err != nil {
		t.Fatal(err)
	}
	all, next = all[:len(all)-2], next-2
	store([]*hraft.Log{{Index: next, Term: 2, Data: make([]byte, last*payloadSize-appendHead-entryHead)}})
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	return dir, all
}

func files(t testing.TB, dir string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(paths) < 3 {
		t.Fatal(paths, err)
	}
	return paths
}

func write(t testing.TB, path string, text []byte) {
	t.Helper()
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// refused expects that a damaged log is not opened, and that the file is named.
func refused(t testing.TB, dir, path, what string) {
	t.Helper()
	l, err := Open(dir, small)
	if err == nil {
		l.Close()
		t.Fatalf("%s: the log is opened", what)
	}
	var damage *DamageError
	if !errors.As(err, &damage) || damage.Path != path {
		t.Fatalf("%s: %v, want a DamageError that names %s", what, err, path)
	}
}

// damaged changes each file of a log in all the ways that damage yields, and expects that
// none is read. Of every hundredth it makes sure that the log is not opened.
func damaged(t *testing.T, damage func(text []byte, try func(changed []byte, what string))) {
	dir, all := written(t, 2)
	tried := 0
	for number, path := range files(t, dir) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		damage(bytes.Clone(text), func(changed []byte, what string) {
			_, _, err := scan(changed, uint64(number+1), max(firstAppend(text), 1), func(uint64, []place) {})
			if err == nil {
				t.Fatalf("%s, %s: it is read", path, what)
			}
			if tried++; tried%100 == 0 {
				write(t, path, changed)
				refused(t, dir, path, what)
			}
		})
		write(t, path, text)
	}
	if tried < 1000 {
		t.Errorf("only %d changes were tried", tried)
	}
	l := open(t, dir)
	defer l.Close()
	all.verify(t, l)
}

func TestEveryBitThatFlipsIsNoticed(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	damaged(t, func(text []byte, try func([]byte, string)) {
		for bit := range 8 * len(text) {
			text[bit/8] ^= 1 << (bit % 8)
			try(text, fmt.Sprint("bit ", bit))
			text[bit/8] ^= 1 << (bit % 8)
		}
	})
}

func TestEveryFileThatIsCutShortIsNoticed(t *testing.T) {
	t.Parallel()
	damaged(t, func(text []byte, try func([]byte, string)) {
		for n := range text {
			try(text[:n], fmt.Sprint("cut to ", n))
		}
	})
}

func TestSectorsThatWereLostOrMisplacedAreNoticed(t *testing.T) {
	t.Parallel()
	dir, _ := written(t, 2)
	paths := files(t, dir)
	for i, path := range paths[:len(paths)-1] {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for at := 0; at < len(text); at += sectorSize {
			if [sectorSize]byte(text[at:]) == ([sectorSize]byte{}) {
				continue
			}
			lost := bytes.Clone(text)
			clear(lost[at:][:sectorSize])
			write(t, path, lost)
			if l, err := Open(dir, small); err == nil {
				l.Close()
				t.Errorf("segment %d: sector %d is lost, and the log is opened", i, at/sectorSize)
			}
			misplaced := bytes.Clone(text)
			copy(misplaced[(at+sectorSize)%len(text):], text[at:][:sectorSize])
			write(t, path, misplaced)
			refused(t, dir, path, fmt.Sprint("a copy of sector ", at/sectorSize, " behind it"))
		}
		write(t, path, text)
	}
	for _, path := range paths[1 : len(paths)-1] {
		if err := os.Rename(path, path+".away"); err != nil {
			t.Fatal(err)
		}
		refused(t, dir, path, "the file is gone")
		if err := os.Rename(path+".away", path); err != nil {
			t.Fatal(err)
		}
	}
	open(t, dir).Close()
}

// TestACrashLosesTheLastAppendAtMost leaves any of the sectors of the last append
// unwritten. The log goes on from there, and bears another crash.
func TestACrashLosesTheLastAppendAtMost(t *testing.T) {
	t.Parallel()
	const sectors = 5
	for name, before := range map[string][]int{
		"first in its segment": {7}, // which fills the first one
		"behind another":       {7, 1},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			l := open(t, dir)
			var all model
			for _, n := range append(before, sectors) {
				all.store([]*hraft.Log{{Index: uint64(len(all) + 1), Term: 1, Data: make([]byte, n*payloadSize-appendHead-entryHead)}})
				if err := l.StoreLogs(all[len(all)-1:]); err != nil {
					t.Fatal(err)
				}
			}
			l.Close()
			path, begin := l.path(2), len(before)*sectorSize
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for reached := range 1 << sectors {
				torn := bytes.Clone(text)
				for i := range sectors {
					sector := torn[begin+i*sectorSize:][:sectorSize]
					if [sectorSize]byte(sector) == ([sectorSize]byte{}) {
						t.Fatalf("sector %d of the last append is not where this test looks for it", i)
					}
					if reached&(1<<i) == 0 {
						clear(sector)
					}
				}
				crashed := t.TempDir()
				if err := os.CopyFS(crashed, os.DirFS(dir)); err != nil {
					t.Fatal(err)
				}
				write(t, filepath.Join(crashed, filepath.Base(path)), torn)
				left := all[:len(all)-1]
				if reached == 1<<sectors-1 {
					left = all
				}
				for range 3 {
					l := open(t, crashed)
					left.verify(t, l)
					more := entries(left[len(left)-1].Index+1, 1, 3)
					if err := l.StoreLogs(more); err != nil {
						t.Fatal(err)
					}
					left.store(more)
					l.Close()
				}
			}
		})
	}
}

// TestCompactionThatIsCutShortLosesNothingElse ends a compaction behind each file.
func TestCompactionThatIsCutShortLosesNothingElse(t *testing.T) {
	t.Parallel()
	dir, all := written(t, 2)
	paths := files(t, dir)
	compacted := t.TempDir()
	if err := os.CopyFS(compacted, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	l := open(t, compacted)
	high := all[len(all)-2].Index
	if err := l.DeleteRange(1, high); err != nil {
		t.Fatal(err)
	}
	l.Close()
	left, err := os.ReadDir(compacted)
	gone := len(paths) - len(left)
	if err != nil || gone < 2 {
		t.Fatalf("compaction removed %d files, %v", gone, err)
	}
	for _, path := range paths[:gone] {
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
		l := open(t, dir)
		all[len(all)-1:].verify(t, l)
		l.Close()
	}
}

// TestASegmentThatCouldNotBeMadeAheadIsMadeWhenItIsNeeded has no room for it at first.
func TestASegmentThatCouldNotBeMadeAheadIsMadeWhenItIsNeeded(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	l := open(t, dir)
	inTheWay := l.path(2) + unfinished
	if err := os.Mkdir(inTheWay, 0o700); err != nil {
		t.Fatal(err)
	}
	var all model
	store := func(sectors int) {
		t.Helper()
		logs := []*hraft.Log{{Index: uint64(len(all) + 1), Term: 1, Data: make([]byte, (sectors-1)*payloadSize)}}
		if err := l.StoreLogs(logs); err != nil {
			t.Fatal(err)
		}
		all.store(logs)
	}
	store(5) // more than half, so another is begun
	if err := <-l.ahead; err == nil {
		t.Fatal("it was made")
	} else {
		l.ahead <- err
	}
	if err := os.Remove(inTheWay); err != nil {
		t.Fatal(err)
	}
	store(5)
	all.verify(t, l)
	l.Close()

	// Beside the log there are a segment that was made ahead and one that is half made.
	write(t, l.path(4)+unfinished, []byte("half"))
	if _, err := os.Stat(l.path(3)); err != nil {
		t.Fatal(err)
	}
	l = open(t, dir)
	defer l.Close()
	all.verify(t, l)
	if left, err := os.ReadDir(dir); err != nil || len(left) != 2 {
		t.Errorf("%v, %v, want two segments", left, err)
	}
}

// FuzzScan reads texts as a segment, and as an append that has its checksums.
func FuzzScan(f *testing.F) {
	dir, _ := written(f, 2)
	for _, path := range files(f, dir) {
		text, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(text)
	}
	f.Add(encode(nil, 7, entries(7, 3, 1)))
	f.Fuzz(func(t *testing.T, text []byte) {
		nothing := func(uint64, []place) {}
		if end, torn, err := scan(text, 1, max(firstAppend(text), 1), nothing); err == nil && (end+torn)*sectorSize > len(text) {
			t.Errorf("%d sectors and %d torn ones in %d bytes", end, torn, len(text))
		}
		sectors := sectorsFor(len(text))
		segment := seal(header(1, 1+sectors), text, 1, 1, 1)
		payload := append(make([]byte, payloadSize), text...)
		payload = append(payload, make([]byte, payloadSize)...)
		scan(segment, 1, 1, func(first uint64, places []place) {
			for i, at := range places {
				decodeEntry(payload[at.at:][:at.size], first+uint64(i), new(hraft.Log))
			}
		})
	})
}
