package fsm

import (
	"bytes"
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// TestEffectiveChangeIsRecordedOnce has one entry with a change, the same request again, a
// refused change and a call that changed nothing.
func TestEffectiveChangeIsRecordedOnce(t *testing.T) {
	m := begun(t)
	before := m.View().Sum()
	alice := iam.Envelope{Request: [16]byte{1}, Command: iam.Recorded{Record: []byte(`{"action":"CreateUser"}`), Command: user("alice")}}
	var commands [][]byte
	for _, e := range []iam.Envelope{alice, alice,
		{Command: iam.Recorded{Record: []byte(`{"action":"again"}`), Command: user("alice")}},
		{Command: iam.PutRecords{Records: [][]byte{[]byte(`{"action":"ListUsers"}`)}}},
	} {
		commands = append(commands, mustEntry(t, e))
	}
	applied, err := m.Apply([]Entry{{7, commands}})
	if err != nil {
		t.Fatal(err)
	}
	first := `{"sequence":1,"action":"CreateUser","index":7,"before":"1:` + before.String() + `","after":"7:` + m.View().Sum().String() + `"}`
	second := `{"sequence":2,"action":"ListUsers"}`
	one := iam.AuditHead{}.Next([]byte(first))
	want := []iam.AuditRecord{{AuditHead: one, Text: []byte(first)}, {AuditHead: one.Next([]byte(second)), Text: []byte(second)}}
	if diff := cmp.Diff(want, applied[0].Records); diff != "" || m.Audit().Head != want[1].AuditHead {
		t.Errorf("%s", diff)
	}
}

// TestASnapshotSaysWhereTheAuditLogIs goes on after a snapshot as another replica does
// without one.
func TestASnapshotSaysWhereTheAuditLogIs(t *testing.T) {
	m := begun(t)
	put := iam.PutRecords{Records: [][]byte{[]byte(`{"action":"a"}`)}}
	apply(t, m, 2, put)
	apply(t, m, 3, iam.PutForwarded{Sequence: 1})
	apply(t, m, 4, iam.PutForwarded{})
	restored := New()
	if err := restored.Restore(bytes.NewReader(snapshotBytes(t, m)), state.InTurn); err != nil {
		t.Fatal(err)
	}
	apply(t, m, 5, put)
	apply(t, restored, 5, put)
	if m.Audit() != restored.Audit() || m.Audit().Head.Sequence != 2 || m.Audit().Forwarded != 1 || m.Sum() != restored.Sum() {
		t.Errorf("%v and %v", m.Audit(), restored.Audit())
	}
}

func TestOnlyObjectsInOneLineAreRecords(t *testing.T) {
	for _, text := range []string{"", "{}", "[1]", `{"a":1`, `{"a":1}x`, "{\"a\":\n1}", ` {"a":1}`} {
		for _, c := range []iam.Command{iam.PutRecords{Records: [][]byte{[]byte(text)}}, iam.Recorded{Record: []byte(text), Command: group("eng")}} {
			m := begun(t)
			if r := apply(t, m, 2, c); !errors.Is(r.Err, &iam.Error{Code: iam.InvalidInput}) || m.View().Len(iam.TableGroups) > 0 || m.Audit().Head.Sequence > 0 {
				t.Errorf("%T of %q: %v", c, text, r.Err)
			}
		}
	}
}

func TestARecordedCommandHoldsNoOther(t *testing.T) {
	record := []byte(`{"a":1}`)
	recorded := iam.Recorded{Record: record, Command: group("eng")}
	for _, c := range []iam.Command{iam.Batch{Commands: []iam.Command{recorded}}, iam.Guarded{Command: recorded},
		iam.Recorded{Record: record}, iam.Recorded{Record: record, Command: recorded}, iam.Recorded{Record: record, Command: bootstrap}} {
		if err := Rehearse(begun(t).View(), 0).Do(c); !errors.Is(err, &iam.Error{Code: iam.InvalidInput}) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
