package fsm

import (
	"bytes"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/iam/wire"
)

func TestEntriesContinueAfterSkippedIndexes(t *testing.T) {
	s := newSession(t)
	create := func(name string) iam.Command {
		return iam.CreateGroup{Group: iam.Group{Account: iam.FirstAccount, Name: name, Path: "/", ID: iam.UniqueID("AGPA" + name)}}
	}
	check := func(m *Machine, at, want iam.Index, commands ...iam.Command) {
		t.Helper()
		entry := Entry{Index: at}
		for _, c := range commands {
			encoded, err := wire.AppendEntry(nil, iam.Envelope{Command: c, Time: s.now})
			if err != nil {
				t.Fatal(err)
			}
			entry.Commands = append(entry.Commands, encoded)
		}
		applied, err := m.Apply([]Entry{entry})
		if err != nil {
			t.Fatal(err)
		}
		indexes := []iam.Index{m.View().Index(), applied[0].Index, at + m.Skipped()}
		for _, r := range applied[0].Results {
			indexes = append(indexes, r.Index)
			if r.Err != nil {
				t.Fatal(r.Err)
			}
		}
		for _, h := range applied[0].History {
			indexes = append(indexes, h.Index)
		}
		for _, got := range indexes {
			if got != want {
				t.Fatalf("entry %d has the indexes %v, want %d", at, indexes, want)
			}
		}
	}
	check(s.machine, 10, 1000, create("before"), iam.SkipIndexes{To: 1000}, create("after"))
	check(s.machine, 12, 1002, create("next"))
	check(s.machine, 13, 1003, iam.SkipIndexes{To: 500})

	restored := New()
	if err := restored.Restore(bytes.NewReader(snapshotBytes(t, s.machine)), state.InTurn); err != nil {
		t.Fatal(err)
	}
	check(restored, 14, 1004, create("restored"))
	restored.SkipTo(2000) // a new generation, whose log starts there
	check(restored, 2001, 2001, create("recovered"))
}
