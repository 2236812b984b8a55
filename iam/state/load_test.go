package state

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state/btree"
)

func load(changes []iam.Change) (*View, error) {
	l := NewLoader()
	for i := range changes {
		l.Add(&changes[i])
	}
	return l.View(7, InTurn)
}

// same fails unless two views are alike in every table, index and sum.
func same(t interface{ Fatalf(string, ...any) }, got, want *View) {
	sameTree(t, "keys by owner", indexesOf(got).keysByOwner.records, indexesOf(want).keysByOwner.records)
	sameTree(t, "sessions by parent", indexesOf(got).sessionsByParent.records, indexesOf(want).sessionsByParent.records)
	sameTree(t, "sessions by expiry", indexesOf(got).sessionsByExpiry.records, indexesOf(want).sessionsByExpiry.records)
	sameTree(t, "service accounts by parent", indexesOf(got).accountsByParent.records, indexesOf(want).accountsByParent.records)
	sameTree(t, "buckets by account", indexesOf(got).bucketsByAccount.records, indexesOf(want).bucketsByAccount.records)
	sameTree(t, "members by group", indexesOf(got).membersByGroup.members, indexesOf(want).membersByGroup.members)
	sameTree(t, "uses by policy", indexesOf(got).entitiesByPolicy.uses, indexesOf(want).entitiesByPolicy.uses)
	sameTree(t, "numbers of accounts", indexesOf(got).held.accounts, indexesOf(want).held.accounts)
	if g, w := slices.Collect(got.All()), slices.Collect(want.All()); !reflect.DeepEqual(g, w) {
		t.Fatalf("records are %+v, want %+v", g, w)
	}
	for i := range Buckets {
		if got.BucketSum(i) != want.BucketSum(i) {
			t.Fatalf("the sum of bucket %d differs", i)
		}
	}
	if got.Records() != want.Records() || got.Index() != want.Index() || got.SecretSum() != want.SecretSum() || got.Sum() != want.Sum() {
		t.Fatalf("%d records at %d with sums %v, %v; want %d at %d with %v, %v",
			got.Records(), got.Index(), got.Sum(), got.SecretSum(), want.Records(), want.Index(), want.Sum(), want.SecretSum())
	}
}

func sameTree[T any](t interface{ Fatalf(string, ...any) }, name string, got, want *btree.Tree[T]) {
	if g, w := slices.Collect(got.All()), slices.Collect(want.All()); !reflect.DeepEqual(g, w) || got.Len() != want.Len() {
		t.Fatalf("%s: %d items %+v, want %d items %+v", name, got.Len(), g, want.Len(), w)
	}
}

// TestALoadedViewIsTheOneThatWasBuilt loads what random changes have built, and goes on
// from both.
func TestALoadedViewIsTheOneThatWasBuilt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		some := rapid.SliceOfN(rapid.Custom(anyChange), 0, 60)
		built := Empty().Apply(7, some.Draw(t, "changes"))
		loaded, err := load(slices.Collect(built.All()))
		if err != nil {
			t.Fatal(err)
		}
		same(t, loaded, built)
		more := some.Draw(t, "more changes")
		same(t, loaded.Apply(8, more), built.Apply(8, more))
	})
}

func TestALargeViewIsLoadedAsItWasBuilt(t *testing.T) {
	built := populated(3000).Apply(7, []iam.Change{
		key("AKIAROOT", iam.Ref{Account: acct, Kind: iam.KindRoot}),
		key("AKIASERVICE", iam.Ref{Account: acct, Kind: iam.KindServiceAccount, Name: "AKIASERVICE"}),
		key("AKIAOFNOBODY", userRef("user-0001500-and-a-half")), session("ASIA2", userRef("USER-0000002"), 9), session("ASIA1", userRef("user-0000003"), 9),
		user("twice", inGroups("ops", "Ops", "dev"), attached("arn:b", "arn:a", "arn:b"), bounded("arn:a")),
	})
	loaded, err := load(slices.Collect(built.All()))
	if err != nil {
		t.Fatal(err)
	}
	same(t, loaded, built)
}

// TestOwnersWhoseHashesAreEqualAreToldApart puts a key of bob's where alice's are.
func TestOwnersWhoseHashesAreEqualAreToldApart(t *testing.T) {
	x, alice := newKeyIndex(), userRef("alice")
	for _, k := range []iam.Change{key("K1", userRef("Alice")), key("K2", userRef("bob")), key("K3", alice)} {
		x.records.Set(ranked[iam.AccessKey]{hashRef(alice), k.AccessKey})
	}
	var ids []iam.AccessKeyID
	for k := range x.of(alice) {
		ids = append(ids, k.ID)
	}
	if !slices.Equal(ids, []iam.AccessKeyID{"K1", "K3"}) {
		t.Errorf("alice has the keys %v, want K1 and K3", ids)
	}
}

// TestWhatAnAccountOwnsStandsTogether reads the keys of each of three accounts from every one of them on.
func TestWhatAnAccountOwnsStandsTogether(t *testing.T) {
	var keys []iam.Change
	for i := range 300 {
		owner := iam.Ref{Account: iam.AccountID(fmt.Sprintf("%012d", i%3)), Kind: iam.KindUser, Name: fmt.Sprint("user-", i/6)}
		keys = append(keys, key(iam.AccessKeyID(fmt.Sprintf("AKIA%03d", i)), owner))
	}
	v := Empty().Apply(1, keys)
	for _, account := range []iam.AccountID{"000000000000", "000000000001", "000000000002"} {
		all := slices.Collect(v.KeysWithin(account, nil))
		if len(all) != 100 {
			t.Errorf("account %s has %d keys, want 100", account, len(all))
		}
		for i, k := range all {
			if k.Owner.Account != account || !slices.Equal(slices.Collect(v.KeysWithin(account, &iam.AccessKey{Owner: k.Owner, ID: k.ID})), all[i+1:]) {
				t.Fatalf("behind %s of %v are others than before", k.ID, k.Owner)
			}
		}
	}
}

func TestRecordsOutOfOrderAreNotLoaded(t *testing.T) {
	for name, changes := range map[string][]iam.Change{
		"users":               {user("bob"), user("alice")},
		"a user twice":        {user("alice"), user("ALICE")},
		"keys":                {key("K2", userRef("a")), key("K1", userRef("a"))},
		"a session twice":     {session("S1", userRef("a"), 1), session("S1", userRef("b"), 2)},
		"accounts of a table": {{Role: &iam.Role{Account: "222222222222", Name: "a"}}, {Role: &iam.Role{Account: "111111111111", Name: "b"}}},
	} {
		if v, err := load(changes); !errors.Is(err, ErrOrder) || v != nil {
			t.Errorf("%s: %v, want ErrOrder", name, err)
		}
	}
}

// BenchmarkLoad is BenchmarkBuild with a loader.
func BenchmarkLoad(b *testing.B) {
	eachSize(b, func(b *testing.B, n int) {
		records := slices.Collect(populated(n).All())
		b.ReportAllocs()
		for b.Loop() {
			if _, err := load(records); err != nil {
				b.Fatal(err)
			}
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N)/float64(n), "ns/identity")
	})
}
