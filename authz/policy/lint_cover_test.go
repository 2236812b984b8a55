package policy

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestCoversIsThatOfTheParts holds the quick way of covers to the full one.
func TestCoversIsThatOfTheParts(t *testing.T) {
	text := rapid.StringOf(rapid.SampledFrom([]rune("aab*?${}")))
	rapid.Check(t, func(t *rapid.T) {
		p, q := text.Draw(t, "p"), text.Draw(t, "q")
		if got, want := Covers(p, q), coversParts(ParsePattern(p, true, true), ParsePattern(q, true, true)); got != want {
			t.Fatalf("Covers(%q, %q) is %t, want %t", p, q, got, want)
		}
	})
}

// TestLintLooksAtFewActions: a policy is looked over each time that it is shown.
func TestLintLooksAtFewActions(t *testing.T) {
	d, err := Parse([]byte(`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":["s3:GetObject","s3:PutObject"],"Resource":"arn:aws:s3:::b/*"}}`), Identity)
	if err != nil {
		t.Fatal(err)
	}
	if n := testing.AllocsPerRun(10, func() { Lint(d, nil) }); n > 2000 {
		t.Errorf("%.0f allocations", n)
	}
}

// TestLintComparesWithoutAllocating: a list of policies is searched for warnings, and each entry of a statement is
// compared with all known actions and with all other entries.
func TestLintComparesWithoutAllocating(t *testing.T) {
	if n := testing.AllocsPerRun(10, func() { matched("s3:GetObject") }); n > 5 {
		t.Errorf("%.0f allocations to find an action", n)
	}
	if n := testing.AllocsPerRun(10, func() { coversResource("arn:aws:s3:::a/*", "arn:aws:s3:::b/*") }); n > 0 {
		t.Errorf("%.0f allocations to compare two resources", n)
	}
}

// TestMatchedFindsTheActionsThatAnEntryCovers compares the shortcuts of matched with a search of all actions.
func TestMatchedFindsTheActionsThatAnEntryCovers(t *testing.T) {
	for service, names := range knownActions {
		for _, name := range names {
			for _, pattern := range []string{name, strings.ToUpper(name), name + "*", name[:3] + "*", name[:len(name)-1] + "?", name[1:], name + "${*}"} {
				var want []string
				for i, folded := range foldedKnown[service] {
					if Covers(strings.ToLower(pattern), folded) {
						want = append(want, service+":"+names[i])
					}
				}
				if got, known := matched(service + ":" + pattern); !known || !slices.Equal(got, want) {
					t.Errorf("%s:%s matches %q, want %q", service, pattern, got, want)
				}
			}
		}
	}
}
