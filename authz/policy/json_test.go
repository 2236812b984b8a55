package policy

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
)

// formatNode prints every field of a node and its items.
func formatNode(n *node) string {
	var b strings.Builder
	fmt.Fprintf(&b, "(%s %+q %d:%d %d-%d", n.kind, n.text, n.pos.Line, n.pos.Column, n.from, n.to)
	for i, item := range n.items {
		if n.kind == object {
			fmt.Fprintf(&b, " %+q %d:%d", n.names[i].Value, n.names[i].Pos.Line, n.names[i].Pos.Column)
		}
		b.WriteString(" " + formatNode(item))
	}
	return b.String() + ")"
}

func formatOutcome(n *node, err *Error) string {
	if err != nil {
		return err.Error()
	}
	return formatNode(n)
}

// Release 0.22 has written the outcomes. If a node or a rejection changed, the state machines of two builds would differ.
func TestTextsAreScannedAsInRelease22(t *testing.T) {
	golden, err := os.ReadFile("testdata/scanned.txt")
	if err != nil || len(golden) == 0 {
		t.Fatalf("there are no cases: %v", err)
	}
	for line := range strings.Lines(string(golden)) {
		quoted, want, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		text, err := strconv.Unquote(quoted)
		if err != nil {
			t.Fatalf("%s: %v", quoted, err)
		}
		if got := formatOutcome(scanJSON(text)); got != want {
			t.Errorf("%s:\n got %s\nwant %s", quoted, got, want)
		}
	}
}

func TestASyntaxErrorQuotesNothingFromAString(t *testing.T) {
	for _, value := range []string{`\uZZZZ`, `\Z`, `\ud83d\uZZZZ`, `\ud83dZZZZZZ`, "\nZZ", `ZZ\`} {
		_, err := Parse([]byte(`{"Id":"`+value+`"}`), Identity)
		if err == nil || strings.Contains(err.Error(), "Z") {
			t.Errorf("%s: %v", value, err)
		}
	}
}
