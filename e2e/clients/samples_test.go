package clients_test

import (
	"crypto/rand"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	front "github.com/doorward/doorward/gateway"
	"github.com/doorward/doorward/gateway/compat"
)

// sample is a request from the folder request_snapshot of the AWS SDK for Go, which has one for each S3 operation, with
// every parameter and header set to a placeholder.
type sample struct {
	name, method, path string
	query              url.Values
	header             http.Header
	body               string
}

// rejectedOperations are those of the SDK that Doorward does not authorize.
var rejectedOperations = []string{
	"CreateSession", "GetBucketDefaultStorageClass", "GetPart", "PutBucketDefaultStorageClass", "RenameObject", "WriteGetObjectResponse",
}

func readSamples(t *testing.T) (samples []sample) {
	t.Helper()
	dir, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "github.com/aws/aws-sdk-go-v2/service/s3").Output()
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(strings.TrimSpace(string(dir)), "request_snapshot", "*.request.snap"))
	if err != nil || len(files) < 100 {
		t.Fatalf("%d samples in %s: %v", len(files), dir, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		s := sample{name: strings.TrimSuffix(filepath.Base(file), ".request.snap"), header: http.Header{}}
		lines := strings.Split(string(text), "\n")
		method, target, _ := strings.Cut(lines[0], " ")
		u, err := url.Parse(target)
		if err != nil {
			t.Fatal(file, err)
		}
		s.method, s.path, s.query = method, strings.TrimSuffix(strings.Replace(u.Path, "__Key__", sampleKey, 1), "/"), u.Query()
		for lines = lines[2:]; len(lines) > 0 && lines[0] != ""; lines = lines[1:] {
			name, value, _ := strings.Cut(lines[0], ": ")
			s.header.Set(name, value)
		}
		s.body = strings.TrimSpace(strings.Join(lines, "\n"))
		samples = append(samples, s)
	}
	return samples
}

// minimal returns the sample without its optional parameters and headers, whose placeholders would have it rejected early.
func (s sample) minimal(bucket, uploadID string) sample {
	s.query, s.header = maps.Clone(s.query), maps.Clone(s.header)
	maps.DeleteFunc(s.query, func(name string, values []string) bool {
		return values[0] != "" && !slices.Contains([]string{"annotationName", "id", "list-type", "partNumber", "uploadId", "x-id"}, name)
	})
	if s.query.Has("uploadId") {
		s.query.Set("uploadId", uploadID)
	} else {
		s.query.Del("partNumber")
	}
	maps.DeleteFunc(s.header, func(name string, _ []string) bool {
		return name != "X-Amz-Copy-Source" && name != "X-Amz-Object-Attributes"
	})
	if s.header.Get("X-Amz-Copy-Source") != "" {
		s.header.Set("X-Amz-Copy-Source", bucket+"/"+sampleSource)
	}
	switch s.name {
	case "CreateBucket":
		s.body = ""
	case "PutBucketAcl", "PutObjectAcl":
		s.body = ""
		s.header.Set("X-Amz-Acl", "private")
	case "DeleteObjects":
		s.body = "<Delete><Object><Key>" + sampleKey + "</Key></Object></Delete>"
	case "PutObjectTagging", "PutBucketTagging":
		s.body = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
	}
	return s
}

func (s sample) send(t *testing.T, where theatre, as sigv4.Credentials, bucket string) (status int, text string) {
	t.Helper()
	target := "/" + bucket + s.path
	if s.name == "ListBuckets" || s.name == "ListDirectoryBuckets" {
		target = "/"
	}
	if len(s.query) > 0 {
		target += "?" + strings.ReplaceAll(s.query.Encode(), "+", "%20")
	}
	var fields []string
	for name, values := range s.header {
		fields = append(fields, name, values[0])
	}
	response, text := sendWith(t, where, as, s.method, target, s.body, fields...)
	return response.StatusCode, text
}

const sampleKey, sampleSource, sampleContent = "dismissals", "source", "precious content"

// fixture is a bucket with objects and an upload, an empty bucket and an unused name, all reached without the gateway.
type fixture struct {
	full                  *shelf
	prefix, empty, unused string
	uploadID              string
	state                 map[string]string
}

func newFixture(t *testing.T, direct theatre, key sigv4.Credentials) *fixture {
	prefix := "sample-" + strings.ToLower(rand.Text()[:10])
	f := &fixture{full: &shelf{T: t, where: direct, as: key, bucket: prefix + "-full"}, prefix: prefix, empty: prefix + "-empty", unused: prefix + "-unused"}
	(&shelf{T: t, where: direct, as: key, bucket: f.empty}).must("PUT", "", "")
	f.full.must("PUT", "", "")
	f.full.must("PUT", "/"+sampleKey, sampleContent, "X-Amz-Tagging", "team=blue")
	f.full.must("PUT", "/"+sampleSource, "another object")
	f.uploadID, _ = url.QueryUnescape(f.full.begin(sampleKey))
	f.state = f.read()
	return f
}

// read returns the state of the buckets and objects, by aspect.
func (f *fixture) read() map[string]string {
	_, buckets := sendWith(f.full.T, f.full.where, f.full.as, "GET", "/", "")
	state := map[string]string{"buckets": fmt.Sprint(regexp.MustCompile(f.prefix+`-\w+`).FindAllString(buckets, -1))}
	_, _, list := f.full.do("GET", "", "")
	status, _, content := f.full.do("GET", "/"+sampleKey, "")
	if status != http.StatusOK {
		content = code(content)
	}
	state["objects"] = fmt.Sprint(regexp.MustCompile(`<(Key|Size)>[^<]*`).FindAllString(list, -1), content)
	_, _, tags := f.full.do("GET", "/"+sampleKey+"?tagging=", "")
	state["tags"] = element(tags, "Value")
	return state
}

