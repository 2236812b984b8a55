package frontend

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// TestServersTellWhichBucketsTheyMade sends entries in the forms of both servers. What failed, or was only asked,
// gives nobody a bucket.
func TestServersTellWhichBucketsTheyMade(t *testing.T) {
	a, store := newAuthorizer(t)
	h := New(Config{MinIOToken: "Bearer hook"}, a)
	for _, row := range []struct {
		name, path, token, body string
		status                  int
		want                    []string
	}{
		{"MinIO's probe", "/minio/audit", "Bearer hook", `{}`, 200, nil},
		{"MinIO", "/minio/audit", "Bearer hook", `{"version":"1","api":{"name":"PutBucket","bucket":"one","status":"OK","statusCode":200},"requestHeader":{"Host":"s3"},"accessKey":"alice"}`, 200, []string{"alice made one"}},
		{"several at once", "/minio/audit", "Bearer hook", `{"api":{"name":"PutBucket","bucket":"a-1","statusCode":200},"requestHeader":{"Host":"s3"},"accessKey":"alice"}
			{"api":{"name":"DeleteBucket","bucket":"a-2","statusCode":204},"accessKey":"SESSION","parentUser":"custom:alice"}`, 200, []string{"alice made a-1", "alice deleted a-2"}},
		{"a bucket that was there", "/minio/audit", "Bearer hook", `{"api":{"name":"PutBucket","bucket":"old","statusCode":409},"accessKey":"alice"}`, 200, nil},
		{"an object", "/minio/audit", "Bearer hook", `{"api":{"name":"PutObject","bucket":"old","object":"k","statusCode":200},"requestHeader":{"Host":"s3"},"accessKey":"alice"}`, 200, nil},
		{"another token", "/minio/audit", "Bearer other", `{"api":{"name":"PutBucket","bucket":"old","statusCode":200},"requestHeader":{"Host":"s3"},"accessKey":"alice"}`, 403, nil},
		{"no JSON", "/minio/audit", "Bearer hook", `PutBucket`, 400, nil},
		{"a client that wants a success if the bucket is there", "/minio/audit", "Bearer hook", `{"api":{"name":"PutBucket","bucket":"old","statusCode":200},"requestHeader":{"Host":"s3","X-Minio-Force-Create":"true"},"accessKey":"alice"}`, 200, nil},
		{"a client of which that is not known", "/minio/audit", "Bearer hook", `{"api":{"name":"PutBucket","bucket":"old","statusCode":200},"accessKey":"alice"}`, 200, nil},
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, row.path, strings.NewReader(row.body))
		r.Header.Set("Authorization", row.token)
		h.ServeHTTP(w, r)
		if got := store.BucketsChanged(); w.Code != row.status || !slices.Equal(got, row.want) {
			t.Errorf("%s: %d %s, the store hears %q; want %d, %q", row.name, w.Code, w.Body, got, row.status, row.want)
		}
	}
	store.Stop()
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/minio/audit", strings.NewReader(`{"api":{"name":"PutBucket","bucket":"one","statusCode":200},"requestHeader":{"Host":"s3"},"accessKey":"alice"}`))
	r.Header.Set("Authorization", "Bearer hook")
	h.ServeHTTP(w, r)
	if w.Code != http.StatusServiceUnavailable {
		t.Errorf("with the store away: %d, want a code that has the server try again", w.Code)
	}
}

func FuzzAuditLog(f *testing.F) {
	f.Add(`{"api":{"name":"PutBucket","bucket":"one","statusCode":200},"requestHeader":{"Host":"s3"},"accessKey":"alice"}`)
	f.Fuzz(func(t *testing.T, body string) {
		events, err := readMinIOLog([]byte(body))
		if err != nil && len(events) > 0 || slices.ContainsFunc(events, func(e bucketEvent) bool { return e.bucket == "" || e.by == iam.AccessKeyID("") }) {
			t.Errorf("%q: %+v, %v", body, events, err)
		}
	})
}
