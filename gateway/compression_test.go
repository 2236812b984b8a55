package gateway

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"testing"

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
func compressingServer(text string) *server {
	return &server{answer: func(w http.ResponseWriter, r *http.Request) {
		body := text
		if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
			w.Header().Set("Content-Encoding", "gzip")
			body = compress(text)
		}
		_, _ = io.WriteString(w, body)
	}}
}

func TestOnlyObjectsArriveCompressed(t *testing.T) {
	t.Parallel()
	as := user(t, "compressor", everything)
	for _, row := range []struct{ name, method, target, body, response, want string }{
		{"the list of buckets is filtered", "GET", "/", "",
			"<ListAllMyBucketsResult><Buckets><Bucket><Name>photos</Name></Bucket></Buckets></ListAllMyBucketsResult>", "<Name>photos</Name>"},
		{"a listing can be verified", "GET", "/bucket?list-type=2", "", "<ListBucketResult/>", "<ListBucketResult/>"},
		{"the location of a completed upload is replaced", "POST", "/bucket/k?uploadId=1", "<CompleteMultipartUpload/>",
			"<CompleteMultipartUploadResult><Location>internal</Location></CompleteMultipartUploadResult>", "/bucket/k</Location>"},
		{"an object keeps its encoding", "GET", "/bucket/k", "", "content", compress("content")},
	} {
		gateway := front(t, compressingServer(row.response))
		status, body := send(t, request(t, as, row.method, gateway, row.target, sigv4.UnsignedPayload, strings.NewReader(row.body), "Accept-Encoding", "gzip"))
		if status != http.StatusOK || !strings.Contains(body, row.want) {
			t.Errorf("%s: %d %q, want %q", row.name, status, body, row.want)
		}
	}
}
