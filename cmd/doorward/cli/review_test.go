package cli

import (
	"bytes"
	"strings"
	"testing"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/internal/textfile"
	"github.com/doorward/doorward/internal/textfile/textfiletest"
)

// TestNamesSurviveASpreadsheet writes names that would be formulas, and reads them with a decision.
func TestNamesSurviveASpreadsheet(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"=cmd", "+1", "-1", "@sum", "alice", "a'b"} {
		var out bytes.Buffer
		a := &app{Process: Process{Out: &out}}
		if err := a.csv(reviewColumns, []string{"end", "user", name, "group", name, "never", "never", "-", "-", "Active"}); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(out.String(), ",=cmd") {
			t.Errorf("a spreadsheet runs %s", out.String())
		}
		ends, _, err := readDecisions(out.Bytes())
		if err != nil || len(ends) != 1 || ends[0].Name != name || ends[0].What != name {
			t.Errorf("%q became %+v, %v", name, ends, err)
		}
	}
}

// TestAReviewedListInEveryFormIsRead, with a column that somebody has added.
func TestAReviewedListInEveryFormIsRead(t *testing.T) {
	t.Parallel()
	table := [][]string{append(reviewColumns, "COMMENT"), {"keep", "user", "ann", "group", "ops", "", "", "", "", "", "", "stays"}, {"End", "user", "007", "policy", "arn:aws:iam::1:policy/a", "", "", "", "", "", "", "left"}}
	for form, text := range textfiletest.Sheets(table) {
		textfiletest.Each(t, text, func(t *testing.T, file string) {
			content, err := textfile.Read(file, 1<<20)
			if err != nil {
				t.Fatal(err)
			}
			ends, kept, err := readDecisions(content)
			if err != nil || kept != 1 || len(ends) != 1 || ends[0].Held != (v1.Held{Kind: "user", Name: "007", Has: "policy", What: "arn:aws:iam::1:policy/a"}) {
				t.Errorf("%s: %v, %d kept, %v", form, ends, kept, err)
			}
		})
	}
}

// TestTheWrongOneKeepsItsAccess where a spreadsheet has made 7 of 007.
func TestTheWrongOneKeepsItsAccess(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"DECISION,KIND,NAME,HAS,WHAT\nend,user,7,group,ops\nkeep,user,7,group,ops\n": "lines 2 and 3 are duplicates",
		"DECISION,KIND,NAME,HAS\nend,user,7,group\n":                                 "the header has no column WHAT",
		"DECISION,KIND,NAME,HAS,WHAT\nend,user,,group,ops\n":                         "line 2: the column NAME is empty",
		"DECISION,KIND,NAME,HAS,WHAT\nend,user,1E+05,group,ops\n":                    "line 2: the spreadsheet has rounded",
	} {
		if ends, _, err := readDecisions([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, %v", text, ends, err)
		}
	}
	ends, _, err := readDecisions([]byte("DECISION,KIND,NAME,HAS,WHAT\nend,user,7,group,ops\n"))
	if err != nil {
		t.Fatal(err)
	}
	if err := checkAmbiguousNames(ends, []v1.Held{{Kind: "user", Name: "007", Has: "group", What: "ops"}}); err == nil || !strings.Contains(err.Error(), "line 2: user 7 is ambiguous") {
		t.Errorf("007 is 7: %v", err)
	}
	if err := checkAmbiguousNames(ends, []v1.Held{{Kind: "user", Name: "7", Has: "group", What: "ops"}, {Kind: "group", Name: "07"}}); err != nil {
		t.Errorf("7 is 7: %v", err)
	}
}
