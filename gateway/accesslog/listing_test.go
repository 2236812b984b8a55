package accesslog

import (
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	v1 "github.com/doorward/doorward/api/v1"
)

func listingOf(kind, query string, at time.Time) *Request {
	r := requestOf(physics, kind, "", at)
	r.In.Method, r.In.URL.RawQuery = "GET", query
	return r
}

func TestASearchOfAFolderFindsItsListings(t *testing.T) {
	t.Parallel()
	for query, isFound := range map[string]bool{
		"list-type=2&prefix=patients%2F&delimiter=%2F": true,
		"prefix=patients/2026/a;b&delimiter=/":         true,
		"versions&prefix=patients/":                    true,
		"uploads&prefix=pat":                           true,
		"":                                             true,
		"delimiter=-":                                  true,
		"delimiter=/":                                  false,
		"prefix=patients&delimiter=/":                  false,
		"prefix=patients2/":                            false,
		"prefix=public/":                               false,
		"versioning":                                   false,
	} {
		for _, kind := range []string{v1.EventRead, v1.EventDenied} {
			w := newWorld()
			l := w.start("a", defaultLimits)
			l.Record(listingOf(kind, query, w.now))
			q := everything(physics, 10)
			q.Bucket, q.Prefix = "photos", "patients/"
			if events, gaps := searchAll(t, l, q); (len(events) == 1) != isFound || len(gaps) > 0 {
				t.Errorf("%s ?%s: %d events, and the gaps %q", kind, query, len(events), listGaps(gaps))
			}
		}
	}
}

func TestASkippedListingWithoutAPrefixIsAGap(t *testing.T) {
	t.Parallel()
	w := newWorld()
	w.putReleased(strings.Replace(releasedLine("alice", ""), `"DeleteObject"`, `"ListObjectsV2"`, 1), strings.Replace(releasedLine("bob", ""), `"DeleteObject"`, `"HeadBucket"`, 1))
	l := w.start("a", defaultLimits)
	for name, row := range map[string]struct {
		prefix, user string
		hasGap       bool
	}{
		"a folder":                {"patients/", "", true},
		"the user who has listed": {"patients/", "alice", true},
		"another user":            {"patients/", "bob", false},
		"the bucket":              {"", "", false},
	} {
		q := everything(physics, 10)
		q.Bucket, q.Prefix, q.User = "photos", row.prefix, row.user
		if _, gaps := searchAll(t, l, q); slices.Contains(listGaps(gaps), "unprefixed  2026-12-01T12 2026-12-01T12") != row.hasGap {
			t.Errorf("%s: the gaps are %q", name, listGaps(gaps))
		}
	}
}

// A search finds every listing that returns a key of the folder.
func FuzzListing(f *testing.F) {
	f.Add("", "/", "a/", "b")
	f.Add(`a"`, "u", "a\"\x01/", "b;")
	f.Fuzz(func(t *testing.T, prefix, delimiter, folder, name string) {
		rest, isSelected := strings.CutPrefix(folder+name, prefix)
		if !isSelected || delimiter != "" && strings.Contains(rest, delimiter) || len(prefix+delimiter) > maxWord ||
			slices.ContainsFunc([]string{prefix, delimiter, folder}, func(s string) bool { return !utf8.ValidString(s) }) {
			return
		}
		r := listingOf(v1.EventRead, url.Values{"prefix": {prefix}, "delimiter": {delimiter}}.Encode(), time.Time{})
		if line := appendEvent(nil, r.Began, new(r.describe())); r.identify() != 0 {
			if ok, _ := matchListing(line, folder); !ok {
				t.Errorf("%q does not match %s", folder, line)
			}
		}
	})
}
