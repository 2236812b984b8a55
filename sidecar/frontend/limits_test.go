package frontend

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// TestAnUploadCountsWithItsSize at each proxy, whatever the client says of it: the S3 server may not compare it.
func TestAnUploadCountsWithItsSize(t *testing.T) {
	for name, p := range Proxies {
		for _, row := range []struct {
			name    string
			fields  map[string]string
			refused string // error code
			next    bool   // has to wait
		}{
			{"a small one", map[string]string{"Content-Length": "1"}, "", false},
			{"a large one", map[string]string{"Content-Length": "90000"}, "", true},
			{"a large one that says it is small without its framing", map[string]string{"Content-Length": "90000", "X-Amz-Decoded-Content-Length": "1", "X-Amz-Content-Sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER"}, "", true},
			{"one of unknown size", nil, "MissingContentLength", false},
		} {
			if p.Length == "" { // it does not tell
				row.refused, row.next = "", false
			}
			a, store := newAuthorizer(t)
			limits, everybody := iam.Limits{Upload: 1000}, `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"*"}]}`
			index := store.Write(iam.Change{Flag: new(iam.FlagLimits)}, iam.Change{Limited: &iam.Limited{Name: iam.LimitsOfBucket("bucket"), Limits: limits}},
				iam.Change{Bucket: &iam.Bucket{Name: "bucket", Account: iam.FirstAccount, Policy: everybody}})
			if err := a.Wait(t.Context(), index); err != nil {
				t.Fatal(err)
			}
			doors := New(Config{Proxy: &Nginx}, a)
			r := httptest.NewRequest(http.MethodGet, "/auth/"+name, nil)
			r.Host = "s3.example"
			for field, value := range row.fields {
				if field == "Content-Length" {
					field = p.Length
				}
				if field != "" {
					r.Header.Set(field, value)
				}
			}
			for field, value := range map[string]string{p.Method: "PUT", p.Target: "/bucket/a", p.Remote: "192.0.2.1", p.Scheme: "http", p.Host: "s3.example"} {
				if field != "" {
					r.Header.Set(field, value)
				}
			}
			w := httptest.NewRecorder()
			doors.ServeHTTP(w, r)
			if got := w.Header().Get("X-Doorward-Code"); got != row.refused || (w.Code == http.StatusOK) != (row.refused == "") {
				t.Errorf("%s, %s: %d %s, want %q", name, row.name, w.Code, w.Body, row.refused)
			}
			if next := a.Turn(&protocol.Turn{Bucket: "bucket", Requests: 1, Upload: 1}); next.Wait > 5000 != row.next {
				t.Errorf("%s, after %s: the next waits %d ms", name, row.name, next.Wait)
			}
		}
	}
}
