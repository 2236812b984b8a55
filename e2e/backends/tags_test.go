package backends

import (
	"fmt"
	"strings"
	"testing"
)

const deniesPending = `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"},
	{"Effect":"Deny","Action":"s3:GetObject","Resource":"*","Condition":{"StringEquals":{"s3:ExistingObjectTag/review":"pending"}}}]}`

// testDenyOnTags uploads tagged objects with the content types of directories, and beside folders of their names. Servers
// reject some of these uploads.
func testDenyOnTags(t *testing.T, s *site) {
	const bucket = workloadBucket + "tags"
	s.gateway.do(t, request{method: "PUT", bucket: bucket})
	reader := s.createUser(t, "reviewed", deniesPending)
	upload := func(key, kind, review string) request {
		return request{method: "PUT", bucket: bucket, key: key, body: "content", header: pairs("Content-Type", kind, "X-Amz-Tagging", "review="+review)}
	}
	s.gateway.do(t, upload("done", "text/plain", "done"))
	reader.do(t, request{method: "GET", bucket: bucket, key: "done"})
	for n, kind := range []string{"text/plain", "application/x-directory", "httpd/unix-directory"} {
		for _, order := range [][]string{{""}, {"", "/"}, {"/", ""}, {"", "/x"}, {"", "/x", "/"}} {
			key := fmt.Sprint(n, strings.ReplaceAll(strings.Join(order, "-"), "/", "_"), "k")
			for _, suffix := range order {
				r := request{method: "PUT", bucket: bucket, key: key + suffix}
				if suffix == "" {
					r = upload(key, kind, "pending")
				}
				s.gateway.try(t, r)
			}
			if got := reader.try(t, request{method: "GET", bucket: bucket, key: key}); got.body == "content" {
				t.Errorf("the Deny misses an object of the type %s, after the uploads of %q", kind, order)
			}
		}
	}
}
