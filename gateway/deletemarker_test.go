package gateway

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

func TestVersitygwGetsNoWriteThatUsesADeleteMarker(t *testing.T) {
	t.Parallel()
	const part = "/bucket/k?partNumber=1&uploadId=u"
	for _, row := range []struct {
		name, target, header, value string
		want                        int
	}{
		{"a copy of an object", "/bucket/k", "X-Amz-Copy-Source", "bucket/live", 200},
		{"a copy of a deleted object", "/bucket/k", "X-Amz-Copy-Source", "bucket/deleted", 404},
		{"a part of a deleted object", part, "X-Amz-Copy-Source", "bucket/deleted", 404},
		{"a copy of the marker's version", part, "X-Amz-Copy-Source", "bucket/deleted?versionId=marker", 400},
		{"a copy of an older version", part, "X-Amz-Copy-Source", "bucket/deleted?versionId=old", 200},
		{"a copy while the server fails", part, "X-Amz-Copy-Source", "bucket/failing", 503},
		{"a copy whose check is denied", part, "X-Amz-Copy-Source", "bucket/denied", 503},
		{"a copy of an invalid version", part, "X-Amz-Copy-Source", "bucket/live?versionId=invalid", 400},
		{"a copy from a missing bucket, which the server reports", part, "X-Amz-Copy-Source", "missing/deleted", 200},
		{"If-Match on an object", "/bucket/live", "If-Match", `"etag"`, 200},
		{"If-Match on a deleted object", "/bucket/deleted", "If-Match", `"etag"`, 404},
	} {
		behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Server", "VERSITYGW")
			switch version := r.URL.Query().Get("versionId"); {
			case r.Method == http.MethodPut || version == "old":
			case version == "marker":
				w.WriteHeader(http.StatusMethodNotAllowed)
			case version == "invalid":
				w.WriteHeader(http.StatusBadRequest)
			case strings.HasSuffix(r.URL.Path, "/denied"):
				w.WriteHeader(http.StatusForbidden)
			case strings.HasSuffix(r.URL.Path, "/failing"):
				w.WriteHeader(http.StatusInternalServerError)
			case strings.HasSuffix(r.URL.Path, "/deleted") || r.URL.Path == "/missing":
				w.WriteHeader(http.StatusNotFound)
			}
		}}
		address, _ := at(t, "own", behind)
		status, body := send(t, request(t, worldOf(t).root, "PUT", address, row.target, sigv4.UnsignedPayload, nil, row.header, row.value))
		if status != row.want || (behind.forwarded() == 1) != (row.want == 200) {
			t.Errorf("%s: %d %s, forwarded %d times; want %d", row.name, status, body, behind.forwarded(), row.want)
		}
	}
}
