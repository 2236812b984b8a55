package changes

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

func coverageOf(t *testing.T, l *Log, account iam.AccountID) iam.HistoryCoverage {
	t.Helper()
	c, err := l.Coverage(account)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func appendOne(t *testing.T, l *Log, e iam.HistoryEntry) {
	t.Helper()
	_, to := l.Reach()
	e.Index, e.Time = to+1, iam.At(l.now())
	if err := l.Append(to, to+1, []iam.HistoryEntry{e}); err != nil {
		t.Fatal(err)
	}
}

func copyLog(t *testing.T, from *Log, c *clock) *Log {
	t.Helper()
	l := open(t, t.TempDir(), from.retention, c)
	for _, end := from.Reach(); l.lastIndex < end; {
		p, err := from.Since(l.lastIndex)
		if err == nil {
			err = l.Ingest(p)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return l
}

func TestATrimCountsForEachAccountWhoseRecordsItHas(t *testing.T) {
	const third iam.AccountID = "333333333333"
	own := iam.Changed{Was: iam.Change{Bucket: &iam.Bucket{Name: "b", Account: acme}}, Is: iam.Change{Bucket: &iam.Bucket{Name: "b", Account: acme}}}
	for name, row := range map[string]struct {
		record   iam.Change
		affected []iam.AccountID
	}{
		"its own user":      {iam.Change{User: &iam.User{Account: acme, Name: "u"}}, nil},
		"another's bucket":  {iam.Change{Bucket: &iam.Bucket{Name: "moved", Account: beta}}, []iam.AccountID{beta}},
		"another's limits":  {iam.Change{Controls: &iam.Controls{Account: beta, Disabled: true}}, []iam.AccountID{beta}},
		"the settings":      {iam.Change{Settings: &iam.Settings{}}, []iam.AccountID{beta, third}},
		"a built-in policy": {iam.Change{Policy: &iam.Policy{Account: iam.FirstAccount, Name: "p", Builtin: true}}, []iam.AccountID{beta, third}},
	} {
		for _, sharesFile := range []bool{false, true} { // a file with entries of other accounts is rewritten, and others are removed
			dir, c := t.TempDir(), &clock{time.Now()}
			l := New(dir, Retention{Size: 64 << 10})
			l.now, l.fileSize = func() time.Time { return c.now }, 8<<10
			if err := l.Open(); err != nil {
				t.Fatal(err)
			}
			if sharesFile {
				putFor(t, l, beta, 10)
			}
			appendOne(t, l, iam.HistoryEntry{Changed: []iam.Changed{own}, Silent: []iam.Restored{{Change: row.record}}})
			written := iam.At(c.now)
			for range 20 {
				c.now = c.now.Add(time.Minute)
				putFor(t, l, acme, 5<<10)
			}
			syncLog(t, l)
			l.Close()
			l = open(t, dir, l.retention, c)
			if kept := indexesByAccount(t, l)[beta]; sharesFile != (len(kept) == 1) || l.NewestTrim() <= written {
				t.Errorf("%s: the other account has the entries %v, and the newest trim is from %d", name, kept, l.NewestTrim())
			}
			for _, l := range []*Log{l, copyLog(t, l, c)} {
				for _, account := range []iam.AccountID{acme, beta, third} {
					got, isAffected := coverageOf(t, l, account), account == acme || slices.Contains(row.affected, account)
					if isAffected && (got.Since < written || got.Trimmed != got.Since) || !isAffected && got.Since != 0 {
						t.Errorf("%s, in a shared file: %v: account %s has %+v", name, sharesFile, account, got)
					}
				}
			}
		}
	}
}

func TestAQuietLogKnowsWhenItBegins(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	l := open(t, dir, Retention{Age: 30 * day}, c)
	put(t, l, 1, 3, c.now)
	want := iam.HistoryCoverage{Since: iam.At(c.now)}
	c.now = c.now.Add(40 * day)
	syncLog(t, l)
	for _, l := range []*Log{l, copyLog(t, l, c)} {
		if got := coverageOf(t, l, acme); len(indexes(t, l)) > 0 || !reflect.DeepEqual(got, want) || l.NewestTrim() != 0 {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	put(t, l, 4, 4, c.now)
	l.Close()
	if err := os.Remove(l.lossesPath()); err != nil {
		t.Fatal(err)
	}
	if got := coverageOf(t, open(t, dir, Retention{}, c), acme); got.Since != iam.At(c.now) {
		t.Errorf("without its record, the log must begin with its oldest entry: %+v", got)
	}
}

// The previous release reads and writes only trimmed.json, whose keys are accounts.
func TestTrimsWithoutTheirLossesStillCutTheHistoryShort(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	l := New(dir, Retention{Size: 64 << 10})
	l.now, l.fileSize = func() time.Time { return c.now }, 8<<10
	if err := l.Open(); err != nil {
		t.Fatal(err)
	}
	putFor(t, l, beta, 10)
	for range 20 {
		c.now = c.now.Add(time.Minute)
		putFor(t, l, acme, 5<<10)
	}
	syncLog(t, l)
	l.Close()
	var stored map[iam.AccountID]Trim
	if err := l.loadJSON(l.trimmedPath(), &stored); err != nil || len(stored) != 1 || stored[acme].Time == 0 {
		t.Fatalf("the stored trims are %v: %v", stored, err)
	}
	if err := os.Remove(l.lossesPath()); err != nil {
		t.Fatal(err)
	}
	if got := coverageOf(t, open(t, dir, l.retention, c), acme); got.Since != stored[acme].Time || got.Trimmed != got.Since {
		t.Errorf("got %+v after the trim %v", got, stored[acme])
	}
}

func TestSilentRecordsAreStoredButNotListed(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	l := open(t, dir, Retention{}, c)
	large := iam.Restored{Change: iam.Change{User: &iam.User{Account: acme, Name: strings.Repeat("x", 1000)}}}
	appendOne(t, l, iam.HistoryEntry{Silent: slices.Repeat([]iam.Restored{large}, 900)}) // in several parts
	l.Close()
	l = open(t, dir, Retention{}, c)
	for _, l := range []*Log{l, copyLog(t, l, c)} {
		var counts []int
		for e := range l.Whole(^iam.Index(0)) {
			counts = append(counts, len(e.Silent))
		}
		for range l.Select(t.Context(), ^iam.Index(0), nil) {
			t.Error("a search finds the entry")
		}
		if !slices.Equal(counts, []int{900}) || len(indexes(t, l)) > 0 {
			t.Errorf("silent records: %v, listed entries: %v", counts, indexes(t, l))
		}
	}
}
