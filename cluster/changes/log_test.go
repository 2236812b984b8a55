package changes

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

const day = 24 * time.Hour

// clock is the time of a test.
type clock struct{ now time.Time }

func open(t *testing.T, dir string, keep Retention, c *clock) *Log {
	t.Helper()
	l := New(dir, keep)
	l.now = func() time.Time { return c.now }
	if err := l.Open(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func entry(index iam.Index, at time.Time, size int) iam.HistoryEntry {
	b := &iam.Bucket{Name: fmt.Sprint(index), Policy: strings.Repeat("x", size)}
	return iam.HistoryEntry{Index: index, Time: iam.At(at), Actor: "a", Changed: []iam.Changed{{
		Was: iam.Change{Delete: &iam.Deletion{Table: iam.TableBuckets, Name: b.Name}}, Is: iam.Change{Bucket: b},
	}}}
}

func put(t *testing.T, l *Log, from, to iam.Index, at time.Time) {
	t.Helper()
	for i := from; i <= to; i++ {
		if err := l.Append(i-1, i, []iam.HistoryEntry{entry(i, at, 100)}); err != nil {
			t.Fatal(err)
		}
	}
}

func indexes(t *testing.T, l *Log) (all []iam.Index) {
	t.Helper()
	for e, err := range l.Backward(^iam.Index(0)) {
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, e.Index)
	}
	slices.Reverse(all)
	return all
}

func wantIndexes(t *testing.T, l *Log, from, to iam.Index) {
	t.Helper()
	got := indexes(t, l)
	if iam.Index(len(got)) != to-from+1 || got[0] != from || got[len(got)-1] != to || !slices.IsSorted(got) {
		t.Errorf("the log has %v, not %d to %d", got, from, to)
	}
}

func TestTheLogGoesOnAfterACrash(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	l := open(t, dir, Retention{}, c)
	put(t, l, 1, 5, c.now)
	if err := l.Append(5, 9, nil); err != nil { // nothing that the history keeps
		t.Fatal(err)
	}
	if err := l.Checkpoint(); err != nil {
		t.Fatal(err)
	}
	names, _ := filepath.Glob(filepath.Join(dir, "changes-*"))
	f, err := os.OpenFile(names[0], os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	f.WriteString("half an ent")
	f.Close()
	l = open(t, dir, Retention{}, c)
	if _, to := l.Reach(); to != 9 {
		t.Errorf("the log reaches to %d, not 9", to)
	}
	put(t, l, 10, 12, c.now)
	if got := indexes(t, l); !slices.Equal(got, []iam.Index{1, 2, 3, 4, 5, 10, 11, 12}) {
		t.Errorf("the log has %v", got)
	}
	if err := l.TruncateAfter(4); err != nil {
		t.Fatal(err)
	}
	wantIndexes(t, l, 1, 4)
	put(t, l, 5, 6, c.now)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	wantIndexes(t, open(t, dir, Retention{}, c), 1, 6)
}

func TestOldChangesGo(t *testing.T) {
	c := &clock{time.Now()}
	l := open(t, t.TempDir(), Retention{Age: 30 * day}, c)
	for i := range iam.Index(60) {
		put(t, l, i+1, i+1, c.now)
		c.now = c.now.Add(day)
		if err := l.Sync(); err != nil {
			t.Fatal(err)
		}
	}
	if got := indexes(t, l); len(got) < 28 || len(got) > 32 || got[len(got)-1] != 60 {
		t.Errorf("after 60 days, there are %d changes up to %v", len(got), got[len(got)-1])
	}
	c.now = c.now.Add(31 * day)
	if err := l.Sync(); err != nil {
		t.Fatal(err)
	}
	if got := indexes(t, l); len(got) > 0 {
		t.Errorf("a quiet store keeps %v", got)
	}
	if behind, to := l.Reach(); behind != 60 || to != 60 {
		t.Errorf("the log reaches from %d to %d", behind, to)
	}
}

func TestTheLogHasABound(t *testing.T) {
	c := &clock{time.Now()}
	l := open(t, t.TempDir(), Retention{Size: 4 << 20}, c)
	for i := range iam.Index(100) {
		if err := l.Append(i, i+1, []iam.HistoryEntry{entry(i+1, c.now, 100<<10)}); err != nil {
			t.Fatal(err)
		}
	}
	size := int64(0)
	names, _ := filepath.Glob(filepath.Join(l.dir, "*"))
	for _, name := range names {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		size += info.Size()
	}
	if got := indexes(t, l); size > 5<<20+1<<19 || len(got) < 30 || got[len(got)-1] != 100 {
		t.Errorf("%d bytes with %d changes", size, len(got))
	}
}

// TestANodeTakesWhatOthersHave copies a log to nodes that have nothing, a part, and a part before a gap.
func TestANodeTakesWhatOthersHave(t *testing.T) {
	c := &clock{time.Now()}
	whole, late := open(t, t.TempDir(), Retention{}, c), open(t, t.TempDir(), Retention{}, c)
	for i := range iam.Index(40) {
		if err := whole.Append(i, i+1, []iam.HistoryEntry{entry(i+1, c.now, 100<<10)}); err != nil {
			t.Fatal(err)
		}
	}
	copyTo := func(from, to *Log) {
		t.Helper()
		for {
			_, has := to.Reach()
			part, err := from.Since(has)
			if err != nil {
				t.Fatal(err)
			}
			if part.To <= has {
				return
			}
			if err := to.Ingest(part); err != nil {
				t.Fatal(err)
			}
		}
	}
	empty, some := open(t, t.TempDir(), Retention{}, c), open(t, t.TempDir(), Retention{}, c)
	put(t, some, 1, 7, c.now)
	if err := some.Append(20, 21, []iam.HistoryEntry{entry(21, c.now, 1)}); err != nil { // behind a gap
		t.Fatal(err)
	}
	copyTo(whole, empty)
	copyTo(whole, some)
	wantIndexes(t, empty, 1, 40)
	wantIndexes(t, some, 1, 40)
	if err := late.Reset(30); err != nil {
		t.Fatal(err)
	}
	put(t, late, 31, 35, c.now)
	few := open(t, t.TempDir(), Retention{}, c)
	put(t, few, 1, 7, c.now)
	copyTo(late, few)
	wantIndexes(t, few, 31, 35)
	if err := few.Ingest(Part{Behind: 35, To: 36, Entries: []byte("no entry")}); err == nil {
		t.Error("damaged bytes of another node are taken")
	}
}

func TestEntriesAreEditedWhileTheLogGoesOn(t *testing.T) {
	dir, c := t.TempDir(), &clock{time.Now()}
	l := open(t, dir, Retention{}, c)
	for i := range iam.Index(30) {
		if err := l.Append(i, i+1, []iam.HistoryEntry{entry(i+1, c.now, 100<<10)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.Rewrite(func(e *iam.HistoryEntry) bool {
		e.Changed[0].Is.Bucket.Policy = "short"
		return e.Index != 7
	}); err != nil {
		t.Fatal(err)
	}
	put(t, l, 31, 33, c.now)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	l = open(t, dir, Retention{}, c)
	wantIndexes(t, l, 1, 33)
	for e := range l.Backward(31) {
		if e.Changed[0].Is.Bucket.Policy != "short" {
			t.Errorf("entry %d is as it was", e.Index)
		}
	}
}

// BenchmarkPut writes what one call has changed of a user: its time, and the bytes that it takes on the disk.
func BenchmarkPut(b *testing.B) {
	l := New(b.TempDir(), Retention{})
	if err := l.Open(); err != nil {
		b.Fatal(err)
	}
	defer l.Close()
	was := iam.User{Account: iam.FirstAccount, Name: "alice", Path: "/", ID: "AIDAIOSFODNN7EXAMPLE", Groups: []string{"staff"}, Attached: []iam.ARN{"arn:aws:iam::000000000000:policy/readonly"}}
	is := was
	is.Groups = []string{"guests", "staff"}
	e := iam.HistoryEntry{
		Time: 1, Actor: "arn:aws:iam::000000000000:root", Changed: []iam.Changed{{Was: iam.Change{User: &was}, Is: iam.Change{User: &is}, Owner: was.ID}},
		Call: []byte(`{"time":"2026-12-23T07:21:05.123456789Z","node":"n1","request":"ad9fa417-e8e8-4cde-a014-2d0d2f041f92","caller":"arn:aws:iam::000000000000:root","access_key":"AKIAIOSFODNN7EXAMPLE","source":"192.0.2.1","agent":"doorward/1","action":"AddUserToGroup","parameters":{"GroupName":"guests","UserName":"alice"},"outcome":"ok"}`),
	}
	for b.Loop() {
		e.Index++
		if err := l.Append(e.Index-1, e.Index, []iam.HistoryEntry{e}); err != nil {
			b.Fatal(err)
		}
	}
	size := int64(0)
	for _, f := range l.segments {
		size += f.size
	}
	b.ReportMetric(float64(size)/float64(e.Index), "disk-B/op")
}

// TestForgottenUserIsRemovedFromLog has entries about and by two users, of whom one is to be forgotten.
func TestForgottenUserIsRemovedFromLog(t *testing.T) {
	c, dir := &clock{time.Now()}, t.TempDir()
	l := open(t, dir, Retention{}, c)
	const account = iam.FirstAccount
	made := func(index iam.Index, by iam.ARN, is iam.Change, owner iam.UniqueID) iam.HistoryEntry {
		table, in, name := state.KeyOf(is)
		return iam.HistoryEntry{Index: index, Time: iam.At(c.now), Actor: by, Call: []byte(`{"name":"alice"}`), Changed: []iam.Changed{{
			Was: iam.Change{Delete: &iam.Deletion{Table: table, Account: in, Name: name}}, Is: is, Owner: owner}}}
	}
	user := func(id iam.UniqueID, name string) *iam.User {
		return &iam.User{Account: account, Name: name, Path: "/", ID: id}
	}
	alice, bob := user("AIDA1", "alice"), user("AIDA2", "bob")
	key := func(id iam.AccessKeyID, of string) *iam.AccessKey {
		return &iam.AccessKey{ID: id, Secret: iam.Sealed("s"), Owner: iam.Ref{Account: account, Kind: iam.KindUser, Name: of}}
	}
	root := account.Root()
	both := made(5, root, iam.Change{User: alice}, "")
	both.Changed = append(both.Changed, made(5, root, iam.Change{User: bob}, "").Changed...)
	entries := []iam.HistoryEntry{
		made(1, root, iam.Change{User: alice}, ""),
		made(2, root, iam.Change{AccessKey: key("AKIA1", "alice")}, ""),
		made(3, root, iam.Change{AccessKey: key("AKIA2", "bob")}, ""),
		made(4, alice.ARN(), iam.Change{Group: &iam.Group{Account: account, Name: "staff", ID: "AGPA1"}}, ""),
		both,
		made(6, bob.ARN(), iam.Change{Bucket: &iam.Bucket{Name: "photos", Account: account}}, ""),
	}
	wish := iam.HistoryEntry{Index: 7, Time: iam.At(c.now), Actor: root}
	for _, text := range []string{"AIDA1", "AKIA1", string(alice.ARN())} {
		wish.Changed = append(wish.Changed, iam.Forgotten{Account: account, Digest: iam.DigestOf(text)}.Changed())
	}
	again := made(8, alice.ARN(), iam.Change{User: user("AIDA3", "alice")}, "") // a namesake, later
	for i, e := range append(entries, wish, again) {
		if err := l.Append(iam.Index(i), e.Index, []iam.HistoryEntry{e}); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.Forget(); err != nil {
		t.Fatal(err)
	}
	want := func(l *Log) {
		t.Helper()
		if got := indexes(t, l); !slices.Equal(got, []iam.Index{3, 4, 5, 6, 7, 8}) {
			t.Errorf("the log has %v", got)
		}
		for e := range l.Backward(8) {
			if text := fmt.Sprintf("%s %s", e.Actor, e.Call); e.Index < 6 && e.Index > 3 && strings.Contains(text, "alice") || len(e.Changed) > 1 && e.Index != 7 {
				t.Errorf("entry %d: %s, with %d records", e.Index, text, len(e.Changed))
			}
		}
	}
	want(l)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	want(open(t, dir, Retention{}, c))
	names, _ := filepath.Glob(filepath.Join(dir, "*"))
	for _, name := range names {
		if b, _ := os.ReadFile(name); strings.Contains(string(b), "AIDA1") || strings.Contains(string(b), "AKIA1") {
			t.Errorf("%s still has her", name)
		}
	}
}

// TestADeletedAccountIsForgotten also has the log know how far it has come.
func TestADeletedAccountIsForgotten(t *testing.T) {
	c, dir := &clock{time.Now()}, t.TempDir()
	l := open(t, dir, Retention{}, c)
	put(t, l, 1, 5, c.now)
	gone := iam.Forgotten{Account: "111122223333"}.Changed()
	b := &iam.Bucket{Name: "photos", Account: "111122223333"}
	of := iam.HistoryEntry{Index: 6, Time: iam.At(c.now), Actor: "arn:aws:iam::111122223333:user/bob", Changed: []iam.Changed{{Was: iam.Change{Bucket: b}, Is: iam.Change{Delete: &iam.Deletion{Table: iam.TableBuckets, Name: b.Name}}}}}
	if err := l.Append(5, 7, []iam.HistoryEntry{of, {Index: 7, Time: iam.At(c.now), Actor: "a", Changed: []iam.Changed{gone}}}); err != nil {
		t.Fatal(err)
	}
	if err := l.Append(7, 9, nil); err != nil {
		t.Fatal(err)
	}
	if err := l.Forget(); err != nil {
		t.Fatal(err)
	}
	if got := indexes(t, l); !slices.Equal(got, []iam.Index{1, 2, 3, 4, 5, 7}) {
		t.Errorf("the log has %v", got)
	}
	if _, to := open(t, dir, Retention{}, c).Reach(); to != 9 { // as after a crash
		t.Errorf("the log reaches to %d, not 9", to)
	}
}

func TestANewLogLacksNothing(t *testing.T) {
	c := &clock{time.Now()}
	l := open(t, t.TempDir(), Retention{}, c)
	if err := l.Append(0, 5, nil); err != nil { // a store begins with what the history does not keep
		t.Fatal(err)
	}
	if part, err := l.Since(0); err != nil || part.Behind != 0 || part.To != 5 {
		t.Errorf("another node gets %v, %v", part, err)
	}
	put(t, l, 6, 7, c.now)
	if behind, to := l.Reach(); behind != 0 || to != 7 {
		t.Errorf("the log reaches from behind %d to %d", behind, to)
	}
}
