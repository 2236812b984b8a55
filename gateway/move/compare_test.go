package move

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/gateway/confine"
	"github.com/doorward/doorward/sidecar/protocol"
)

func TestWhenAnObjectDiffersFromItsCopy(t *testing.T) {
	const day, parts, other = 24 * time.Hour, `"0123-2"`, `"00000000000000000000000000000000"`
	header := func(name, value string) http.Header { return http.Header{name: {value}} }
	encrypted, copiedAt := header("X-Amz-Server-Side-Encryption", "aws:kms"), header("X-Amz-Meta-Mtime", fmt.Sprint(epoch.Unix(), ".5"))
	for _, row := range []struct {
		name           string
		source, target stored
		want           string
	}{
		{"it is the same", stored{body: "a"}, stored{body: "a", written: day}, ""},
		{"it has another size", stored{body: "a", etag: parts}, stored{body: "ab", written: day}, v1.DiffersContent},
		{"it has another MD5", stored{body: "a"}, stored{body: "b", written: day}, v1.DiffersContent},
		{"the source is encrypted", stored{body: "a", etag: other, header: encrypted}, stored{body: "a", written: day}, v1.DiffersEncryption},
		{"the copy is encrypted", stored{body: "a"}, stored{body: "a", etag: other, header: encrypted, written: day}, ""},
		{"it has parts, and an older source", stored{body: "a", etag: parts}, stored{body: "a", written: time.Second}, ""},
		{"it has parts, and a newer source", stored{body: "a", etag: parts, written: day}, stored{body: "b"}, v1.DiffersContent},
		{"it has parts, and was replaced during its copy", stored{body: "a", etag: parts, written: time.Second}, stored{body: "b", written: time.Minute, header: copiedAt}, v1.DiffersContent},
		{"it has parts, and was replaced during a long copy", stored{body: "a", etag: parts, written: time.Second}, stored{body: "b", written: time.Hour, header: copiedAt}, v1.DiffersContent},
		{"the copy's time has whole seconds", stored{body: "a", etag: parts, written: time.Second / 2}, stored{body: "a", header: copiedAt}, ""},
		{"its metadata changed after the copy", stored{written: day, header: header("X-Amz-Meta-State", "final")}, stored{}, v1.DiffersMetadata},
		{"its metadata changed, and the source's clock is slow", stored{}, stored{written: time.Minute, header: header("Cache-Control", "no-store")}, v1.DiffersMetadata},
		{"rclone dropped a header", stored{header: header("Expires", "1")}, stored{}, v1.DiffersHeaders},
		{"that header has changed", stored{header: header("Expires", "1")}, stored{header: header("Expires", "2")}, v1.DiffersMetadata},
		{"only rclone added metadata", stored{header: header("Content-Type", "binary/octet-stream")}, stored{header: copiedAt}, ""},
		{"a client changed its mtime", stored{header: header("X-Amz-Meta-Mtime", "5")}, stored{header: copiedAt}, v1.DiffersMetadata},
		{"the source hides it, and has other content", stored{body: "a", isHidden: true}, stored{body: "b"}, v1.DiffersContent},
		{"the source hides it, so a sync must not delete the copy", stored{body: "a", isHidden: true}, stored{body: "a"}, ""},
	} {
		kinds, _, err := compareAll(newServer(map[string]stored{"first": {}, "key": row.source}), newServer(map[string]stored{"first": {}, "key": row.target}))
		if err != nil || kinds["key"] != row.want {
			t.Errorf("%s: %v, %v; want %q", row.name, kinds, err, row.want)
		}
	}
}

func fill(count int, written time.Duration) map[string]stored {
	objects := map[string]stored{}
	for n := range count {
		objects[fmt.Sprintf("a%c%d", "/.-"[n%3], n)] = stored{body: "filler", written: written}
	}
	return objects
}

func TestEveryDifferenceIsFoundAcrossPages(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		count := rapid.SampledFrom([]int{0, 3, batchSize, batchSize + 40}).Draw(t, "filler")
		source, target := newServer(fill(count, 0)), newServer(fill(count, time.Hour))
		for _, s := range []*server{source, target} {
			s.pageSize, s.byFolders = rapid.IntRange(count/4+1, 400).Draw(t, "page size"), rapid.Bool().Draw(t, "by folders")
		}
		kinds := rapid.SampledFrom([]string{"", v1.DiffersMissing, v1.DiffersExtra, v1.DiffersContent, v1.DiffersMetadata})
		want := rapid.MapOf(rapid.StringMatching("[ab][/.+ %\n\u00e9a]{0,3}z"), kinds).Draw(t, "objects")
		for key, kind := range want {
			source.objects[key], target.objects[key] = stored{body: "a"}, stored{body: "a"}
			switch kind {
			case "":
				delete(want, key)
			case v1.DiffersMissing:
				delete(target.objects, key)
			case v1.DiffersExtra:
				delete(source.objects, key)
			case v1.DiffersContent:
				target.objects[key] = stored{body: "b"}
			case v1.DiffersMetadata:
				source.objects[key] = stored{body: "a", header: http.Header{"X-Amz-Meta-A": {"b"}}}
			}
		}
		got, objects, err := compareAll(source, target)
		if err != nil || !maps.Equal(got, want) || objects != len(source.objects) {
			t.Fatalf("%q in %d objects, %v; want %q in %d", got, objects, err, want, len(source.objects))
		}
		for _, r := range append(source.requests, target.requests...) {
			if r.Method != http.MethodHead && (r.Method != http.MethodGet || r.Key != "") {
				t.Fatalf("the comparison sent %+v", r)
			}
		}
	})
}

