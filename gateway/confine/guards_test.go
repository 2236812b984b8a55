package confine

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

// scenario is a request, the queries of its guards, and its outcome.
type scenario struct {
	name    string
	hazard  compat.Hazard // without which the outcome or the queries differ; zero if the guard depends on the product
	product compat.Product
	line    string
	header  []string
	entry   *Entry
	steps   []step
	want    string
	// unguarded are the queries that other guards send without the hazard.
	unguarded []step
}

func (s *scenario) newRequest() *Request {
	r := newRequest(s.product, s.line, s.header...)
	if s.entry != nil {
		r.Entries = []Entry{*s.entry}
	}
	return r
}

var (
	noVersions   = get("GET b?versions", 200, "<ListVersionsResult/>")
	noSuchBucket = "<Error><Code>NoSuchBucket</Code></Error>"
	twoUploads   = "<Upload><Key>a%2Bb</Key><UploadId>u</UploadId></Upload><Upload><Key>c</Key><UploadId>v</UploadId></Upload>"
	copyOfA      = []string{copySource, "b/a"}
)

var scenarios = []scenario{
	{name: "a read needs no query", product: compat.SeaweedFS, line: "GET a", want: forwarded},
	{name: "an empty segment", product: compat.MinIO, line: "GET a//b", want: "InvalidArgument"},
	{name: "a backslash", hazard: compat.ConvertsBackslashes, product: compat.SeaweedFS, line: `GET a\b`, want: "InvalidArgument"},
	{name: "a leading slash", hazard: compat.TrimsLeadingSlashes, product: compat.Garage, line: "GET /a", want: "InvalidArgument"},
	{name: "the key that is the bucket", product: compat.Garage, line: "GET /", want: "InvalidArgument"},
	{name: "a leading slash at a server that was never tested", product: compat.Wasabi, line: "DELETE /a", want: "InvalidArgument"},
	{name: "the ID of a bucket", hazard: compat.ResolvesBucketIDs, product: compat.Garage, line: "PUT c",
		header: []string{copySource, strings.Repeat("0aF9", 16) + "/a"}, want: "InvalidBucketName"},
	{name: "the server's own data", product: compat.Versitygw, line: "GET .sgwtmp/a", want: "InvalidArgument"},
	{name: "a listing of the server's own data", product: compat.Versitygw, line: "GET ?prefix=.sgwtmp/", want: "InvalidArgument"},
	{name: "a source among the server's own data", product: compat.MinIO, line: "PUT c", header: []string{copySource, "b/a__XLDIR__"}, want: "InvalidArgument"},
	{name: "an upload ID that continues the key", hazard: compat.JoinsIDsToKeys, product: compat.Ceph, line: "DELETE a?uploadId=txt.2", want: "NoSuchUpload"},
	{name: "a version ID that begins the key", hazard: compat.JoinsIDsToKeys, product: compat.Ceph, line: "GET a?versionId=v_x", want: "InvalidArgument"},
	{name: "an entry whose version ID is a path", product: compat.MinIO, line: "POST ?delete", entry: &Entry{Key: "a", Version: "../v"}, want: "InvalidArgument"},
	{name: "a source that is decoded twice", hazard: compat.UnescapesTwice, product: compat.Ceph, line: "PUT c?uploadId=u&partNumber=1",
		header: []string{copySource, "b/%2561"}, want: "InvalidArgument"},

	{name: "a folder without a twin", hazard: compat.IgnoresTrailingSlash, product: compat.Versitygw, line: "GET a/", steps: []step{head("b/a", 404)}, want: forwarded},
	{name: "a folder that the server also confirms without its slash", product: compat.Versitygw, line: "GET a/",
		steps: []step{head("b/a", 200, "Content-Type", "application/x-directory"), list("b/a", "a/")}, want: forwarded},
	{name: "the tags of an object with the type of a directory", product: compat.Versitygw, line: "GET a?tagging",
		steps: []step{head("b/a", 200, "Content-Type", "httpd/unix-directory"), list("b/a", "a"), head("b/a/", 404)}, want: forwarded},
	{name: "a folder that could replace an object", product: compat.Unknown, line: "PUT a/", steps: []step{head("b/a", 200), list("b/a/")}, want: "KeyConflict"},
	{name: "a folder that would reach the upload of an object", product: compat.AmazonLike, line: "DELETE a/?uploadId=u", want: "InvalidArgument"},
	{name: "a deletion that would reach the parent", hazard: compat.DeletesParents, product: compat.AmazonLike, line: "DELETE a/b",
		steps: []step{head("b/a/b", 404)}, want: absent},
	{name: "a deletion in a real folder", product: compat.AmazonLike, line: "DELETE a/b", steps: []step{head("b/a/b", 200)}, want: forwarded},
	{name: "a folder that could become an object", hazard: compat.StoresFoldersAsObjects, product: compat.AmazonLike, line: "PUT a/", want: "InvalidArgument",
		unguarded: []step{head("b/a", 404), head("b/", 200)}},
	{name: "a read of a folder that would reach an object", product: compat.Versitygw, line: "GET a/", steps: []step{head("b/a", 200)}, want: "NoSuchKey"},
	{name: "a folder over a delete marker", product: compat.Versitygw, line: "PUT a/", steps: []step{head("b/a", 404, "X-Amz-Delete-Marker", "true")}, want: "KeyConflict"},
	{name: "the deletion of a folder that would reach an object", product: compat.Versitygw, line: "DELETE a/", steps: []step{head("b/a", 200)}, want: absent},
	{name: "the same in a list of deletions", product: compat.Versitygw, line: "POST ?delete", entry: &Entry{Key: "a/"}, steps: []step{head("b/a", 200)}, want: absent},
	{name: "a copy of a folder that would reach an object", product: compat.Versitygw, line: "PUT c", header: []string{copySource, "b/a/"},
		steps: []step{head("b/a", 200)}, want: "NoSuchKey"},
	{name: "an unrecognized server stores both twins", product: compat.Unknown, line: "DELETE a/", steps: []step{head("b/a", 200), list("b/a/", "a/")}, want: forwarded},
	{name: "an unrecognized server stores one twin", product: compat.Unknown, line: "DELETE a/", steps: []step{head("b/a", 200), list("b/a/", "a/x")}, want: absent},
	{name: "a deletion that would reach a folder", hazard: compat.ReplacesFolders, product: compat.SeaweedFS, line: "DELETE a",
		steps: []step{head("b/a/", 200), list("b/a/", "a/")}, want: absent},
	{name: "an upload that would replace a folder", product: compat.SeaweedFS, line: "PUT a", steps: []step{head("b/a/", 200), list("b/a/", "a/")}, want: "KeyConflict"},
	{name: "a deletion beside a directory without a folder object", product: compat.SeaweedFS, line: "DELETE a",
		steps: []step{head("b/a/", 200), list("b/a/", "a/x")}, want: forwarded},
	{name: "a multipart upload to a folder", product: compat.SeaweedFS, line: "POST a/?uploads", want: "InvalidArgument"},
	{name: "a part needs no query for a folder", product: compat.SeaweedFS, line: "PUT a?uploadId=u&partNumber=1", steps: []step{head("b/", 200)}, want: forwarded},
	{name: "the tags of an object", product: compat.Versitygw, line: "PUT a?tagging", steps: []step{head("b/a", 200), head("b/a/", 404)}, want: forwarded},
	{name: "the tags of a directory", product: compat.Versitygw, line: "PUT a?tagging", steps: []step{head("b/a", 404), head("b/", 200)}, want: "NoSuchKey"},
	{name: "the tags of an object whose twin is stored too", product: compat.Unknown, line: "GET a?tagging",
		steps: []step{head("b/a", 200), head("b/a/", 200), list("b/a/", "a/"), list("b/a", "a")}, want: forwarded},

	{name: "an upload to a bucket", hazard: compat.CreatesBuckets, product: compat.Unknown, line: "PUT a", steps: []step{head("b/", 200)}, want: forwarded},
	{name: "an upload to a missing bucket", product: compat.Unknown, line: "POST a?uploads", steps: []step{head("b/", 404)}, want: "NoSuchBucket"},
	{name: "an empty bucket", hazard: compat.DeletesFullBuckets, product: compat.SeaweedFS, line: "DELETE ", steps: []step{noVersions, list("b/")}, want: forwarded},
	{name: "a bucket with an object", product: compat.SeaweedFS, line: "DELETE ", steps: []step{noVersions, list("b/", "a")}, want: "BucketNotEmpty"},
	{name: "a bucket of which only an alias would be deleted", product: compat.Garage, line: "DELETE ",
		steps: []step{get("GET b?versions", 501, ""), list("b/", "a")}, want: "BucketNotEmpty"},
	{name: "a bucket with a version", product: compat.SeaweedFS, line: "DELETE ",
		steps: []step{get("GET b?versions", 200, "<ListVersionsResult><Version><Key>a</Key></Version></ListVersionsResult>")}, want: "BucketNotEmpty"},
	{name: "a missing bucket", product: compat.SeaweedFS, line: "DELETE ", steps: []step{get("GET b?versions", 404, noSuchBucket), get("LIST b/", 404, noSuchBucket)}, want: forwarded},
	{name: "an empty bucket at a server without versions", product: compat.Unknown, line: "DELETE ", steps: []step{get("GET b?versions", 501, ""), list("b/")}, want: forwarded},
	{name: "a server with versions that does not list them", product: compat.SeaweedFS, line: "DELETE ", steps: []step{get("GET b?versions", 501, "")}, want: "ServiceUnavailable"},

	{name: "the uploads of an empty bucket", hazard: compat.RetainsUploads, product: compat.MinIO, line: "DELETE ", want: forwarded,
		steps: []step{uploads(twoUploads), noVersions, list("b/"), get("ABORT b/a+b u", 204, ""), get("ABORT b/c v", 404, "<Error><Code>NoSuchUpload</Code></Error>")}},
	{name: "the uploads of a bucket with an object", product: compat.MinIO, line: "DELETE ", steps: []step{uploads(twoUploads), noVersions, list("b/", "a")}, want: "BucketNotEmpty"},
	{name: "more uploads than a page has", product: compat.MinIO, line: "DELETE ", want: "ServiceUnavailable",
		steps: []step{uploads("<IsTruncated>true</IsTruncated>" + twoUploads), noVersions, list("b/"), get("ABORT b/a+b u", 204, ""), get("ABORT b/c v", 204, "")}},
	{name: "an upload whose key cannot be decoded", product: compat.MinIO, line: "DELETE ", steps: []step{uploads("<Upload><Key>%</Key></Upload>")}, want: "ServiceUnavailable"},
	{name: "a bucket without uploads", product: compat.MinIO, line: "DELETE ", steps: []step{uploads("")}, want: forwarded},
	{name: "the uploads of a missing bucket", product: compat.MinIO, line: "DELETE ", steps: []step{get("GET b?uploads", 404, noSuchBucket)}, want: forwarded},

	{name: "a version in a bucket with versioning", hazard: compat.IgnoresMissingVersions, product: compat.Versitygw, line: "DELETE a?versionId=v",
		steps: []step{versioning("Suspended")}, want: forwarded},
	{name: "a version in a bucket without versioning", product: compat.Versitygw, line: "DELETE a?versionId=v", steps: []step{versioning("")}, want: "InvalidArgument"},
	{name: "the same in a list of deletions", product: compat.Versitygw, line: "POST ?delete", entry: &Entry{Key: "a", Version: "v"},
		steps: []step{versioning("")}, want: "InvalidArgument"},
	{name: "a version at a server whose versioning is not configured", product: compat.Versitygw, line: "DELETE a?versionId=v",
		steps: []step{get("GET b?versioning", 400, "<Error><Code>VersioningNotConfigured</Code></Error>")}, want: "InvalidArgument"},
	{name: "a version at a server without versions", product: compat.Garage, line: "POST ?delete", entry: &Entry{Key: "a", Version: "v"}, want: "NotImplemented"},
	{name: "an entry with a precondition that is ignored", product: compat.MinIO, line: "POST ?delete", entry: &Entry{Key: "a", IsConditional: true}, want: "NotImplemented"},

	{name: "a read of a version that would get the current object", hazard: compat.ReadsCurrentVersion, product: compat.Garage, line: "GET a?versionId=v",
		want: "NotImplemented"},
	{name: "a copy of such a version", product: compat.Garage, line: "PUT c", header: []string{copySource, "b/a?versionId=v"}, want: "NotImplemented"},
	{name: "a read of the only version", product: compat.Garage, line: "GET a?versionId=null", want: forwarded},

	{name: "a first lock that is not enforced", hazard: compat.BypassesLocks, product: compat.Versitygw, line: "PUT ?object-lock", want: "NotImplemented",
		steps: []step{get("GET b?object-lock", 404, "<Error><Code>ObjectLockConfigurationNotFoundError</Code></Error>")}},
	{name: "the default retention of a bucket with such a lock", product: compat.Versitygw, line: "PUT ?object-lock", want: forwarded,
		steps: []step{get("GET b?object-lock", 200, "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>")}},

	{name: "a create-only write of a new object", hazard: compat.IgnoresCreateOnly, product: compat.MinIO, line: "PUT a", header: []string{"If-None-Match", "*"},
		steps: []step{head("b/a", 404)}, want: forwarded},
	{name: "a create-only completion over an object", product: compat.MinIO, line: "POST a?uploadId=u", header: []string{"If-None-Match", "*"},
		steps: []step{head("b/a", 200)}, want: "PreconditionFailed"},

	{name: "a copy of an object at versitygw", product: compat.Versitygw, line: "PUT c", header: copyOfA, steps: []step{head("b/a", 200)}, want: forwarded},
	{name: "a copy of a deleted object", product: compat.Versitygw, line: "PUT c", header: copyOfA, steps: []step{head("b/a", 404), head("b/", 200)}, want: "NoSuchKey"},
	{name: "a copy of a delete marker", product: compat.Versitygw, line: "PUT c", header: []string{copySource, "b/a?versionId=v"}, steps: []step{head("b/a v", 405)}, want: "InvalidRequest"},
	{name: "If-Match on a deleted object", product: compat.Versitygw, line: "PUT a", header: []string{"If-Match", `"e"`},
		steps: []step{head("b/a", 404), head("b/", 200)}, want: "NoSuchKey"},

	{name: "a copy whose condition holds at Ceph", product: compat.Ceph, line: "PUT c", header: append([]string{copySource + "-If-Match", `"e"`}, copyOfA...),
		steps: []step{head("b/a", 200)}, want: forwarded},
	{name: "a part whose condition fails at Ceph", product: compat.Ceph, line: "PUT c?uploadId=u&partNumber=1", header: append([]string{copySource + "-If-Match", `"e"`}, copyOfA...),
		steps: []step{head("b/a", 412)}, want: "PreconditionFailed"},
	{name: "a copy that would keep its tags at Ceph", product: compat.Ceph, line: "PUT c", header: append([]string{"X-Amz-Tagging-Directive", "REPLACE"}, copyOfA...),
		steps: []step{head("b/a", 200, "X-Amz-Tagging-Count", "1")}, want: "NotImplemented"},
	{name: "a precondition without versioning at Ceph", product: compat.Ceph, line: "PUT a", header: []string{"If-None-Match", "*"}, steps: []step{versioning("")}, want: forwarded},
	{name: "a precondition with versioning at Ceph", product: compat.Ceph, line: "PUT a", header: []string{"If-None-Match", "*"}, steps: []step{versioning("Enabled")}, want: "NotImplemented"},
}

