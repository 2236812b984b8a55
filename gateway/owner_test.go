package gateway

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar"
)

// TestABucketHasTheOwnerThatTheClientExpects has a bucket of a tenant, who shares it, and one
// without a record, which is the operator's.
func TestABucketHasTheOwnerThatTheClientExpects(t *testing.T) {
	t.Parallel()
	_, librarian, library := tenant(t, "library")
	operator, outsider := user(t, "expectant", everything), user(t, "bystander", `"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::elsewhere/*"`)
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
	prepare("/books", "", expectedOwner, other) // nobody owns it yet
	prepare("/books?policy", fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"%s"},"Action":"s3:GetObject","Resource":"arn:aws:s3:::books/*"}]}`, first), expectedOwner, string(library))
	settle(t)
	fronts["over the socket"] = front(t, behind, withStore(t), func(c *Config) { c.Sidecar = overSocket(t) })
	deletion := `<Delete><Object><Key>a</Key></Object></Delete>`
	copied := []string{"X-Amz-Copy-Source", "books/a", "X-Amz-Tagging-Directive", "REPLACE", expectedSourceOwner}
	for _, row := range []struct {
		name         string
		who          sigv4.Credentials
		method, path string
		body         string
		fields       []string
		status       int
		want         string
	}{
		{"the owner of a bucket with a record", librarian, "GET", "/books/a", "", []string{expectedOwner, string(library)}, 404, "NoSuchBucket"},
		{"the owner of a bucket without one", operator, "GET", "/unrecorded", "", []string{expectedOwner, first}, 200, ""},
		{"an account that does not own it", operator, "GET", "/unrecorded/a", "", []string{expectedOwner, other}, 403, "does not belong to account 999999999999"},
		{"two accounts", operator, "GET", "/unrecorded/a", "", []string{expectedOwner, first, expectedOwner, other}, 403, "AccessDenied"},
		{"no account", operator, "GET", "/unrecorded/a", "", []string{expectedOwner, "backend"}, 400, "InvalidBucketOwnerAWSAccountID"},
		{"nothing", operator, "GET", "/unrecorded/a", "", []string{expectedOwner, ""}, 400, "InvalidBucketOwnerAWSAccountID"},
		{"another account in the query", operator, "GET", "/unrecorded/a?x-amz-expected-bucket-owner=" + other, "", nil, 403, "AccessDenied"},
		{"the owner in the query", operator, "GET", "/unrecorded?X-Amz-Expected-Bucket-Owner=" + first, "", nil, 200, ""},
		{"a source of another account", operator, "PUT", "/unrecorded/a", "", append(copied, first), 403, "AccessDenied"},
		{"the owner of a source", operator, "PUT", "/unrecorded/a", "", append(copied, string(library), expectedOwner, first), 200, ""},
		{"a source that is not read", operator, "GET", "/unrecorded", "", []string{expectedSourceOwner, other}, 200, ""},
		{"a list of deletions", operator, "POST", "/unrecorded?delete", deletion, []string{expectedOwner, other}, 403, "AccessDenied"},
		{"a bucket policy, which the store has", librarian, "GET", "/books?policy", "", []string{expectedOwner, other}, 403, "does not belong"},
		{"a bucket that the caller may not use", outsider, "GET", "/books/b?acl", "", []string{expectedOwner, string(library)}, 403, "is not authorized"},
		{"the same, and another account", outsider, "GET", "/books/b?acl", "", []string{expectedOwner, other}, 403, "is not authorized"},
		{"deletions in it", outsider, "POST", "/books?delete", deletion, []string{expectedOwner, string(library)}, 200, "is not authorized"},
		{"the same, and another account", outsider, "POST", "/books?delete", deletion, []string{expectedOwner, other}, 200, "is not authorized"},
		{"all buckets", operator, "GET", "/", "", []string{expectedOwner, other}, 200, "unrecorded"},
	} {
		for way, front := range fronts {
			behind.got = nil
			status, text := send(t, request(t, row.who, row.method, front, row.path, sigv4.HexBody([]byte(row.body)), strings.NewReader(row.body), row.fields...))
			if status != row.status || !strings.Contains(text, row.want) {
				t.Errorf("%s, %s: %d %s, want %d %s", row.name, way, status, text, row.status, row.want)
			}
			for _, got := range behind.got {
				if got.header[expectedOwner] != nil || got.header[expectedSourceOwner] != nil || strings.Contains(strings.ToLower(got.target), "owner") {
					t.Errorf("%s, %s: the server hears of it: %+v", row.name, way, got)
				}
			}
		}
	}
}

// old is a sidecar that does not say whose a bucket is.
type old struct{ Sidecar }

func (s old) AuthorizeObjects(ctx context.Context, q *sidecar.Request, d *sidecar.Decision, each func(*sidecar.Decision)) {
	s.Sidecar.AuthorizeObjects(ctx, q, d, each)
	d.BucketAccount, d.SourceAccount = "", ""
}

func TestAnOwnerThatCannotBeComparedIsRefused(t *testing.T) {
	t.Parallel()
	as, behind := user(t, "prudent", everything), &server{}
	front := front(t, behind, func(c *Config) { c.Sidecar = old{Inside{worldOf(t).authorizer}} })
	if status, text := send(t, request(t, as, "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil)); status != http.StatusOK {
		t.Error("without the field:", status, text)
	}
	status, text := send(t, request(t, as, "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil, expectedOwner, "000000000000"))
	if status != http.StatusServiceUnavailable || !strings.Contains(text, "update it") || len(behind.got) != 1 {
		t.Error("with it:", status, text)
	}
}
