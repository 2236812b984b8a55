package changes

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

const sharedSize = 3 << 20

// putFor appends an entry of an account, and returns its index.
func putFor(t *testing.T, l *Log, account iam.AccountID, size int) iam.Index {
	t.Helper()
	_, to := l.Reach()
	e := entry(to+1, l.now(), size)
	e.Changed[0].Is.Bucket.Account = account
	if err := l.Append(to, to+1, []iam.HistoryEntry{e}); err != nil {
		t.Fatal(err)
	}
	return to + 1
}

func syncLog(t *testing.T, l *Log) {
	t.Helper()
	if err := l.Sync(); err != nil {
		t.Fatal(err)
	}
}

func indexesByAccount(t *testing.T, l *Log) map[iam.AccountID][]iam.Index {
	t.Helper()
	all := map[iam.AccountID][]iam.Index{}
	for e, err := range l.Backward(^iam.Index(0)) {
		if err != nil {
			t.Fatal(err)
		}
		all[accountOf(&e)] = slices.Insert(all[accountOf(&e)], 0, e.Index)
	}
	return all
}

func sizeOnDisk(t *testing.T, l *Log) (size int64) {
	t.Helper()
	names, _ := filepath.Glob(filepath.Join(l.dir, "changes-*"))
	for _, name := range names {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		size += info.Size()
	}
	return size
}

// TestAnAccountDisplacesOnlyItsOwnEntries has one account write several times the size of the log, with a restart in between.
func TestAnAccountDisplacesOnlyItsOwnEntries(t *testing.T) {
	dir, c, random := t.TempDir(), &clock{time.Now()}, rand.New(rand.NewPCG(1, 2))
	l := open(t, dir, Retention{Size: sharedSize}, c)
	written := map[iam.AccountID][]iam.Index{}
	for i := range 200 {
		account, size := acme, 100<<10
		if i == 0 || random.IntN(5) == 0 {
			account, size = beta, 10<<10
		}
		written[account] = append(written[account], putFor(t, l, account, size))
		if i == 100 {
			if err := l.Close(); err != nil {
				t.Fatal(err)
			}
			l = open(t, dir, Retention{Size: sharedSize}, c)
		}
		if i%25 == 24 {
			syncLog(t, l)
			if sizeOnDisk(t, l) > sharedSize {
				t.Fatalf("after %d entries, the files have %d bytes", i, sizeOnDisk(t, l))
			}
		}
	}
	for _, l := range []*Log{l, open(t, dir, Retention{Size: sharedSize}, c)} {
		left := indexesByAccount(t, l)
		if trimmed, _ := l.Trimmed(beta); !slices.Equal(left[beta], written[beta]) || trimmed != 0 {
			t.Errorf("the quiet account wrote %v and has %v, trimmed up to %d", written[beta], left[beta], trimmed)
		}
		gone := len(written[acme]) - len(left[acme])
		if trimmed, _ := l.Trimmed(acme); len(left[acme]) < 20 || !slices.Equal(left[acme], written[acme][gone:]) || trimmed != written[acme][gone-1] {
			t.Errorf("the busy account has %v, trimmed up to %d; want its newest entries, in the space that the other does not use", left[acme], trimmed)
		}
	}
}

func TestBusyAccountsGetEqualShares(t *testing.T) {
	l := open(t, t.TempDir(), Retention{Size: sharedSize}, &clock{time.Now()})
	for _, account := range []iam.AccountID{beta, acme, acme} {
		for range 70 {
			putFor(t, l, account, 50<<10)
		}
		syncLog(t, l)
	}
	if left := indexesByAccount(t, l); min(len(left[acme]), len(left[beta])) < 28 || sizeOnDisk(t, l) > sharedSize {
		t.Errorf("the accounts have %d and %d of the 61 entries that fit", len(left[acme]), len(left[beta]))
	}
}

// TestANodeThatCatchesUpHasNoGap has a node with old entries of an account copy a log that has lost the entries after them.
func TestANodeThatCatchesUpHasNoGap(t *testing.T) {
	c := &clock{time.Now()}
	whole, late := open(t, t.TempDir(), Retention{Size: sharedSize}, c), open(t, t.TempDir(), Retention{}, c)
	for _, l := range []*Log{whole, late} {
		putFor(t, l, beta, 10)
		putFor(t, l, acme, 10)
	}
	for range 50 {
		putFor(t, whole, acme, 100<<10)
	}
	syncLog(t, whole)
	for _, has := late.Reach(); has < 52; _, has = late.Reach() {
		part, err := whole.Since(has)
		if err == nil {
			err = late.Ingest(part)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if got, want := indexes(t, late), indexes(t, whole); !slices.Equal(got, want) || got[0] != 1 || got[1] == 2 {
		t.Errorf("the node has %v, the other node %v", got, want)
	}
}

func TestTrimsDoNotHideEntriesOfANewLog(t *testing.T) {
	for name, restart := range map[string]func(*Log) error{
		"rewound":    func(l *Log) error { return l.TruncateAfter(1) },
		"begun anew": func(l *Log) error { return l.Reset(1) },
	} {
		l := open(t, t.TempDir(), Retention{Size: sharedSize}, &clock{time.Now()})
		putFor(t, l, beta, 10)
		for range 40 {
			putFor(t, l, acme, 100<<10)
		}
		syncLog(t, l)
		if err := restart(l); err != nil {
			t.Fatal(err)
		}
		if index := putFor(t, l, acme, 10); !slices.Equal(indexesByAccount(t, l)[acme], []iam.Index{index}) {
			t.Errorf("%s: the log has %v", name, indexes(t, l))
		}
	}
}
