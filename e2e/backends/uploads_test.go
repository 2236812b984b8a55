package backends

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/internal/releases"
	"github.com/doorward/doorward/internal/tier"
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
	s.awaitOutput(t, "includes any unfinished multipart uploads", "bucket", "show", "traces")
	s.awaitOutput(t, "aws s3api list-multipart-uploads --bucket traces", "bucket", "show", "traces")
	s.gateway.want(t, object("PUT", "traces/next", strings.Repeat("x", 2000)), 403, "QuotaExceeded", "abort unfinished multipart uploads")
}

// TestUploadsOfC7902439Complete has this build continue, complete and expire the uploads that the release began.
func TestUploadsOfC7902439Complete(t *testing.T) {
	tier.Long(t, tier.Fleet)
	t.Parallel()
	dir, first, second := newSharedDir(t, ""), strings.Repeat("1", 5<<20), strings.Repeat("2", 5<<20)
	must(t, os.Mkdir(dir+"/lab", 0o777))
	must(t, os.Chmod(dir+"/lab", 0o777))
	released := startReleasedFileServer(t, dir)
	sent := startUpload(t, released, "lab/new/sent", first, "end")
	continued := startUpload(t, released, "lab/new/continued", first)
	abandoned := startUpload(t, released, "lab/abandoned", "x")
	state, old := filepath.Join(dir, ".doorward/buckets/lab/uploads"), time.Now().AddDate(0, 0, -8)
	must(t, os.Chtimes(filepath.Join(state, abandoned.id), old, old))

	s := serveShared(t, dir, "--s3-expire-uploads", "7d")
	for _, part := range []string{second, "end"} {
		continued.etags = append(continued.etags, s.gateway.do(t, continued.nextPart(part)).header.Get("ETag"))
	}
	released.want(t, continued.completion(), 500) // it must not publish an object without the new parts
	for u, want := range map[*openUpload]string{sent: first + "end", continued: first + second + "end"} {
		s.gateway.do(t, u.completion())
		if got := released.do(t, object("GET", u.path, "")); got.body != want || got.header.Get("X-Amz-Meta-Note") != "kept" {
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

// startReleasedFileServer returns an endpoint that forwards to the socket of that release's `doorward-s3 --shared`.
func startReleasedFileServer(t *testing.T, dir string) endpoint {
	socket := filepath.Join(shortTempDir(t), "s")
	must(t, os.WriteFile(socket+".key", []byte("key:secret"), 0o600))
	server, err := process.Start(context.Background(), socket+".log", nil, releases.FileServer(t, "c7902439"), "--shared", "--key-file", socket+".key", socket, dir)
	must(t, err)
	t.Cleanup(func() { must(t, server.Kill()) })
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", "s3" },
		Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("unix", socket) }},
	})
	t.Cleanup(proxy.Close)
	must(t, server.Until(t.Context(), func() error {
		conn, err := net.Dial("unix", socket)
		if err != nil {
			return err
		}
		return conn.Close()
	}))
	return endpoint{proxy.URL, sigv4.Credentials{AccessKeyID: "key", Secret: "secret"}}
}
