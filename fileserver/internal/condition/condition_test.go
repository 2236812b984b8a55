package condition

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestAListMatchesEachOfItsETags(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		etags := rapid.SampledFrom([]string{`"a"`, `"ab"`, `"a-2"`, `"b"`})
		listed, etag := rapid.SliceOfN(etags, 1, 3).Draw(t, "listed"), etags.Draw(t, "etag")
		list, want := strings.Join(listed, rapid.SampledFrom([]string{",", ", ", " ,\t"}).Draw(t, "separator")), slices.Contains(listed, etag)
		for name, matches := range map[string]bool{
			"If-Match of a read":      Read{IfMatch: list}.Check(etag, time.Time{}) == nil,
			"If-None-Match of a read": Read{IfNoneMatch: list}.Check(etag, time.Time{}) == ErrNotModified,
			"If-Match of a write":     Write{IfMatch: list}.Check(etag, true) == nil,
			"If-Match of a deletion":  Deletion{IfMatch: list}.Check(etag, time.Time{}, 0) == nil,
		} {
			if matches != want {
				t.Fatalf("%s: %s matches %s: %t", name, list, etag, matches)
			}
		}
	})
}

func FuzzList(f *testing.F) {
	for _, list := range []string{"*", `"a", "b"`, `W/"b"`, `"",`} {
		f.Add(list)
	}
	f.Fuzz(func(t *testing.T, list string) {
		if isListed(list, "") || isListed(list, `"b"`) && !strings.ContainsAny(list, "b*") {
			t.Errorf("%q matches an object that it does not name", list)
		}
	})
}
