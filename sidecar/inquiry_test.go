package sidecar

import (
	"testing"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

func TestTheOptionsOfARequestDecideWhichPermissionsItNeeds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", document(noSecret,
		`{"Effect":"Allow","Action":["s3:GetObject","s3:GetBucketLocation","s3:PutBucketLogging"],"Resource":"*"}`,
		`{"Effect":"Deny","Action":"s3:ListBucket","Resource":"arn:aws:s3:::hidden"}`))
	w.key(alice.Ref(), "AKIAALICE")
	w.caughtUp(w.auth)
	asFiles := func(q *Request) { q.AsFiles = true }
	bodyUnseen := func(q *Request) { q.BodyUnseen = true }
	filtersBuckets := func(q *Request) { q.FiltersBuckets = true }
	for _, row := range []struct {
		method, target string
		option         func(*Request)
		without, with  iam.Code
	}{
		{"GET", "/bucket/public/../secret/x", asFiles, "", s3.InvalidArgument},
		{"GET", "/bucket//secret/x", bodyUnseen, "", iam.AccessDenied},
		{"PUT", "/bucket?logging", bodyUnseen, "", iam.AccessDenied},
		{"HEAD", "/bucket", filtersBuckets, iam.AccessDenied, ""},
		{"HEAD", "/hidden", filtersBuckets, iam.AccessDenied, iam.AccessDenied},
	} {
		q := w.signed(cred("AKIAALICE"), row.method, row.target)
		for _, want := range []iam.Code{row.without, row.with} {
			var d Decision
			w.auth.Authorize(t.Context(), q, &d)
			if d.Code() != want || d.Allowed() != (want == "") {
				t.Errorf("%s %s: got %v %q, want %q", row.method, row.target, d.Effect, d.Code(), want)
			}
			row.option(q)
		}
	}
}

func TestAMissingFactDoesNotReopenADenial(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.key(w.user("alice").Ref(), "AKIAALICE")
	w.caughtUp(w.auth)
	// The body may have tags, which need a second permission.
	var d Decision
	w.auth.Authorize(t.Context(), w.signed(cred("AKIAALICE"), "PUT", "/bucket", "Content-Length", "100"), &d)
	if d.Effect != authz.Deny || len(d.Missing) > 0 {
		t.Errorf("got %v with %q missing, want a denial", d.Effect, d.Missing)
	}
}
