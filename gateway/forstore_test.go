package gateway

import (
	"net/http/httptest"
	"strings"
	"testing"
)

// TestDispatchSeparatesStoreCallsFromS3Requests: an upload that the store answers with 200 is lost.
func TestDispatchSeparatesStoreCallsFromS3Requests(t *testing.T) {
	t.Parallel()
	const form, s3 = "application/x-www-form-urlencoded; charset=utf-8", "AWS4-HMAC-SHA256 Credential=A/20260101/us-east-1/s3/aws4_request, "
	for _, row := range []struct {
		request, media, signed string
		want                   bool
	}{
		{"POST /", form, "", true},
		{"POST /?Action=ListUsers", "", "", true},
		{"POST /?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Signature=1", form, "", true},
		{"GET /?Action=GetCallerIdentity&Version=2011-06-15", "", "", true},
		{"GET /", "", s3, false},
		{"POST /?delete", form, s3, false}, // of the bucket that the host name has
		{"POST /?uploads", form, s3, false},
		{"PUT /a", form, s3, false},
		{"PUT /a", "", strings.Replace(s3, "/s3/", "/iam/", 1), true},
		{"GET /minio/health/live", "", "", true},
		{"HEAD /minio/health/cluster?maintenance=true", "", "", true},
		{"GET /minio/health/live", "", s3, false},
		{"GET /minio/health/live?X-Amz-Signature=1", "", "", false},
		{"PUT /minio/health/live", "", s3, false},
		{"PUT /minio/health/live", "", "", false},
		{"GET /minio/admin/v3/list-users", "", s3, true},
		{"PUT /minio/admin/v4/add-user", "", s3, true},
		{"PUT /minio/admin/report.pdf", "", s3, false},
		{"PUT /minio/admin/videos/a", "", s3, false},
		{"PUT /minio/admin/v3", "", s3, false},
	} {
		method, target, _ := strings.Cut(row.request, " ")
		r := httptest.NewRequest(method, target, nil)
		r.Header.Set("Content-Type", row.media)
		r.Header.Set("Authorization", row.signed)
		if got := isStoreRequest(r); got != row.want {
			t.Errorf("%s, %s, signed %q, is for the store: %v", row.request, row.media, row.signed, got)
		}
	}
}
