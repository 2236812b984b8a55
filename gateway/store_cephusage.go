package gateway

import (
	"net/http"
	"net/url"
)

// cephUsage is the path of the Ceph admin API call that the store serves, for scripts that use one endpoint for this call and for S3.
const cephUsage = "/admin/usage"

// isCephUsageRequest reports whether r is that call. Its query parameters distinguish it from a request for the key "usage" in a bucket "admin".
func isCephUsageRequest(r *http.Request) bool {
	if r.URL.Path != cephUsage || r.URL.RawQuery == "" || r.Method != http.MethodGet && r.Method != http.MethodDelete {
		return false
	}
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return false
	}
	for _, name := range []string{"uid", "start", "end", "show-entries", "show-summary", "format"} {
		if query.Has(name) {
			return true
		}
	}
	return false
}
