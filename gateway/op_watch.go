package gateway

import (
	"net/http"
	"strings"

	"github.com/doorward/doorward/authz/s3"
)

var errWatch = newS3Error(s3.NotImplemented, http.StatusNotImplemented,
	"Watching a bucket is not supported. To follow its changes, run `doorward activity --follow`.")

// isWatch reports whether a request is MinIO's subscription to events. It is rejected before its signature is verified, because
// MinIO's clients sign the repeated parameter in another order than S3 does.
func isWatch(r *http.Request) bool {
	if r.Method != http.MethodGet || !strings.Contains(r.URL.RawQuery, "events=s3") {
		return false
	}
	return strings.HasPrefix(r.URL.Query().Get("events"), "s3:")
}
