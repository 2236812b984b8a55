package backends

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/internal/wait"
)

// openUpload is a multipart upload whose requests can go to any server.
type openUpload struct {
	path, id string
	etags    []string
}

func (u *openUpload) nextPart(content string) request {
	return object("PUT", u.path, content).with("uploadId", u.id, "partNumber", fmt.Sprint(len(u.etags)+1))
}

func (u *openUpload) completion() request {
	var list string
	for i, etag := range u.etags {
		list += fmt.Sprintf("<Part><PartNumber>%d</PartNumber><ETag>%s</ETag></Part>", i+1, etag)
	}
	return object("POST", u.path, "<CompleteMultipartUpload>"+list+"</CompleteMultipartUpload>").with("uploadId", u.id)
}

func startUpload(t *testing.T, at endpoint, path string, parts ...string) *openUpload {
	t.Helper()
	u := &openUpload{path: path, id: at.do(t, object("POST", path, "", "X-Amz-Meta-Note", "kept").with("uploads", "")).element("UploadId")}
	for _, part := range parts {
		u.etags = append(u.etags, at.do(t, u.nextPart(part)).header.Get("ETag"))
	}
	return u
}

// testUploadsOfADeletedBucket checks that the next bucket of a name has no upload of the former one. A server can also reject the deletion.
func testUploadsOfADeletedBucket(t *testing.T, s *site) {
	s.gateway.do(t, object("PUT", "reused", ""))
	s.gateway.do(t, object("PUT", "reused/object", "x"))
	uploads := []*openUpload{startUpload(t, s.gateway, "reused/pay roll+é%41", "secret"), startUpload(t, s.gateway, "reused/other", "secret")}
	s.gateway.want(t, object("DELETE", "reused", ""), http.StatusConflict, "BucketNotEmpty")
	for _, u := range uploads {
		s.gateway.do(t, object("GET", u.path, "").with("uploadId", u.id)) // the failed deletion has aborted nothing
	}
	s.gateway.do(t, object("DELETE", "reused/object", ""))
	if s.gateway.try(t, object("DELETE", "reused", "")).status == http.StatusConflict {
		return
	}
	s.gateway.do(t, object("PUT", "reused", ""))
	for _, u := range uploads {
		if got := s.gateway.try(t, u.completion()); got.status < http.StatusBadRequest {
			t.Errorf("the upload %s was completed in the next bucket: %d", u.path, got.status)
		}
	}
}

// TestAnAbandonedUploadIsNamed follows an upload that fills the quota of an empty bucket.
func TestAnAbandonedUploadIsNamed(t *testing.T) {
	t.Parallel()
	s := startSite(t, "--s3")
	s.gateway.do(t, object("PUT", "traces", ""))
	startUpload(t, s.gateway, "traces/block", strings.Repeat("x", 9000))
	s.doorward(t, s.gateway, "bucket", "limit", "traces", "--storage", "10000")
	s.awaitOutput(t, "9000 bytes (90 %) in 0 objects", "bucket", "show", "traces")
	s.awaitOutput(t, "includes any old versions and unfinished multipart uploads", "bucket", "show", "traces")
	s.awaitOutput(t, "aws s3api list-multipart-uploads --bucket traces", "bucket", "show", "traces")
	s.gateway.want(t, object("PUT", "traces/next", strings.Repeat("x", 2000)), 403, "QuotaExceeded", "abort unfinished multipart uploads")
}

// TestUploadsOfC7902439Complete has this build continue, complete and expire the uploads that the release began.
func TestUploadsOfC7902439Complete(t *testing.T) {
	t.Parallel()
	dir, first, second := newSharedDir(t, ""), strings.Repeat("1", 5<<20), strings.Repeat("2", 5<<20)
	stage.Unpack(t, "testdata/c7902439.tar.gz", dir)
	const firstETag, endETag = `"2b5c91ad399409ec9b409b66f5bb00fb"`, `"7f021a1415b86f2d013b2618fb31ae53"`
	sent := &openUpload{"lab/new/sent", "c0a76790-7019-49f1-a56b-f70ae25598be", []string{firstETag, endETag}}
	continued := &openUpload{"lab/new/continued", "2d9e63a7-9013-4e4c-a319-4087d6453feb", []string{firstETag}}
	abandoned := &openUpload{path: "lab/abandoned", id: "2f0568a1-bae2-4777-b995-2986875ba1f2"}
	state, old := filepath.Join(dir, ".doorward/buckets/lab/uploads"), time.Now().AddDate(0, 0, -8)
	must(t, os.Chtimes(filepath.Join(state, abandoned.id), old, old))

	s := serveShared(t, dir, "--s3-expire-uploads", "7d")
	for _, part := range []string{second, "end"} {
		continued.etags = append(continued.etags, s.gateway.do(t, continued.nextPart(part)).header.Get("ETag"))
	}
	for u, want := range map[*openUpload]string{sent: first + "end", continued: first + second + "end"} {
		s.gateway.do(t, u.completion())
		if got := s.gateway.do(t, object("GET", u.path, "")); got.body != want || got.header.Get("X-Amz-Meta-Note") != "kept" {
			t.Errorf("%s has %d bytes and the header %v", u.path, len(got.body), got.header)
		}
	}
	wait.Until(t, "no upload remains", func() bool {
		entries, err := os.ReadDir(state)
		return err == nil && len(entries) == 0
	})
	if got := s.shell(0, "echo $(find lab | sort)"); got != "lab lab/new lab/new/continued lab/new/sent" {
		t.Errorf("the bucket has: %s", got)
	}
}
