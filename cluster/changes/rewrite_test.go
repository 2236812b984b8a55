package changes

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// fill appends entries of 100 KiB, of which a file holds eleven.
func fill(t *testing.T, l *Log, from, to iam.Index) {
	t.Helper()
	for i := from; i <= to; i++ {
		if err := l.Append(i-1, i, []iam.HistoryEntry{entry(i, l.now(), 100<<10)}); err != nil {
			t.Fatal(err)
		}
	}
}

func shorten(e *iam.HistoryEntry) bool {
	e.Changed[0].Is.Bucket.Policy = "short"
	return true
}

func TestRewriteKeepsConcurrentEntries(t *testing.T) {
	for name, last := range map[string]iam.Index{"the newest file grows": 17, "a new file begins": 26} {
		t.Run(name, func(t *testing.T) {
			dir, c := t.TempDir(), &clock{time.Now()}
			l := open(t, dir, Retention{}, c)
			fill(t, l, 1, 14)
			if err := l.Rewrite(func(e *iam.HistoryEntry) bool {
				if e.Index == 1 {
					fill(t, l, 15, last)
				}
				return shorten(e)
			}); err != nil {
				t.Fatal(err)
			}
			wantIndexes(t, l, 1, last)
			wantIndexes(t, open(t, dir, Retention{}, c), 1, last)
		})
	}
}

func TestRewriteDoesNotRestoreRewoundEntries(t *testing.T) {
	l := open(t, t.TempDir(), Retention{}, &clock{time.Now()})
	fill(t, l, 1, 14)
	rewound := false
	if err := l.Rewrite(func(e *iam.HistoryEntry) bool {
		if !rewound {
			rewound = true
			if l.TruncateAfter(5) != nil {
				t.Error("the log cannot be rewound")
			}
		}
		return shorten(e)
	}); err != nil {
		t.Fatal(err)
	}
	wantIndexes(t, l, 1, 5)
}

func TestAReaderSeesWholeEntriesDuringARewrite(t *testing.T) {
	l := open(t, t.TempDir(), Retention{}, &clock{time.Now()})
	fill(t, l, 1, 14)
	read := 0
	for e, err := range l.Backward(^iam.Index(0)) {
		read++
		if err != nil {
			t.Fatal(err)
		}
		if e.Index == 14 && l.Rewrite(func(e *iam.HistoryEntry) bool { e.Changed[0].Is.Bucket.Policy += "longer"; return true }) != nil {
			t.Fatal("the log cannot be rewritten")
		}
	}
	if read != 14 {
		t.Errorf("read %d entries, want 14", read)
	}
}

const acme, beta = iam.AccountID("111111111111"), iam.AccountID("222222222222")

func created(is iam.Change) iam.Changed {
	table, account, name := state.KeyOf(is)
	return iam.Changed{Was: iam.Change{Delete: &iam.Deletion{Table: table, Account: account, Name: name}}, Is: is}
}

