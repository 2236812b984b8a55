// Package manual holds the pages of docs/reference to the code that they describe.
// Only tests import it: go test ./... -run Reference -update writes the pages.
package manual

import (
	"flag"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "regenerate docs/reference")

// Page asks that a file is what the code says, or writes it.
func Page(t *testing.T, file, want string) {
	t.Helper()
	text, err := os.ReadFile(file)
	switch {
	case err != nil:
		t.Fatal(err)
	case string(text) == want:
	case *update:
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Errorf("%s is stale: make reference", file)
	}
}

// Part is Page for what stands between the lines <!-- NAME --> and <!-- end NAME -->.
func Part(t *testing.T, file, name, want string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	begin, end := "<!-- "+name+" -->\n", "<!-- end "+name+" -->\n"
	before, rest, begins := strings.Cut(string(text), begin)
	_, after, ends := strings.Cut(rest, end)
	if !begins || !ends {
		t.Fatalf("%s has no lines %s and %s", file, begin, end)
	}
	Page(t, file, before+begin+want+end+after)
}
