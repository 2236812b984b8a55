package gateway

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
)

func compress(text string) string {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = io.WriteString(w, text) // a buffer does not fail
	_ = w.Close()
	return out.String()
}

// compressingServer compresses its response whenever the request allows that.
func compressingServer(status int, text string) *server {
	return &server{answer: func(w http.ResponseWriter, r *http.Request) {
		body := text
		if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			w.Header().Set("Content-Encoding", "gzip")
			body = compress(text)
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}}
}

func TestOnlyObjectsArriveCompressed(t *testing.T) {
	t.Parallel()
	as := user(t, "compressor", everything+`},{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::bucket/kept"},
		{"Effect":"Deny","Action":"s3:GetObject","Resource":"arn:aws:s3:::bucket/tagged","Condition":{"StringNotEquals":{"s3:ExistingObjectTag/a":"b"}}`)
	const (
		tags     = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
		wrongKey = "<Error><Code>InvalidAccessKeyId</Code></Error>"
		denial   = "<Error><Code>AccessDenied</Code></Error>"
	)
	for _, row := range []struct {
		name, method, target, body string
		status                     int
		response                   string
		wantStatus                 int
		want                       string
	}{
		{"the list of buckets is filtered", "GET", "/", "",
			200, "<ListAllMyBucketsResult><Buckets><Bucket><Name>photos</Name></Bucket></Buckets></ListAllMyBucketsResult>", 200, "<Name>photos</Name>"},
		{"a listing can be verified", "GET", "/bucket?list-type=2", "", 200, "<ListBucketResult/>", 200, "<ListBucketResult/>"},
		{"a listing of versions can be verified", "GET", "/bucket?versions", "", 200, "<ListVersionsResult/>", 200, "<ListVersionsResult/>"},
		{"a listing of uploads can be verified", "GET", "/bucket?uploads", "", 200, "<ListMultipartUploadsResult/>", 200, "<ListMultipartUploadsResult/>"},
		{"the location of a completed upload is replaced", "POST", "/bucket/k?uploadId=1", "<CompleteMultipartUpload/>",
			200, "<CompleteMultipartUploadResult><Location>internal</Location></CompleteMultipartUploadResult>", 200, "/bucket/k</Location>"},
		{"denied keys are added to a deletion", "POST", "/bucket?delete", "<Delete><Object><Key>k</Key></Object><Object><Key>kept</Key></Object></Delete>",
			200, "<DeleteResult><Deleted><Key>k</Key></Deleted></DeleteResult>", 200, "</Deleted><Error><Key>kept"},
		{"an existing bucket is accepted", "PUT", "/bucket", "", 409, "<Error><Code>BucketAlreadyOwnedByYou</Code></Error>", 200, ""},
		{"the tags of a download are read", "GET", "/bucket/tagged", "", 200, tags, 200, compress(tags)},
		{"an upload detects a rejected backend key", "PUT", "/bucket/k", "", 403, wrongKey, 503, "own access key"},
		{"a download detects a rejected backend key", "GET", "/bucket/k", "", 403, wrongKey, 503, "own access key"},
		{"a HEAD detects a rejected backend key", "HEAD", "/bucket/k", "", 403, wrongKey, 503, ""},
		{"another error of a download is relayed", "GET", "/bucket/k", "", 403, denial, 403, compress(denial)},
		{"an object keeps its encoding", "GET", "/bucket/k", "", 200, "content", 200, compress("content")},
	} {
		gateway := front(t, compressingServer(row.status, row.response))
		status, body := send(t, request(t, as, row.method, gateway, row.target, sigv4.UnsignedPayload, strings.NewReader(row.body), "Accept-Encoding", "gzip"))
		if status != row.wantStatus || !strings.Contains(body, row.want) {
			t.Errorf("%s: %d %q, want %d %q", row.name, status, body, row.wantStatus, row.want)
		}
	}
}

func TestOnlyDownloadsAcceptAnEncoding(t *testing.T) {
	t.Parallel()
	for n := range 256 {
		x := exchange{operation: s3.Operation(n), in: &http.Request{Header: http.Header{"Accept-Encoding": {"gzip"}}}}
		isDownload := x.operation == s3.OpGetObject || x.operation == s3.OpHeadObject
		if got := x.buildHeader()["Accept-Encoding"]; (got != nil) != isDownload {
			t.Errorf("operation %d is forwarded with Accept-Encoding %q", n, got)
		}
	}
}