func TestForgettingMatchesByAccountAndKind(t *testing.T) {
	user := func(account iam.AccountID, id iam.UniqueID) iam.Changed {
		return created(iam.Change{User: &iam.User{Account: account, Name: "ann", Path: "/", ID: id}})
	}
	password := func(account iam.AccountID) iam.Changed {
		return created(iam.Change{AccessKey: &iam.AccessKey{ID: "ann", Password: true, Owner: iam.Ref{Account: account, Kind: iam.KindUser, Name: "ann"}}})
	}
	limits := func(name string) iam.Changed {
		return created(iam.Change{Limited: &iam.Limited{Name: name, Limits: iam.Limits{Requests: 1}}})
	}
	changedBy := func(owner iam.UniqueID, r iam.Changed) iam.Changed {
		return iam.Changed{Was: r.Is, Is: r.Is, Owner: owner}
	}
	moved := iam.Changed{Was: iam.Change{Bucket: &iam.Bucket{Name: "b", Account: acme}}, Is: iam.Change{Bucket: &iam.Bucket{Name: "b", Account: beta}}}
	records := []struct {
		name                  string
		record                iam.Changed
		withUser, withAccount bool // it is forgotten
	}{
		{"the user", user(acme, "AIDAOLD"), true, true},
		{"her password", password(acme), true, true},
		{"a change of her password", changedBy("AIDAOLD", password(acme)), true, true},
		{"her limits", limits(iam.LimitsOfUser("AIDAOLD")), true, true},
		{"a namesake", user(acme, "AIDANEW"), false, true},
		{"the namesake's password", password(acme), false, true},
		{"a change of the namesake's password", changedBy("AIDANEW", password(acme)), false, true},
		{"her account", created(iam.Change{Account: &iam.Account{ID: acme}}), false, true},
		{"her account's limits", limits(iam.LimitsOfAccount(acme)), false, true},
		{"another account", created(iam.Change{Account: &iam.Account{ID: beta}}), false, false},
		{"its limits", limits(iam.LimitsOfAccount(beta)), false, false},
		{"its user", user(beta, "AIDABETA"), false, false},
		{"its user's password", password(beta), false, false},
		{"its user's limits", limits(iam.LimitsOfUser("AIDABETA")), false, false},
		{"a bucket that it received", moved, false, false},
	}
	var ofUser []iam.Changed
	for _, text := range []string{"AIDAOLD", "ann", string(acme), string(beta), iam.LimitsOfAccount(beta), iam.Fold(iam.LimitsOfUser("AIDABETA")), "AIDABETA"} {
		ofUser = append(ofUser, iam.Forgotten{Account: acme, Digest: iam.DigestOf(text)}.Changed())
	}
	for whole, wish := range map[bool][]iam.Changed{false: ofUser, true: {iam.Forgotten{Account: acme}.Changed()}} {
		l := open(t, t.TempDir(), Retention{}, &clock{time.Now()})
		var entries []iam.HistoryEntry
		for i, r := range records {
			entries = append(entries, iam.HistoryEntry{Index: iam.Index(i + 1), Time: iam.At(l.now()), Changed: []iam.Changed{r.record}})
		}
		if err := l.Append(0, 99, append(entries, iam.HistoryEntry{Index: 99, Time: iam.At(l.now()), Changed: wish})); err != nil {
			t.Fatal(err)
		}
		if err := l.Forget(); err != nil {
			t.Fatal(err)
		}
		left := indexes(t, l)
		for i, r := range records {
			if gone := !slices.Contains(left, iam.Index(i+1)); gone != (whole && r.withAccount || !whole && r.withUser) {
				t.Errorf("%s: forgotten: %t; the whole account: %t", r.name, gone, whole)
			}
		}
		for e := range l.Backward(99) {
			if b := e.Changed[0].Was.Bucket; whole && b != nil {
				t.Errorf("the bucket still has its former owner %s", b.Account)
			}
		}
	}
}

// TestReleasedFilesOpen reads, rewrites and continues a history that doorward dev of release 1bbb8c3f wrote.
func TestReleasedFilesOpen(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	if err := os.CopyFS(dir, os.DirFS("testdata/1bbb8c3f")); err != nil {
		t.Fatal(err)
	}
	users := func(l *Log) (all []string) {
		for e, err := range l.Backward(^iam.Index(0)) {
			if err != nil {
				t.Fatal(err)
			}
			if u := e.Changed[0].Is.User; u != nil && e.Changed[0].Was.Delete != nil {
				all = append(all, u.Name)
			}
		}
		return all
	}
	l := open(t, dir, Retention{}, c)
	before := indexes(t, l)
	if got := strings.Join(users(l), " "); got != "bob alice" {
		t.Fatalf("the history has the users %q", got)
	}
	_, to := l.Reach()
	put(t, l, to+1, to+1, c.now)
	if err := l.Rewrite(func(*iam.HistoryEntry) bool { return true }); err != nil {
		t.Fatal(err)
	}
	if got := indexes(t, open(t, dir, Retention{}, c)); !slices.Equal(got, append(before, to+1)) {
		t.Errorf("the log had %v, and has %v", before, got)
	}
}
