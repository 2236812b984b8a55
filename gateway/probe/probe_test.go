package probe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

// careless is a server that returns 200 for everything, ignores all parameters and headers, resolves dot segments and deletes full
// buckets. Real servers are probed in e2e/backends.
type careless struct {
	paths        map[string]string // BUCKET and BUCKET/KEY
	retainsAll   bool
	acceptsNames bool // every bucket exists
}

func (c *careless) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(path.Clean(r.URL.Opaque), "/")
	content, exists := c.paths[name]
	switch {
	case name == "":
		fmt.Fprint(w, "<ListAllMyBucketsResult/>")
	case r.Method == http.MethodDelete && !c.retainsAll:
		maps.DeleteFunc(c.paths, func(other, _ string) bool { return other == name || strings.HasPrefix(other, name+"/") })
	case r.Method == http.MethodPut || r.Method == http.MethodPost:
		var body []byte
		if r.Body != nil {
			body, _ = io.ReadAll(r.Body)
		}
		if source := r.Header.Get("X-Amz-Copy-Source"); source != "" {
			body = []byte(c.paths[source])
		}
		c.paths[name] = string(body)
	case !exists && !c.acceptsNames:
		w.WriteHeader(http.StatusNotFound)
	case !strings.Contains(name, "/"):
		fmt.Fprint(w, "<ListBucketResult/>")
	default:
		fmt.Fprint(w, content)
	}
}

func (c *careless) probe(ctx context.Context) (*Report, error) {
	return Run(ctx, Server{
		Product: compat.AmazonLike, Region: "us-east-1",
		NewRequest: func(_ context.Context, method, bucket, key string, header http.Header, query string) *http.Request {
			return &http.Request{Method: method, Header: header, URL: &url.URL{Opaque: "/" + bucket + "/" + key, RawQuery: query}}
		},
		Send: func(r *http.Request) (*http.Response, error) {
			w := httptest.NewRecorder()
			c.ServeHTTP(w, r)
			return w.Result(), nil
		},
	})
}

func TestAServerThatAcceptsEverythingGetsNoFeature(t *testing.T) {
	t.Parallel()
	before := map[string]string{"payroll": "", "payroll/list": "salaries", "e": "", "e/a/b": "kept"}
	server := &careless{paths: maps.Clone(before)}
	report, err := server.probe(t.Context())
	if err != nil || !maps.Equal(server.paths, before) {
		t.Fatalf("%v; the server has %q", err, server.paths)
	}
	for name, found := range report.All() {
		if found == Yes && name != missingChild || found == Rejected {
			t.Errorf("%s: %s", name, found)
		}
	}
	b := compat.AmazonLike.Behavior(0)
	report.Correct(&b, true)
	if b.Checksums || b.Supports.Has(s3.OpDeleteBucketCors, compat.Routing) || b.Supports.Has(s3.OpCopyObject, compat.Preconditions) ||
		b.Hazards&compat.DeletesFullBuckets == 0 || b.Hazards&compat.StoresTruncatedUploads == 0 {
		t.Errorf("after %v: %+v", report.Findings, b)
	}
}

func TestNothingIsWrittenWhereEveryBucketSeemsToExist(t *testing.T) {
	server := &careless{paths: map[string]string{}, acceptsNames: true}
	if report, err := server.probe(t.Context()); report != nil || err == nil || len(server.paths) > 0 {
		t.Errorf("%v, %v, %q", report, err, server.paths)
	}
}

func TestABucketThatRemainsIsNamed(t *testing.T) {
	t.Parallel()
	report, err := (&careless{paths: map[string]string{}, retainsAll: true}).probe(t.Context())
	if report == nil || !errors.Is(err, ErrBucketRemains) || !strings.Contains(err.Error(), "doorward-probe-") {
		t.Errorf("%v, %v", report, err)
	}
}