func TestEachGuardDecidesByTheServersResponses(t *testing.T) {
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			r := s.newRequest()
			if got := outcomeOf(r, runGuards(t, r, s.steps)); got != s.want {
				t.Errorf("%s at %s: %s, want %s", s.line, s.product, got, s.want)
			}
		})
	}
}

var errNoResponse = errors.New("no response")

// failuresOf returns the ways in which a query can fail.
func failuresOf(query string) map[string]step {
	all := map[string]step{"no response": {query: query, err: errNoResponse}}
	for _, status := range []int{401, 408, 429, 500, 502, 503, 504} {
		all[http.StatusText(status)] = get(query, status, "")
	}
	if !strings.HasSuffix(query, " b/") || !strings.HasPrefix(query, "HEAD") { // for a bucket, these mean that it exists
		all["a denial"] = get(query, 403, "")
		all["a redirect"] = get(query, 301, "")
	}
	if strings.HasPrefix(query, "HEAD") {
		return all
	}
	all["a timeout with status 400"] = get(query, 400, "<Error><Code>RequestTimeout</Code></Error>")
	all["a 404 of a proxy"] = get(query, 404, "404 page not found")
	for name, body := range map[string]string{
		"an empty body":            "",
		"an error with status 200": "<Error><Code>InternalError</Code></Error>",
		"the page of a proxy":      "<html><body>Maintenance</body></html>",
		"a truncated document":     "<ListBucketResult><Name>b</Name>",
		"an empty first page":      "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
	} {
		all[name] = get(query, 200, body)
	}
	return all
}

