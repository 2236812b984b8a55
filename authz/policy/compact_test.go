package policy

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// checkCompact compares the result with the library's, which exists only for valid JSON.
func checkCompact(t rapid.TB, text string) {
	got := Compact(text)
	var want bytes.Buffer
	if json.Compact(&want, []byte(text)) == nil && got != want.String() {
		t.Fatalf("%q becomes %q, want %q", text, got, &want)
	}
}

func TestCompactRemovesOnlyTheWhiteSpaceOutsideStrings(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		values := rapid.SliceOf(rapid.StringMatching(`[a" \\é]{0,6}`)).Draw(r, "values")
		text, err := json.MarshalIndent(values, "\r", " \t")
		if err != nil {
			r.Fatal(err)
		}
		checkCompact(r, string(text))
		if got, want := CountSpaces(string(text)), strings.Count(strings.Join(values, ""), " "); got != want {
			r.Fatalf("%q has %d spaces inside strings, want %d", text, got, want)
		}
	})
}

func FuzzCompact(f *testing.F) {
	f.Add(`{ "a \\" : [ "\" b", 1 ] }`)
	f.Fuzz(func(t *testing.T, text string) { checkCompact(t, text) })
}