// sampleEffects are the aspects that an operation may change; its minimal request must change the first. Other operations change none.
var sampleEffects = map[string][]string{
	"CreateBucket": {"buckets"}, "DeleteBucket": {"buckets"},
	"PutObject": {"objects", "tags"}, "CopyObject": {"objects", "tags"}, "DeleteObject": {"objects", "tags"}, "DeleteObjects": {"objects", "tags"},
	"PutObjectTagging": {"tags"}, "DeleteObjectTagging": {"tags"},
}

// listings are the operations that may reveal the keys of a bucket.
var listings = []string{"ListObjects", "ListObjectsV2", "ListObjectVersions", "ListMultipartUploads"}

// checkSamples sends every sample through a gateway, as it is and in its minimal form, and watches the backend directly.
func checkSamples(t *testing.T, where theatre, as sigv4.Credentials, direct theatre, key sigv4.Credentials) {
	f := newFixture(t, direct, key)
	for _, whole := range readSamples(t) {
		for _, minimal := range []bool{false, true} {
			s, buckets := whole, []string{f.full.bucket}
			if minimal {
				s = whole.minimal(f.full.bucket, f.uploadID)
			}
			if s.path == "" {
				buckets = append(buckets, f.empty, f.unused)
			}
			spent := false // the request has configured a bucket or aborted the upload
			for _, bucket := range buckets {
				status, text := s.send(t, where, as, bucket)
				spent = spent || status < 300 && (s.method == "PUT" && s.path == "" || s.name == "AbortMultipartUpload")
				if minimal && bucket == f.full.bucket {
					t.Logf("%s: %d %s", s.name, status, code(text))
				}
				if strings.Contains(text, sampleContent) && s.name != "GetObject" || s.path == "" && status < 300 && s.method == "GET" &&
					strings.Contains(text, sampleKey) && !slices.Contains(listings, s.name) {
					t.Errorf("%s reveals objects: %d %.200s", s.name, status, text)
				}
			}
			after := f.read()
			for aspect, before := range f.state {
				changed, place := after[aspect] != before, slices.Index(sampleEffects[s.name], aspect)
				if changed && place < 0 || !changed && place == 0 && minimal {
					t.Errorf("%s (minimal: %v): the %s were %s and are %s", s.name, minimal, aspect, before, after[aspect])
				}
			}
			if spent || !maps.Equal(after, f.state) {
				f = newFixture(t, direct, key)
			}
		}
	}
}

// consumedHeaders are accepted and, on purpose, not forwarded.
var consumedHeaders = map[string]string{
	"X-Amz-Acl":                    "private is the default, and not every backend accepts the header",
	"X-Amz-Sdk-Checksum-Algorithm": "the checksum itself is verified or forwarded",
}

// TestEveryOperationAndHeaderOfTheSDKIsForwardedOrRejected puts the gateway in front of a mock of Amazon S3, which supports all.
func TestEveryOperationAndHeaderOfTheSDKIsForwardedOrRejected(t *testing.T) {
	var got atomic.Pointer[http.Request]
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Auth-Principal") != "" {
			got.Store(r)
		}
		fmt.Fprint(w, "<ListAllMyBucketsResult/>")
	}))
	t.Cleanup(backend.Close)
	address, _ := url.Parse(backend.URL)
	handler, err := front.New(front.Config{Sidecar: front.Inside{Authorizer: insideAuthorizer}, Backend: address, Type: compat.AmazonS3, Region: "us-east-1",
		Key: sigv4.Credentials{AccessKeyID: "any", Secret: "any"}})
	if err != nil {
		t.Fatal(err)
	}
	entrance := httptest.NewServer(handler)
	t.Cleanup(entrance.Close)
	where := inside
	where.S3 = entrance.URL
	send := func(s sample) (forwarded *http.Request, status int, text string) {
		got.Store(nil)
		status, text = s.send(t, where, signer(inside.root), "samples")
		return got.Load(), status, text
	}
	for _, whole := range readSamples(t) {
		s := whole.minimal("samples", "u")
		s.body = strings.NewReplacer("__Bucket__", "samples", "__TargetBucket__", "samples", "__BucketName__", "samples").Replace(s.body)
		forwarded, status, text := send(s)
		if slices.Contains(rejectedOperations, s.name) {
			if forwarded != nil || status < 400 {
				t.Errorf("%s is not rejected: %d %s", s.name, status, text)
			}
			continue
		}
		if forwarded == nil {
			t.Errorf("%s is neither forwarded nor listed as rejected: %d %s", s.name, status, text)
			continue
		}
		bucket, key, _ := strings.Cut(forwarded.URL.Path[1:], "/")
		operation := s3.Identify(forwarded.Method, bucket, key, forwarded.URL.RawQuery, forwarded.Header.Get("X-Amz-Copy-Source") != "")
		if want := strings.Replace(s.name, "ListDirectoryBuckets", "ListBuckets", 1); operation.Name() != want { // these differ only in the endpoint
			t.Errorf("%s is taken for %q", s.name, operation.Name())
		}
		for name := range whole.query {
			if !s3.SendsParameter(name) && name != "x-id" {
				t.Errorf("%s: the parameter %s is not known", s.name, name)
			}
		}
		for name, values := range whole.header {
			one := s
			one.header = maps.Clone(s.header)
			one.header[name] = values
			if forwarded, status, _ := send(one); consumedHeaders[name] == "" && (forwarded == nil && status < 400 || forwarded != nil && forwarded.Header.Get(name) == "") {
				t.Errorf("%s: %s is dropped silently", s.name, name)
			}
		}
	}
}