// operationOf returns the name of a query's S3 operation.
func operationOf(query string) string {
	switch method, target, _ := strings.Cut(query, " "); {
	case method == "HEAD" && target == "b/":
		return "HeadBucket"
	case method == "GET":
		return map[string]string{"b?versions": "ListObjectVersions", "b?versioning": "GetBucketVersioning", "b?uploads": "ListMultipartUploads"}[target]
	case method == "LIST" && target == "b/":
		return "ListObjects"
	default:
		return map[string]string{"HEAD": "HeadObject", "LIST": "ListObjectsV2", "ABORT": "AbortMultipartUpload"}[method]
	}
}

func TestOnlyAnImplementedQueryIsWorthARetry(t *testing.T) {
	for status, want := range map[int]string{501: "The server must implement", 405: "The server must implement", 500: "Please try again"} {
		_, err := BucketExists(&script{t, []step{head("b/", status)}}, "b")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("status %d: %v, want %q", status, err, want)
		}
	}
}

func TestAFailedQueryNeverCountsAsAbsentOrEmpty(t *testing.T) {
	for _, s := range scenarios {
		for n, healthy := range s.steps {
			for failure, failed := range failuresOf(healthy.query) {
				t.Run(s.name+": "+failure+" for "+healthy.query, func(t *testing.T) {
					r := s.newRequest()
					err := runGuards(t, r, append(slices.Clone(s.steps[:n]), failed))
					want := "ServiceUnavailable"
					if failed.err != nil {
						want = failed.err.Error()
					}
					if got := outcomeOf(r, err); got != want || err == nil {
						t.Errorf("%s at %s: %s, want that the whole request fails with %s", s.line, s.product, got, want)
					}
					cause := fmt.Sprintf("%s had the status %d.", operationOf(healthy.query), failed.response.Status)
					if failed.err == nil && err != nil && !strings.Contains(err.Error(), cause) {
						t.Errorf("%s at %s: %q lacks %q", s.line, s.product, err, cause)
					}
				})
			}
		}
	}
}

