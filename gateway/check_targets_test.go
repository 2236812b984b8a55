package gateway

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestTheServerWritesWhereTheCallerMay has tenants set up logs and replication into buckets of others: the server would
// write there with the gateway's key.
func TestTheServerWritesWhereTheCallerMay(t *testing.T) {
	t.Parallel()
	_, spy, _ := tenant(t, "spying")
	_, victim, _ := tenant(t, "spied-on")
	s := &shelf{buckets: map[string]bool{"spy/archived": true}}
	behind := &server{answer: s.answer}
	front := front(t, behind, withStore(t))
	for bucket, who := range map[string]sigv4.Credentials{"spy": spy, "spy-logs": spy, "spied-on": victim} {
		if status, text := send(t, request(t, who, "PUT", front, "/"+bucket, sigv4.HexBody(nil), nil)); status != 200 {
			t.Fatal(status, text)
		}
	}
	const logging = `<BucketLoggingStatus><LoggingEnabled><TargetBucket>%s</TargetBucket><TargetPrefix>a</TargetPrefix></LoggingEnabled></BucketLoggingStatus>`
	const replication = `<ReplicationConfiguration><Role>r</Role><Rule><Status>Enabled</Status><Destination><Bucket>%s</Bucket></Destination></Rule></ReplicationConfiguration>`
	const restore = `<RestoreRequest><Type>SELECT</Type><OutputLocation><S3><BucketName>%s</BucketName><Prefix>p</Prefix></S3></OutputLocation></RestoreRequest>`
	for _, row := range []struct {
		what, document, target string
		status                 int
	}{
		{"logging", logging, "spy-logs", 200},
		{"logging", logging, "spied-on", 403},
		{"logging", logging, "spied<!-- -->-on", 403},
		{"logging", logging, "spied-on<x/>", 403},
		{"replication", replication, "spied<x>y</x>-on", 403},
		{"logging", `<BucketLoggingStatus/>`, "", 200},
		{"replication", replication, "arn:aws:s3:::spy-logs", 200},
		{"replication", replication, "arn:aws:s3:::spied-on", 403},
		{"replication", replication, "arn:aws:s3:::spy-logs</Bucket></Destination></Rule><Rule><Destination><Bucket>arn:aws:s3:::spied-on", 403},
		{"replication", replication, "arn:minio:replication::1:elsewhere", 200},
		{"replication", `<ReplicationConfiguration>`, "", 400},
		{"restore", restore, "spy-logs", 200},
		{"restore", restore, "spied-on", 403},
		{"restore", `<RestoreRequest><Days>1</Days></RestoreRequest>`, "", 200},
	} {
		method, path := "PUT", "/spy?"
		if row.what == "restore" {
			method, path = "POST", "/spy/archived?"
		}
		document := strings.Replace(row.document, "%s", row.target, 1)
		before := len(behind.got)
		status, text := send(t, request(t, spy, method, front, path+row.what, sigv4.HexBody([]byte(document)), strings.NewReader(document)))
		if status != row.status {
			t.Errorf("%s into %q: %d %s, want %d", row.what, row.target, status, text, row.status)
		}
		set := slices.ContainsFunc(behind.got[before:], func(r received) bool { return r.method == method })
		if set != (row.status == 200) {
			t.Errorf("%s into %q: the server hears of it: %v", row.what, row.target, set)
		}
	}
}

// TestAnUploadHasToTellItsLength, by which quotas and limits hold before it is stored.
func TestAnUploadHasToTellItsLength(t *testing.T) {
	t.Parallel()
	as := user(t, "chunker", everything)
	behind := &server{}
	front := front(t, behind)
	status, text := send(t, request(t, as, "PUT", front, "/bucket/k", sigv4.UnsignedPayload, io.MultiReader(strings.NewReader("x"))))
	if status != http.StatusLengthRequired || !strings.Contains(text, "<Code>MissingContentLength</Code>") || len(behind.got) != 0 {
		t.Errorf("%d %s, and the server got %+v", status, text, behind.got)
	}
}

// TestAnonymousRequestCannotOverrideResponseHeaders: a link to a public file must not turn it into a page.
func TestAnonymousRequestCannotOverrideResponseHeaders(t *testing.T) {
	t.Parallel()
	root, member, _ := tenant(t, "publisher")
	s := &shelf{buckets: map[string]bool{"published/open": true}}
	front := front(t, &server{answer: s.answer}, withStore(t))
	if status, text := send(t, request(t, member, "PUT", front, "/published", sigv4.HexBody(nil), nil)); status != 200 {
		t.Fatal(status, text)
	}
	if _, err := as(t, root).PutBucketPolicy(t.Context(), "published", fmt.Sprintf(publicRead, "published")); err != nil {
		t.Fatal(err)
	}
	settle(t)
	for _, row := range []struct {
		who    sigv4.Credentials
		query  string
		status int
	}{
		{sigv4.Credentials{}, "", 200}, {sigv4.Credentials{}, "?response-content-type=text%2Fhtml", 400}, {sigv4.Credentials{}, "?%72esponse-expires=x", 400},
		{member, "?response-content-type=text%2Fhtml", 200},
	} {
		if status, text := send(t, request(t, row.who, "GET", front, "/published/open"+row.query, sigv4.UnsignedPayload, nil)); status != row.status {
			t.Errorf("%s %s: %d %s, want %d", row.who.AccessKeyID, row.query, status, text, row.status)
		}
	}
}

// TestUnknownSubresourceIsAuthorizedAsPlainRequest: one that knows no annotations deletes the object.
func TestUnknownSubresourceIsAuthorizedAsPlainRequest(t *testing.T) {
	t.Parallel()
	as := user(t, "annotator", `"Effect":"Allow","Action":"s3:*","Resource":"*"},{"Effect":"Deny","Action":"s3:DeleteObject","Resource":"*"`)
	behind := &server{}
	front := front(t, behind)
	for method, want := range map[string]int{"DELETE": 403, "PUT": 200} {
		if status, text := send(t, request(t, as, method, front, "/bucket/k?annotation&annotationName=a", sigv4.HexBody(nil), nil, "X-Amz-Bypass-Governance-Retention", "true")); status != want {
			t.Errorf("%s: %d %s, want %d", method, status, text, want)
		}
	}
	if slices.ContainsFunc(behind.got, func(r received) bool { return r.method == "DELETE" }) {
		t.Errorf("the server got %+v", behind.got)
	}
}
