package gateway

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
)

// TestABucketHasTheOwnerThatTheClientExpects has a bucket of a tenant, who shares it, and one
// without a record, which is the operator's.
func TestABucketHasTheOwnerThatTheClientExpects(t *testing.T) {
	t.Parallel()
	_, librarian, library := tenant(t, "library")
	operator, outsider := user(t, "expectant", everything), user(t, "bystander", `"Effect":"Allow","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::unrecorded/own"`)
	const first, other = "000000000000", "999999999999"
	s := &shelf{buckets: map[string]bool{"unrecorded": true}}
	behind := &server{answer: s.answer}
	fronts := map[string]string{"in this process": front(t, behind, withStore(t))}
	prepare := func(path, body string, fields ...string) {
		t.Helper()
		if status, text := send(t, request(t, librarian, "PUT", fronts["in this process"], path, sigv4.HexBody([]byte(body)), strings.NewReader(body), fields...)); status > 204 {
			t.Fatal(status, text)
		}
	}
	prepare("/books", "", s3.ExpectedOwner, other) // nobody owns it yet
	prepare("/books?policy", fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"%s"},"Action":"s3:GetObject","Resource":"arn:aws:s3:::books/*"}]}`, first), s3.ExpectedOwner, string(library))
	settle(t)
	fronts["over the socket"] = front(t, behind, withStore(t), func(c *Config) { c.Sidecar = overSocket(t) })
	deletion := `<Delete><Object><Key>a</Key></Object></Delete>`
	copied := []string{"X-Amz-Copy-Source", "books/a", "X-Amz-Tagging-Directive", "REPLACE", s3.ExpectedSourceOwner}
	for _, row := range []struct {
		name         string
		who          sigv4.Credentials
		method, path string
		body         string
		fields       []string
		status       int
		want         string
	}{
		{"the owner of a bucket with a record", librarian, "GET", "/books/a", "", []string{s3.ExpectedOwner, string(library)}, 404, "NoSuchBucket"},
		{"the owner of a bucket without one", operator, "GET", "/unrecorded", "", []string{s3.ExpectedOwner, first}, 200, ""},
		{"an account that does not own it", operator, "GET", "/unrecorded/a", "", []string{s3.ExpectedOwner, other}, 403, "does not belong to account 999999999999"},
		{"two accounts", operator, "GET", "/unrecorded/a", "", []string{s3.ExpectedOwner, first, s3.ExpectedOwner, other}, 403, "AccessDenied"},
		{"no account", operator, "GET", "/unrecorded/a", "", []string{s3.ExpectedOwner, "backend"}, 400, "InvalidBucketOwnerAWSAccountID"},
		{"nothing", operator, "GET", "/unrecorded/a", "", []string{s3.ExpectedOwner, ""}, 400, "InvalidBucketOwnerAWSAccountID"},
		{"another account in the query", operator, "GET", "/unrecorded/a?x-amz-expected-bucket-owner=" + other, "", nil, 403, "AccessDenied"},
		{"the owner in the query", operator, "GET", "/unrecorded?X-Amz-Expected-Bucket-Owner=" + first, "", nil, 200, ""},
		{"a source of another account", operator, "PUT", "/unrecorded/a", "", append(copied, first), 403, "AccessDenied"},
		{"the owner of a source", operator, "PUT", "/unrecorded/a", "", append(copied, string(library), s3.ExpectedOwner, first), 200, ""},
		{"a source that is not read", operator, "GET", "/unrecorded", "", []string{s3.ExpectedSourceOwner, other}, 200, ""},
		{"a list of deletions", operator, "POST", "/unrecorded?delete", deletion, []string{s3.ExpectedOwner, other}, 403, "AccessDenied"},
		{"a bucket policy, which the store has", librarian, "GET", "/books?policy", "", []string{s3.ExpectedOwner, other}, 403, "does not belong"},
		{"a bucket that the caller may not use", outsider, "GET", "/books/b?acl", "", []string{s3.ExpectedOwner, string(library)}, 403, "is not authorized"},
		{"the same, and another account", outsider, "GET", "/books/b?acl", "", []string{s3.ExpectedOwner, other}, 403, "is not authorized"},
		{"deletions in it", outsider, "POST", "/books?delete", deletion, []string{s3.ExpectedOwner, string(library)}, 200, "is not authorized"},
		{"the same, and another account", outsider, "POST", "/books?delete", deletion, []string{s3.ExpectedOwner, other}, 200, "is not authorized"},
		{"deletions of which one is allowed", outsider, "POST", "/unrecorded?delete", `<Delete><Object><Key>a</Key></Object><Object><Key>own</Key></Object></Delete>`,
			[]string{s3.ExpectedOwner, other}, 403, "does not belong"},
		{"all buckets", operator, "GET", "/", "", []string{s3.ExpectedOwner, other}, 200, "unrecorded"},
	} {
		for way, front := range fronts {
			behind.got = nil
			status, text := send(t, request(t, row.who, row.method, front, row.path, sigv4.HexBody([]byte(row.body)), strings.NewReader(row.body), row.fields...))
			if status != row.status || !strings.Contains(text, row.want) {
				t.Errorf("%s, %s: %d %s, want %d %s", row.name, way, status, text, row.status, row.want)
			}
			for _, got := range behind.got {
				if got.header[s3.ExpectedOwner] != nil || got.header[s3.ExpectedSourceOwner] != nil || strings.Contains(strings.ToLower(got.target), "owner") {
					t.Errorf("%s, %s: the server hears of it: %+v", row.name, way, got)
				}
			}
		}
	}
}
