package confine

import (
	"net/url"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

func TestOnlyListingsThatCanLeaveTheirPrefixAreVerified(t *testing.T) {
	for line, want := range map[string]bool{
		"GET ?prefix=ann/&marker=ann/a":                    false,
		"GET ?prefix=ann/&marker=bob/":                     true,
		"GET ?list-type=2&prefix=ann/&start-after=bob/":    true,
		"GET ?versions&prefix=ann/&key-marker=bob/":        true,
		"GET ?prefix=ann/&delimiter=/":                     false,
		"GET ?prefix=ann/&delimiter=a":                     true,
		"GET ?delimiter=a":                                 false,
		"GET ?uploads&prefix=ann//":                        true,
		"GET ?tagging&prefix=ann/&continuation-token=bob/": false,
	} {
		if got := newRequest(compat.Unknown, line).MayLeavePrefix(); got != want {
			t.Errorf("%s: %v, want %v", line, got, want)
		}
	}
}

func TestAListingIsRelayedOnlyIfAllItsNamesHaveThePrefix(t *testing.T) {
	r := newRequest(compat.Unknown, "GET ?prefix=ann/&marker=bob/")
	for document, want := range map[string]string{
		string(list("", "ann/a", "ann%2Fb").response.Body):                                            forwarded,
		string(list("", "ann/a", "bob/diary").response.Body):                                          "InvalidArgument",
		"<ListBucketResult><CommonPrefixes><Prefix>bob/</Prefix></CommonPrefixes></ListBucketResult>": "InvalidArgument",
		"<ListBucketResult><Contents><Key>ann/a</Key></Contents>":                                     "ServiceUnavailable",
		"<Error><Code>InternalError</Code></Error>":                                                   "ServiceUnavailable",
		"": "ServiceUnavailable",
	} {
		if got := outcomeOf(r, r.CheckListing([]byte(document))); got != want {
			t.Errorf("%s: %s, want %s", document, got, want)
		}
	}
}

func TestAMovedStartPositionSelectsTheSameKeys(t *testing.T) {
	name := rapid.StringMatching(`[ab/]{0,4}`)
	rapid.Check(t, func(t *rapid.T) {
		prefix, marker := name.Draw(t, "prefix"), name.Draw(t, "marker")
		key := prefix + name.Draw(t, "rest of the key")
		query := url.Values{"prefix": {prefix}, "marker": {marker}}
		newRequest(compat.SeaweedFS, "GET ?"+query.Encode()).MoveListingInside(query)
		moved := query.Get("marker")
		if moved != "" && !strings.HasPrefix(moved, prefix) || key != "" && (key > marker) != (key > moved) {
			t.Fatalf("the marker became %q", moved)
		}
	})
}

func TestNoPartOfAListingCountsAsEmpty(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		whole := list("", rapid.SliceOfN(rapid.StringMatching(`[a-z]{1,3}`), 1, 3).Draw(t, "keys")...).response
		whole.Body = whole.Body[:rapid.IntRange(0, len(whole.Body)).Draw(t, "length")]
		if checkListingEmpty(s3.OpListObjects, whole) == nil {
			t.Fatalf("%s counts as empty", whole.Body)
		}
	})
}

func FuzzListing(f *testing.F) {
	f.Add(list("", "ann/a").response.Body)
	f.Add([]byte("<ListVersionsResult><IsTruncated>true</IsTruncated><DeleteMarker><Key>bob/a</Key></DeleteMarker></ListVersionsResult>"))
	f.Add([]byte(noSuchBucket))
	f.Fuzz(func(t *testing.T, document []byte) {
		response := Response{Status: 200, Body: document}
		if response.Code() != "" && checkListingEmpty(s3.OpListObjects, response) == nil {
			t.Error("an error document counts as an empty listing")
		}
		p, _ := parsePage(response)
		inside, _ := listsOnlyPrefix(document, "ann")
		for _, object := range p.Contents {
			if inside && object.Key != "" && !strings.HasPrefix(object.Key, "ann") && !strings.Contains(object.Key, "%") {
				t.Errorf("%q passes as a key with the prefix", object.Key)
			}
		}
	})
}
