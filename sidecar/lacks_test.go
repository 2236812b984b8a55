package sidecar

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

func TestADenialRecordsWhatTheWholeRequestLacked(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	alice := w.user("alice", document(`{"Effect":"Allow","Action":"s3:DeleteObject","Resource":"arn:aws:s3:::bucket/mine"}`))
	w.key(alice.Ref(), "AKIAALICE")
	w.caughtUp(w.auth)
	object := func(key string) string { return "<Object><Key>" + key + "</Key></Object>" }
	var many strings.Builder
	for n := range 1000 {
		many.WriteString(object(fmt.Sprintf("scans/%04d.pdf", n)))
	}
	for _, row := range []struct {
		name, request string
		headers       []string
		objects       string
		further       iam.Lacks // its beginning
		lacks         int       // recorded or counted, without the first
		omitted       bool
		version       string
	}{
		{name: "a plain upload", request: "PUT /bucket/a"},
		{name: "an upload with tags", request: "PUT /bucket/a", headers: []string{"X-Amz-Tagging", "a=b"}, further: "s3:PutObjectTagging\ta\t\n", lacks: 1},
		{name: "one version", request: "DELETE /bucket/a?versionId=v1", version: "v1"},
		{
			name: "a copy to another object", request: "PUT /bucket/a", lacks: 1, omitted: true,
			headers: []string{"X-Amz-Copy-Source", "bucket/b", "X-Amz-Tagging-Directive", "REPLACE"},
		},
		{
			name: "a list with an allowed object and a version", request: "POST /bucket?delete", lacks: 2,
			objects: object("a/") + object("mine") + object("a/b") + object("a/b") + "<Object><Key>c</Key><VersionId>v2</VersionId></Object>",
			further: "s3:DeleteObject\ta/b\t\ns3:DeleteObjectVersion\tc\tv2\n",
		},
		{name: "a key that imitates another lack", request: "POST /bucket?delete", objects: object("a") + object("b&#9;&#10;s3:*&#9;c"), lacks: 1, omitted: true},
		{name: "a long list", request: "POST /bucket?delete", objects: many.String(), further: "s3:DeleteObject\tscans/0001.pdf\t\n", lacks: 999, omitted: true},
	} {
		method, target, _ := strings.Cut(row.request, " ")
		q := w.signed(cred("AKIAALICE"), method, target, row.headers...)
		if row.objects != "" {
			q.Body, q.HasBody = []byte("<Delete>"+row.objects+"</Delete>"), true
			q.BodyHash = sigv4.HashBody(q.Body)
		}
		w.auth.AuthorizeObjects(t.Context(), q, new(Decision), func(*Decision) {})
		r := w.auth.Refusals(1)[0]
		if !r.IsCounted || !strings.HasPrefix(string(r.Further), string(row.further)) || len(r.Further) > iam.MaxLacks ||
			len(r.Further.List())+int(r.Omitted) != row.lacks || (r.Omitted > 0) != row.omitted ||
			strings.Join(r.Conditions.Map()["s3:VersionId"], "") != row.version {
			t.Errorf("%s: %+v", row.name, r)
		}
	}
}
