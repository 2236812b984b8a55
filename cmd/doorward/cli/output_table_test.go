package cli

import (
	"strings"
	"testing"
)

func TestAVeryLongCellWidensOnlyItsOwnRow(t *testing.T) {
	var out strings.Builder
	a := &app{Process: Process{Out: &out, Getenv: func(string) string { return "" }}}
	groups := strings.Repeat("group,", 100)
	users := &table{header: []string{"NAME", "GROUPS", "STATUS"}}
	users.add("alice", groups, "Active")
	users.add("bob", "staff", "Active")
	if err := a.list(nil, users); err != nil {
		t.Fatal(err)
	}
	if want := "NAME   GROUPS  STATUS\nalice  " + groups + "  Active\nbob    staff   Active\n"; out.String() != want {
		t.Errorf("got:\n%swant:\n%s", &out, want)
	}
}
