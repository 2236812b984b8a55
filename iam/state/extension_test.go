package state

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
)

// The test in e2e/newfield adds extensions to records, and checks their way to sidecars.

func TestABuildComputesTheSumsOfItsOwnLevels(t *testing.T) {
	first, third := strings.Repeat("a", sumSize), strings.Repeat("c", sumSize)
	all := LevelSums(first + zeroSum + third)
	for level, want := range map[uint16]string{
		0: "", iam.BaseLevel: "", iam.BaseLevel + 1: first, iam.BaseLevel + 2: first, iam.BaseLevel + 3: string(all), iam.BaseLevel + 9: string(all),
	} {
		if got := all.UpTo(level); string(got) != want {
			t.Errorf("up to level %d: %q, want %q", level, got, want)
		}
	}
}

func TestATableIsReplicatedIfOneOfItsFieldsIs(t *testing.T) {
	for slot := range reflect.TypeFor[iam.Change]().Fields() {
		fields := record.Declarations(slot.Type.Elem())
		if len(fields) == 0 {
			continue
		}
		var c iam.Change
		reflect.ValueOf(&c).Elem().FieldByIndex(slot.Index).Set(reflect.New(slot.Type.Elem()))
		if want := slices.ContainsFunc(fields, func(d record.Declaration) bool { return d.Sidecar != record.Hidden }); Told(c.Table()) != want {
			t.Errorf("%s: replicated is %t, but its declarations say %t", slot.Name, !want, want)
		}
	}
}

// FuzzPackedRecord has a narrow view take, read and replace the bytes of a sidecar's state file.
func FuzzPackedRecord(f *testing.F) {
	f.Add([]byte{packedWhole})
	f.Add([]byte{packedExtended, 3, iam.BaseLevel + 1, 1, 'x', packedBehind})
	f.Add([]byte{packedExtended, 0xff, 0xff, 0xff, 0xff, 0x0f})
	f.Add([]byte{packedExtended, 4, 0xff, 0x7f, 1, 'x', packedWhole})
	f.Fuzz(func(t *testing.T, value []byte) {
		key, b := appendKey(nil, iam.TableUsers, acct, "ann"), NewNarrowBuilder()
		if len(value) == 0 || b.AddPacked(append(key, value...), len(key)) != nil {
			return
		}
		b.Peek().User(acct, "ann")
		b.Add([]iam.Change{{Delete: &iam.Deletion{Table: iam.TableUsers, Account: acct, Name: "ann"}}})
		if v := b.View(1); v.Sum() != emptyNarrow().Sum() || v.LevelSums() != "" {
			t.Errorf("after the deletion, the sums are %v and %x", v.Sum(), v.LevelSums())
		}
	})
}
