package gateway

import (
	"net/http/httptest"
	"strings"
	"testing"
)

// TestABucketMayBeCalledAdmin: what S3 clients send for it stays with the S3 server.
func TestABucketMayBeCalledAdmin(t *testing.T) {
	t.Parallel()
	for request, want := range map[string]bool{
		"GET /admin/usage?format=json":                                    true,
		"GET /admin/usage?uid=physics&start=2026-12-01":                   true,
		"DELETE /admin/usage?uid=physics":                                 true,
		"GET /admin/usage":                                                false,
		"GET /admin/usage?x-id=GetObject":                                 false,
		"GET /admin/usage?versionId=1&response-content-type=text%2Fplain": false,
		"GET /admin/usage?X-Amz-Signature=1&X-Amz-Expires=60":             false,
		"PUT /admin/usage?format=json":                                    false,
		"DELETE /admin/usage?versionId=1":                                 false,
		"GET /admin/usages?format=json":                                   false,
		"GET /admin?format=json":                                          false,
		"GET /admin/usage?format=%zz":                                     false,
	} {
		method, target, _ := strings.Cut(request, " ")
		if got := isCephUsageRequest(httptest.NewRequest(method, target, nil)); got != want {
			t.Errorf("%s is for the store: %v", request, got)
		}
	}
}