func TestTheTagsOfAnUploadsKeyAreNotThoseOfADirectory(t *testing.T) {
	r := newRequest(compat.Versitygw, "POST a?uploadId=u")
	r.Server = &script{t, []step{head("b/a", 404), head("b/", 200)}}
	if err := r.CheckName(r.Target(), s3.OpGetObjectTagging); !errors.Is(err, ErrTwinKey) {
		t.Errorf("%v, want %v", err, ErrTwinKey)
	}
}

func TestAnObjectBesideItsFolderNeverCountsAsAbsent(t *testing.T) {
	for version, steps := range map[string][]step{"": {head("b/a", 200)}, "null": {head("b/a", 404, "X-Amz-Delete-Marker", "true")}, "v": nil} {
		r := newRequest(compat.SeaweedFS, "GET a")
		r.Server = &script{t, append(steps, head("b/a/", 200), list("b/a/", "a/"))}
		if err := r.CheckName(Object{Bucket: "b", Key: "a", Version: version}, s3.OpGetObjectTagging); !errors.Is(err, ErrHiddenByTwin) {
			t.Errorf("version %q: %v, want %v", version, err, ErrHiddenByTwin)
		}
	}
}

// otherHazards need no query, or concern the body. Other tests in this package and in package gateway cover them.
const otherHazards = compat.ListsOutsidePrefix | compat.PublishesWebsites | compat.NeedsPreflightSlash |
	compat.StoresTruncatedUploads | compat.CorruptsUploadKeys | compat.IgnoresChecksums | compat.RequiresLockDigest

