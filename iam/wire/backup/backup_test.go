package backup

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
	"github.com/doorward/doorward/internal/seal"
)

const (
	home, tenant iam.AccountID = iam.FirstAccount, "111111111111"
	savedAt      iam.Time      = 1767225600000
)

func testKeys(t testing.TB) Keys {
	t.Helper()
	root, err := seal.RootFromBytes(bytes.Repeat([]byte{7}, seal.RootSize))
	if err != nil {
		t.Fatal(err)
	}
	ring, err := seal.NewKeyring(root)
	if err != nil {
		t.Fatal(err)
	}
	return Keys{Ring: ring, Cluster: "test"}
}

// sampleItems are the restorable items of sampleView.
var sampleItems = map[iam.AccountID][]string{
	home:   {"user/Alice", "group/Staff", "role/Backup", "policy/Reports"},
	tenant: {"user/alice", "bucket/Photos"},
}

func sampleView() *state.View {
	policy := &iam.Policy{Account: home, Name: "Reports", Path: "/", ID: "ANPA1", Versions: []iam.PolicyVersion{{Number: 1, Document: "{}"}}, Default: 1, Next: 2}
	alice := &iam.User{Account: home, Name: "Alice", Path: "/", ID: "AIDA1", Groups: []string{"Staff"}, Attached: []iam.ARN{policy.ARN()}, Tags: []iam.Tag{{Key: "team", Value: "red"}}}
	service := &iam.ServiceAccount{Account: home, Parent: "Alice", Key: "AKIA3"}
	return state.Empty().Apply(9, []iam.Change{
		{Policy: policy}, {User: alice}, {ServiceAccount: service},
		{Policy: &iam.Policy{Account: iam.ManagedAccount, Name: "readonly", Path: "/", Builtin: true}},
		{User: &iam.User{Account: tenant, Name: "alice", Path: "/", ID: "AIDA2"}},
		{Group: &iam.Group{Account: home, Name: "Staff", Path: "/", ID: "AGPA1", Attached: []iam.ARN{policy.ARN()}}},
		{Role: &iam.Role{Account: home, Name: "Backup", Path: "/", ID: "AROA1", Trust: "{}"}},
		{Bucket: &iam.Bucket{Account: tenant, Name: "Photos", Policy: "{}"}},
		{AccessKey: &iam.AccessKey{ID: "AKIA2", Owner: alice.Ref(), Secret: iam.Sealed("two")}},
		{AccessKey: &iam.AccessKey{ID: "AKIA1", Owner: alice.Ref(), Secret: iam.Sealed("one")}},
		{AccessKey: &iam.AccessKey{ID: "AKIA3", Owner: service.Ref(), Secret: iam.Sealed("three")}},
		{Limited: &iam.Limited{Name: alice.LimitsName(), Limits: iam.Limits{Requests: 5}}},
		{Limited: &iam.Limited{Name: iam.LimitsOfBucket("Photos"), Limits: iam.Limits{Storage: 1 << 30}}},
	})
}