func TestEveryFailedRequestFailsTheComparison(t *testing.T) { synctest.Test(t, failEveryRequest) }

func failEveryRequest(t *testing.T) {
	for name, failure := range map[string]confine.Response{
		"a denial": respond(403, "<Error><Code>AccessDenied</Code></Error>"), "an outage": respond(503, ""), "a timeout": {},
	} {
		for side := range 2 {
			for failing := 1; ; failing++ {
				servers := []*server{newServer(fill(3, 0)), newServer(fill(3, 0))}
				s := servers[side]
				s.pageSize = 2
				var failed string // which also fails when it is repeated
				s.intercept = func(number int, r Request) (*confine.Response, error) {
					if number == failing {
						failed = fmt.Sprint(r)
					}
					switch {
					case fmt.Sprint(r) != failed:
						return nil, nil
					case failure.Status == 0:
						return nil, context.DeadlineExceeded
					}
					return &failure, nil
				}
				_, _, err := compareAll(servers[0], servers[1], v1.DiffersTags, v1.DiffersLocks)
				if failing > len(s.requests) {
					break
				}
				if err == nil {
					t.Errorf("%s of %+v at server %d is ignored", name, s.requests[failing-1], side)
				}
			}
		}
	}
}

func TestAWrongListingFailsTheComparison(t *testing.T) {
	for name, document := range map[string]string{
		"an error with status 200": "<Error><Code>InternalError</Code></Error>",
		"a broken document":        "<ListBucketResult><Contents>",
		"no continuation token":    "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
		"the same token again":     "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>a</NextContinuationToken></ListBucketResult>",
		"an ignored start":         string(newServer(fill(batchSize+1, 0)).list(nil).Body),
	} {
		source := newServer(fill(1, 0))
		source.intercept = func(_ int, r Request) (*confine.Response, error) {
			if r.Query.Has("list-type") {
				return new(respond(200, document)), nil
			}
			return nil, nil
		}
		if _, _, err := compareAll(source, newServer(fill(0, 0))); err == nil || errors.Is(err, errEndless) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzResponses(f *testing.F) {
	f.Add(newServer(fill(2, 0)).list(nil).Body)
	f.Add([]byte(encodeMarker("a", "b")))
	f.Add([]byte(retention("COMPLIANCE", 1)))
	f.Add([]byte(tags("a")))
	for _, document := range allSettings {
		f.Add([]byte(document))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		objects, _, _ := parseListing(text, "")
		for _, o := range objects {
			if o.key == "" {
				t.Error("an object without a key")
			}
		}
		for _, s := range settings {
			_, _ = s.parse(text)
		}
		if names, _ := listOtherExpirations(text, text); len(names) > 0 {
			t.Errorf("the rules %q differ from themselves", names)
		}
		hasSameRules(text, text)
		for _, p := range protections {
			if v, err := p.parse(text); err == nil && !p.covers(&v, &v) {
				t.Errorf("the %s differs from itself", p.subresource)
			}
		}
		_ = new(confine.Dialect).CheckLifecycle(text)
		_, _, _ = decodeMarker(string(text))
		if a, b, err := decodeMarker(encodeMarker(string(text), "")); a != string(text) || b != "" || err != nil {
			t.Errorf("the marker has %q and %q: %v", a, b, err)
		}
	})
}

func TestAPageOfLongKeysFitsTheStoresLimit(t *testing.T) {
	objects := map[string]stored{}
	for n := range 1100 {
		objects[fmt.Sprintf("%01024d", n)] = stored{}
	}
	var page v1.Comparison
	err := Compare(t.Context(), newServer(objects).bucket("main"), newServer(map[string]stored{}).bucket("ceph"), &page, func() bool { return false })
	if text, _ := json.Marshal(page); err != nil || page.Marker == "" || len(text) > protocol.MaxTaskResult {
		t.Errorf("%d bytes, marker %q: %v", len(text), page.Marker, err)
	}
}

func TestPrivateFilesAreComparedByTheirListing(t *testing.T) {
	for side := range 2 {
		servers := []*server{newServer(fill(9, 0)), newServer(fill(9, 0))}
		source, target := servers[0], servers[1]
		servers[1-side].byFolders = true
		servers[side].intercept = func(_ int, r Request) (*confine.Response, error) {
			if r.Method == http.MethodHead {
				return nil, ErrPrivateFile
			}
			return nil, nil
		}
		maps.Copy(source.objects, map[string]stored{"a": {}, "newer": {etag: "file", written: time.Hour}, "longer": {body: "a"}})
		maps.Copy(target.objects, map[string]stored{"new": {}, "newer": {}, "longer": {}})
		want := map[string]string{"a": v1.DiffersMissing, "new": v1.DiffersExtra, "newer": v1.DiffersContent, "longer": v1.DiffersContent}
		if got, _, err := compareAll(source, target); err != nil || !maps.Equal(got, want) {
			t.Errorf("private files at server %d: %v, %v", side, got, err)
		}
	}
}
