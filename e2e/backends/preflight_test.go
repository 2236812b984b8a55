package backends

import (
	"net/http"
	"strings"
	"testing"
)

const allowedOrigin, otherOrigin = "https://app.example.org", "https://other.example.org"

// testPreflights requires that a preflight for an object follows the CORS rules of its bucket, and reveals nothing else. At a server
// without such rules, a browser must get the same verdict as without the gateway.
func testPreflights(t *testing.T, s *site) {
	const bucket = workloadBucket + "preflights"
	if s.createGlobalBucket != nil {
		s.createGlobalBucket(t, bucket)
	} else {
		s.gateway.do(t, request{method: "PUT", bucket: bucket})
	}
	s.gateway.do(t, request{method: "PUT", bucket: bucket, key: "a/b", body: "private"})
	rules := s.gateway.try(t, request{method: "PUT", bucket: bucket, query: pairs("cors", ""), body: "<CORSConfiguration><CORSRule><AllowedOrigin>" +
		allowedOrigin + "</AllowedOrigin><AllowedMethod>PUT</AllowedMethod><AllowedHeader>*</AllowedHeader></CORSRule></CORSConfiguration>"})
	hasRules := rules.status/100 == 2
	if !hasRules && rules.status != http.StatusNotImplemented {
		t.Fatalf("PutBucketCors: %d %s", rules.status, rules.body)
	}
	for _, origin := range []string{allowedOrigin, otherOrigin} {
		for _, key := range []string{"a/b", "missing"} {
			preflight := request{method: "OPTIONS", bucket: bucket, key: key,
				header: pairs("Origin", origin, "Access-Control-Request-Method", "PUT", "Access-Control-Request-Headers", "content-type")}
			want := origin == allowedOrigin
			if !hasRules {
				want = s.backend.try(t, preflight).allowsUpload(origin)
			}
			got := s.gateway.try(t, preflight)
			t.Logf("rules: %t, %s from %s: %d, allowed: %t", hasRules, key, origin, got.status, got.allowsUpload(origin))
			if got.status == 0 || got.allowsUpload(origin) != want || got.body+got.header.Get("Etag")+got.header.Get("Last-Modified") != "" {
				t.Errorf("%v: %+v, want allowed: %t", preflight, got, want)
			}
		}
	}
}

// allowsUpload reports whether a browser would send a PUT with a content type after this response to its preflight.
func (r response) allowsUpload(origin string) bool {
	allows := func(name, value string) bool {
		list := strings.ToLower(r.header.Get("Access-Control-Allow-" + name))
		return list == "*" || strings.Contains(list, value)
	}
	return r.status/100 == 2 && allows("Origin", origin) && allows("Methods", "put") && allows("Headers", "content-type")
}