func write(t testing.TB, v *state.View, at iam.Time, signer *wire.Signer) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := wire.WriteBackup(&b, wire.Header{Time: at}, v, 0, slices.Values([]wire.Request{}), signer, nil); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func read(t testing.TB, file []byte) *wire.Snapshot {
	t.Helper()
	s, err := wire.ReadSnapshot(bytes.NewReader(file), state.InTurn)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func verifyItem(k Keys, s *wire.Snapshot, account iam.AccountID, name string) error {
	records, err := Records(s.View, s.Header.Time, account, name)
	if err != nil {
		return err
	}
	return k.VerifyItem(records, FindMAC(s, records))
}

var create = flag.Bool("create", false, "create the stored backup if it is missing")

// TestAStoredBackupStaysAuthentic fails if a change to the encoding of records would invalidate the MACs of existing
// backups. The file never changes.
func TestAStoredBackupStaysAuthentic(t *testing.T) {
	const name = "testdata/authenticated.bin"
	k, v := testKeys(t), sampleView()
	fresh := write(t, v, savedAt, k.Signer(v, savedAt))
	stored, err := os.ReadFile(name)
	if errors.Is(err, os.ErrNotExist) && *create {
		stored, err = fresh, os.WriteFile(name, fresh, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	for source, file := range map[string][]byte{"stored": stored, "fresh": fresh} {
		s := read(t, file)
		if err := k.VerifyFile(s); err != nil || !s.Header.HasMAC() {
			t.Errorf("%s: %v", source, err)
		}
		for account, names := range sampleItems {
			for _, name := range names {
				if err := verifyItem(k, s, account, name); err != nil {
					t.Errorf("%s: %s of %s: %v", source, name, account, err)
				}
			}
		}
		for _, section := range s.Header.Sections[len(s.Header.Sections)-2:] {
			if section.Required {
				t.Errorf("%s: earlier releases would reject section %d", source, section.ID)
			}
		}
	}
}

// TestAnAlteredBackupFailsVerification rewrites a backup with valid checksums and the MACs of the original.
func TestAnAlteredBackupFailsVerification(t *testing.T) {
	k, v := testKeys(t), sampleView()
	original := read(t, write(t, v, savedAt, k.Signer(v, savedAt))).MACs
	copied := &wire.Signer{ItemCount: len(original.Items), Items: slices.Values(original.Items), FileMAC: func([]byte) []byte { return original.File }}
	if err := k.VerifyFile(read(t, write(t, v, savedAt, copied))); err != nil {
		t.Fatalf("an unaltered copy: %v", err)
	}
	alice, _ := v.User(home, "alice")
	altered := func(c iam.Change) []byte { return write(t, v.Apply(v.Index(), []iam.Change{c}), savedAt, copied) }
	for name, file := range map[string][]byte{
		"another unique id": altered(iam.Change{User: &iam.User{Account: home, Name: "Alice", ID: "AIDA9"}}),
		"a key is added":    altered(iam.Change{AccessKey: &iam.AccessKey{ID: "AKIA9", Owner: alice.Ref()}}),
		"limits are gone":   altered(iam.Change{Delete: &iam.Deletion{Table: iam.TableLimits, Name: alice.LimitsName()}}),
		"a namesake group":  altered(iam.Change{Group: &iam.Group{Account: home, Name: "Staff", ID: "AGPA9"}}),
		"another time":      write(t, v, savedAt+1, copied),
	} {
		s := read(t, file)
		if err := k.VerifyFile(s); !errors.Is(err, seal.ErrWrongMAC) {
			t.Errorf("%s: file: %v", name, err)
		}
		records, err := Records(s.View, s.Header.Time, home, "user/alice")
		if err != nil {
			t.Fatal(err)
		}
		for _, item := range original.Items {
			if err := k.VerifyItem(records, item.MAC); !errors.Is(err, seal.ErrWrongMAC) {
				t.Errorf("%s: item: %v", name, err)
			}
		}
	}
	if other := (Keys{k.Ring, "other"}); other.VerifyFile(read(t, write(t, v, savedAt, copied))) == nil {
		t.Error("the MAC is valid in another cluster with the same encryption key")
	}
	if s := read(t, write(t, v, savedAt, nil)); s.Header.HasMAC() || k.VerifyFile(s) == nil {
		t.Error("a backup without a MAC is authentic")
	}
}

// FuzzVerifyFile checks that only the signed state verifies.
func FuzzVerifyFile(f *testing.F) {
	k, v := testKeys(f), sampleView()
	f.Add(write(f, v, savedAt, k.Signer(v, savedAt)))
	f.Fuzz(func(t *testing.T, file []byte) {
		if s, err := wire.ReadSnapshot(bytes.NewReader(file), state.InTurn); err == nil && k.VerifyFile(s) == nil && s.View.Sum() != v.Sum() {
			t.Error("another state verifies")
		}
	})
}

// BenchmarkWrite writes 100,000 users with one access key each.
func BenchmarkWrite(b *testing.B) {
	var changes []iam.Change
	for i := range 100_000 {
		u := &iam.User{Account: home, Name: fmt.Sprint("user", i), Path: "/", ID: iam.UniqueID(fmt.Sprint("AIDA", i))}
		changes = append(changes, iam.Change{User: u}, iam.Change{AccessKey: &iam.AccessKey{ID: iam.AccessKeyID(fmt.Sprint("AKIA", i)), Owner: u.Ref(), Secret: make(iam.Sealed, 73)}})
	}
	v := state.Empty().Apply(1, changes)
	for name, signer := range map[string]*wire.Signer{"plain": nil, "authenticated": testKeys(b).Signer(v, savedAt)} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if err := wire.WriteBackup(io.Discard, wire.Header{}, v, 0, slices.Values([]wire.Request{}), signer, nil); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