func TestEveryHazardHasAScenario(t *testing.T) {
	covered := otherHazards
	for _, s := range scenarios {
		if s.hazard == 0 {
			continue
		}
		covered |= s.hazard
		r := s.newRequest()
		r.Dialect.Hazards &^= s.hazard
		if got := outcomeOf(r, runGuards(t, r, s.unguarded)); got != forwarded {
			t.Errorf("%s: without its hazard, the outcome is %s", s.name, got)
		}
	}
	for _, product := range compat.Products() {
		if missing := dialectOf(product).Hazards &^ covered; missing != 0 {
			t.Errorf("%s has the hazards %#x, for which scenarios has no row", product, missing)
		}
	}
}

// An operation that stores content gets the header checks of PutObject, at a server that routes it but honors no header.
func TestEveryUploadGetsTheHeaderChecksOfPutObject(t *testing.T) {
	checked := 0
	for _, operation := range compat.Forwarded(s3.StoresMetadata) {
		for _, d := range compat.Demands {
			f := d.Feature(s3.OpPutObject)
			if f == 0 || f&(compat.Preconditions|compat.UnmodifiedSince) != 0 && !operation.Has(s3.StoresObject) || f == compat.Appends && !operation.Has(s3.StoresBody) {
				continue
			}
			r := newRequest(compat.Unknown, "PUT a", d.Header, "1")
			r.Operation = operation
			if got := outcomeOf(r, r.CheckDemands()); got != "NotImplemented" {
				t.Errorf("%s with %s is %s, although the server would ignore the header", operation.Name(), d.Header, got)
			}
			checked++
		}
	}
	if checked < 14 {
		t.Errorf("only %d headers were checked", checked)
	}
}

func TestAnOperationThatTheServerDoesNotRouteIsRejected(t *testing.T) {
	for line, want := range map[string]string{"PUT ?website": "would publish", "PUT ?tagging": "PutBucketTagging"} {
		if err := newRequest(compat.Garage, line).CheckOperation(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", line, err, want)
		}
	}
}

func TestOnlyUsableVersionIDsReachClients(t *testing.T) {
	for product, want := range map[compat.Product]int{compat.Garage: 0, compat.MinIO: 2} {
		header := newHeader([]string{"X-Amz-Version-Id", "v", "X-Amz-Copy-Source-Version-Id", "w"})
		if newRequest(product, "PUT a").HideVersions(header); len(header) != want {
			t.Errorf("%s: %v", product, header)
		}
	}
}