func TestAnInterruptedProbeRemovesItsBucket(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	server := &careless{paths: map[string]string{}}
	if report, err := server.probe(ctx); report != nil || !errors.Is(err, context.Canceled) || len(server.paths) > 0 {
		t.Errorf("%v, %v, %q", report, err, server.paths)
	}
}

func TestFindingsOfAnotherReleaseOnlyRestrict(t *testing.T) {
	const confining = compat.DeletesFullBuckets | compat.CreatesBuckets | compat.ListsOutsidePrefix | compat.IgnoresMissingVersions | compat.UnescapesTwice
	rapid.Check(t, func(t *rapid.T) {
		written := &Report{Product: rapid.SampledFrom([]compat.Product{compat.Unknown, compat.MinIO, compat.SeaweedFS, compat.AmazonLike}).Draw(t, "product"), Findings: map[string]Finding{}}
		for _, test := range tests {
			written.Findings[test.name] = rapid.SampledFrom([]Finding{Yes, Yes, No, Rejected, Unclear}).Draw(t, test.name)
		}
		text, _ := json.Marshal(written)
		report, err := Parse(text)
		if err != nil || !reflect.DeepEqual(report, written) {
			t.Fatalf("%s: %v", text, err)
		}
		table := report.Product.Behavior(0)
		outdated, current := table, table
		report.Correct(&outdated, false)
		report.Correct(&current, true)
		if outdated.Supports.Union(&table.Supports) != table.Supports || outdated.ExactKeys && !table.ExactKeys || outdated.Checksums && !table.Checksums ||
			outdated.VerifiesPayload && !table.VerifiesPayload || table.Hazards&^outdated.Hazards != 0 {
			t.Errorf("outdated findings enable something: %+v", outdated)
		}
		if table.Hazards&confining&^current.Hazards != 0 {
			t.Errorf("the findings turn off a guard: %b", current.Hazards)
		}
		if found, has := report.Findings["CORS"], current.Supports.Has(s3.OpDeleteBucketCors, compat.Routing); found == Yes && !has || found == No && has {
			t.Errorf("CORS is %s, and enabled: %v", found, has)
		}
	})
}

func TestOnlyAFindingOnSlashesAllowsThem(t *testing.T) {
	earlier := map[string]Finding{exactKeys: Yes, checksumHeader: Yes, checksumTrailer: Yes}
	for name, row := range map[string]struct {
		product       compat.Product
		found         Finding
		isGuarded     bool
		isDismissible bool
	}{
		"Garage after an earlier probe":          {compat.Garage, "", true, false},
		"Garage whatever a probe finds":          {compat.Garage, Yes, true, false},
		"an unknown server after an earlier one": {compat.Unknown, "", true, true},
		"an unknown server that keeps the slash": {compat.Unknown, Yes, false, true},
		"an unknown server that trims it":        {compat.Unknown, No, true, false},
	} {
		report := &Report{Product: row.product, Findings: maps.Clone(earlier)}
		if row.found != "" {
			report.Findings[leadingSlash] = row.found
		}
		b := row.product.Behavior(0)
		report.Correct(&b, true)
		if b.Hazards&compat.TrimsLeadingSlashes != 0 != row.isGuarded || b.Checksums {
			t.Errorf("%s: %+v", name, b)
		}
		b.Dismiss(compat.TrimsLeadingSlashes)
		if b.Hazards&compat.TrimsLeadingSlashes == 0 != row.isDismissible {
			t.Errorf("%s, with exact_keys: %+v", name, b)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(`{"product":"MinIO","release":0,"time":"2026-01-02T03:04:05Z","findings":{"CORS":"yes","later":"no"}}`))
	f.Add([]byte(`{"product":"MinIO","findings":{"CORS":"maybe"}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		report, err := Parse(text)
		if err != nil {
			return
		}
		var b compat.Behavior
		report.Correct(&b, false)
		if b.Supports != (compat.Set{}) || b.ExactKeys || b.Checksums || b.VerifiesPayload {
			t.Errorf("%s enables %+v", text, b)
		}
	})
}
