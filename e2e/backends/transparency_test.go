package backends

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

// workloadBucket begins the names of the two buckets of the workload, which have the same length.
const workloadBucket = "workload-"

// transcript records the raw responses to the workload at one endpoint.
type transcript struct {
	t      *testing.T
	to     endpoint
	bucket string
	steps  []step
}

type step struct {
	name    string
	status  int
	headers []string // the raw lines
	body    string
}

// send records a request on its own connection, from which the header lines are read as the peer wrote them.
func (w *transcript) send(name string, r request) response {
	t := w.t
	r.bucket = w.bucket
	out := w.to.sign(t, r)
	conn, err := net.Dial("tcp", out.URL.Host)
	must(t, err)
	defer conn.Close()
	must(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	must(t, out.Write(conn))
	var raw bytes.Buffer
	got, err := http.ReadResponse(bufio.NewReader(io.TeeReader(conn, &raw)), out)
	must(t, err)
	body, err := io.ReadAll(got.Body)
	must(t, err)
	head, _, _ := strings.Cut(raw.String(), "\r\n\r\n")
	w.steps = append(w.steps, step{name, got.StatusCode, strings.Split(head, "\r\n")[1:], string(body)})
	return response{got.StatusCode, got.Header, string(body)}
}

// runWorkload uses a bucket as applications do, including their mistakes.
func runWorkload(t *testing.T, to endpoint, bucket string) []step {
	w := &transcript{t: t, to: to, bucket: bucket}
	w.send("CreateBucket", request{method: "PUT"})
	w.send("HeadBucket", request{method: "HEAD"})
	w.send("PutBucketVersioning", request{method: "PUT", query: pairs("versioning", ""), body: `<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>`})
	const key = "dir/a b+ü.txt"
	first := w.send("PutObject", request{method: "PUT", key: key, body: "first", header: pairs("Content-Type", "text/plain", "Cache-Control", "max-age=1",
		"Content-Disposition", `attachment; filename="a b"`, "Content-Language", "de", "X-Amz-Meta-Project", "x  y", "X-Amz-Tagging", "class=a%20b")})
	version := first.header.Get("X-Amz-Version-Id")
	w.send("PutObject of a folder", request{method: "PUT", key: "folder/"})
	w.send("HeadObject of a folder", request{method: "HEAD", key: "folder/"})
	w.send("HeadObject of an object as a folder", request{method: "HEAD", key: key + "/"})
	w.send("GetObject", request{method: "GET", key: key})
	w.send("HeadObject", request{method: "HEAD", key: key})
	w.send("GetObject of a range", request{method: "GET", key: key, header: pairs("Range", "bytes=1-2")})
	w.send("GetObject of an invalid range", request{method: "GET", key: key, header: pairs("Range", "bytes=100-200")})
	w.send("GetObject if modified", request{method: "GET", key: key, header: pairs("If-None-Match", first.header.Get("Etag"))})
	w.send("GetObject if unchanged", request{method: "GET", key: key, header: pairs("If-Match", `"other"`)})
	w.send("GetObject with response headers", request{method: "GET", key: key, query: pairs("response-content-type", "a/b", "response-content-disposition", "inline")})
	w.send("GetObject of a missing key", request{method: "GET", key: "missing"})
	w.send("GetObjectTagging", request{method: "GET", key: key, query: pairs("tagging", "")})
	w.send("PutObjectTagging", request{method: "PUT", key: key, query: pairs("tagging", ""), body: fillDocument(tagging, -1, "")})
	w.send("CopyObject", request{method: "PUT", key: "copy", header: pairs("X-Amz-Copy-Source", bucket+"/"+escape(key, true))})
	w.send("PostObject", request{method: "POST", key: "form", body: "posted", form: pairs("content-type", "text/plain")})
	w.send("PutObject again", request{method: "PUT", key: key, body: "second", header: pairs("Content-Type", "text/plain")})
	w.send("GetObject of a version", request{method: "GET", key: key, query: pairs("versionId", version)})

	upload := w.send("CreateMultipartUpload", request{method: "POST", key: "parts", query: pairs("uploads", "")}).element("UploadId")
	w.send("UploadPart", request{method: "PUT", key: "parts", query: pairs("uploadId", upload, "partNumber", "1"), body: "mine"})
	w.send("ListParts", request{method: "GET", key: "parts", query: pairs("uploadId", upload)})
	w.send("ListMultipartUploads", request{method: "GET", query: pairs("uploads", "")})
	w.send("CompleteMultipartUpload", request{method: "POST", key: "parts", query: pairs("uploadId", upload),
		body: `<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>` + mineETag + `</ETag></Part></CompleteMultipartUpload>`})
	upload = w.send("CreateMultipartUpload again", request{method: "POST", key: "aborted", query: pairs("uploads", "")}).element("UploadId")
	w.send("UploadPartCopy", request{method: "PUT", key: "aborted", query: pairs("uploadId", upload, "partNumber", "1"), header: pairs("X-Amz-Copy-Source", bucket+"/copy")})
	w.send("AbortMultipartUpload", request{method: "DELETE", key: "aborted", query: pairs("uploadId", upload)})

	w.send("ListObjects", request{method: "GET", query: pairs("delimiter", "/")})
	w.send("ListObjectsV2", request{method: "GET", query: pairs("list-type", "2", "prefix", "dir/", "start-after", "dir/a", "encoding-type", "url")})
	w.send("ListObjectVersions", request{method: "GET", query: pairs("versions", "", "prefix", "dir/")})
	w.send("DeleteObject", request{method: "DELETE", key: key})
	w.send("GetObject of a delete marker", request{method: "GET", key: key})
	w.send("DeleteObject of a version", request{method: "DELETE", key: key, query: pairs("versionId", version)})
	w.send("DeleteObjects", request{method: "POST", query: pairs("delete", ""), body: deletion(pairs("Key", "copy"))})
	return w.steps
}

// variable matches the text that differs between any two runs.
var variable = regexp.MustCompile(strings.Join([]string{
	workloadBucket + `\w+`, `127\.0\.0\.1:\d+`, `\w{3}, \d\d \w{3} \d{4} [\d:]{8} GMT`, `\d{4}-\d\d-\d\dT[\d:.]+Z`,
	`(?:VersionId|UploadId|RequestId|HostId|UploadIdMarker|VersionIdMarker)>[^<]+`,
}, "|"))

// variableHeaders are compared by name only.
var variableHeaders = []string{"x-amz-id-2", "x-amz-request-id", "x-amz-version-id", "x-amz-copy-source-version-id"}

// intendedDifferences lists the headers in which the gateway differs from the server: by step, or "" for every step. A name
// with + may only be added. In addition, the gateway writes ETag and x-amz-* as Amazon S3 does, and other names in canonical form.
var intendedDifferences = map[string][]string{
	// These belong to the connection, or name the gateway's region. MinIO omits its rate limit just after it has started.
	"": {"connection", "keep-alive", "transfer-encoding", "x-amz-bucket-region", "x-ratelimit-limit", "x-ratelimit-remaining"},
	// The body has the client's URL as its Location.
	"CompleteMultipartUpload": {"content-length"},
	// A 304 response has no content.
	"GetObject if modified": {"content-type"},
	// The server stores a form with PutObject, and some servers report less for a form.
	"PostObject": {"+etag", "+location", "+x-amz-version-id", "+x-amz-object-size"},
	// The gateway responds itself, because the server could reach the object.
	"HeadObject of an object as a folder": {"accept-ranges", "content-length", "server", "vary", "x-amz-id-2"},
}

func spellAsS3(name string) string {
	switch lower := strings.ToLower(name); {
	case lower == "etag":
		return "ETag"
	case strings.HasPrefix(lower, "x-amz-"):
		return lower
	}
	return http.CanonicalHeaderKey(name)
}

// normalize returns the lines of a response that must be equal in both runs.
func (s step) normalize(spell func(string) string) []string {
	var lines []string
	for _, line := range s.headers {
		name, value, _ := strings.Cut(line, ":")
		lower := strings.ToLower(name)
		if slices.Contains(intendedDifferences[""], lower) || slices.Contains(intendedDifferences[s.name], lower) {
			continue
		}
		if slices.Contains(variableHeaders, lower) {
			value = ""
		}
		lines = append(lines, spell(name)+": "+variable.ReplaceAllString(strings.TrimSpace(value), "*"))
	}
	slices.Sort(lines)
	return append(lines, fmt.Sprint("status ", s.status), variable.ReplaceAllString(s.body, "*"))
}

// testTransparency runs one workload directly and through the gateway, and compares the raw responses.
func testTransparency(t *testing.T, s *site) {
	direct, through := runWorkload(t, s.backend, workloadBucket+"direct"), runWorkload(t, s.gateway, workloadBucket+"behind")
	for i, want := range direct {
		wanted, got := want.normalize(spellAsS3), through[i].normalize(func(name string) string { return name })
		missing := slices.DeleteFunc(slices.Clone(wanted), func(line string) bool { return slices.Contains(got, line) })
		added := slices.DeleteFunc(slices.Clone(got), func(line string) bool {
			name, _, _ := strings.Cut(strings.ToLower(line), ":")
			return slices.Contains(wanted, line) || slices.Contains(intendedDifferences[want.name], "+"+name)
		})
		if len(missing)+len(added) > 0 {
			t.Errorf("%s: the gateway's response\nlacks %q\n adds %q", want.name, missing, added)
		}
	}
}
