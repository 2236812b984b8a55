package changes

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

func TestForgettingCoversFormerHistories(t *testing.T) {
	c, data := &clock{time.Now()}, t.TempDir()
	aside := filepath.Join(data, AsidePrefix+"20261231-120000", "history")
	user := func(index iam.Index, id iam.UniqueID) iam.HistoryEntry {
		u := &iam.User{Account: iam.FirstAccount, Name: string(id), Path: "/", ID: id}
		return iam.HistoryEntry{Index: index, Time: iam.At(c.now), Actor: iam.FirstAccount.Root(), Changed: []iam.Changed{created(iam.Change{User: u})}}
	}
	former := open(t, aside, Retention{}, c)
	// The former log has come further than the index of the erasure.
	if err := former.Append(0, 9, []iam.HistoryEntry{user(8, "AIDA1"), user(9, "AIDA2")}); err != nil {
		t.Fatal(err)
	}
	if err := former.Close(); err != nil {
		t.Fatal(err)
	}
	l := open(t, filepath.Join(data, "history"), Retention{}, c)
	erasure := iam.Forgotten{Account: iam.FirstAccount, Digest: iam.DigestOf("AIDA1")}.Changed()
	if err := l.Append(0, 1, []iam.HistoryEntry{{Index: 1, Time: iam.At(c.now), Actor: "a", Changed: []iam.Changed{erasure}}}); err != nil {
		t.Fatal(err)
	}
	before := l.ErasedThrough()
	if err := l.Forget(); err != nil || before != 0 || l.ErasedThrough() != 1 {
		t.Fatalf("erased through %d and then %d: %v", before, l.ErasedThrough(), err)
	}
	if got := indexes(t, open(t, aside, Retention{}, c)); !slices.Equal(got, []iam.Index{9}) {
		t.Errorf("the former history has %v", got)
	}
}
