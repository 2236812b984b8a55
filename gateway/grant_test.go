package gateway

import (
	"encoding/xml"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/sidecar"
)

// statementsOf returns the statements of a policy in the form that [user] takes.
func statementsOf(document string) string {
	text := strings.Join(strings.Fields(document), "")
	return strings.TrimSuffix(strings.TrimPrefix(text, `{"Version":"2012-10-17","Statement":[{`), "}]}")
}

func grantStatements(prefix, expires string, access ...string) string {
	return statementsOf(policy.Grant{Bucket: "granted", Prefix: prefix, Access: access, Expires: expires}.Document())
}

func TestListBucketsShowsOnlyTheGrantedBucket(t *testing.T) {
	t.Parallel()
	const denied = "AccessDenied"
	backend := paging("granted", "granted-too", "other")
	fronts := map[string]string{"inside": front(t, backend), "socket": front(t, backend, func(c *Config) { c.Sidecar = overSocket(t) })}
	for name, row := range map[string]struct{ statements, want string }{
		"read":    {grantStatements("", "", "read"), "granted"},
		"folder":  {grantStatements("2026/", "", "write"), "granted"},
		"pattern": {`"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::granted*"`, "granted granted-too"},
		"expired": {grantStatements("", "2020-01-01T00:00:00Z", "read"), denied},
		"deny":    {grantStatements("", "", "read") + `},{"Effect":"Deny","Action":"s3:ListAllMyBuckets","Resource":"*"`, denied},
		"objects": {`"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::granted/*"`, denied},
		"link":    {statementsOf(policy.LinkDocument("granted/2026/")), denied},
	} {
		as := user(t, "grantee-"+name, row.statements)
		settle(t)
		for way, front := range fronts {
			_, text := send(t, request(t, as, "GET", front, "/", sigv4.UnsignedPayload, nil))
			var answer struct {
				Code  string
				Names []string `xml:"Buckets>Bucket>Name"`
			}
			if err := xml.Unmarshal([]byte(text), &answer); err != nil || answer.Code+strings.Join(answer.Names, " ") != row.want {
				t.Errorf("%s, %s: got %s, want %s", name, way, text, row.want)
			}
		}

		// An S3 server that does not filter the list would show every name.
		q, d := sidecar.FromHTTP(request(t, as, "GET", "http://s3.example", "/", sigv4.UnsignedPayload, nil)), sidecar.Decision{}
		worldOf(t).authorizer.Authorize(t.Context(), &q, &d)
		if d.Effect != authz.Deny || d.Action != "s3:ListAllMyBuckets" {
			t.Errorf("%s, without a gateway: %v for %s", name, d.Effect, d.Action)
		}
	}
}

func TestGrantsCoverCommonRequestsAndNothingOutside(t *testing.T) {
	t.Parallel()
	bucket := user(t, "grantee-of-bucket", grantStatements("", "", "read", "write", "delete", "versions"))
	folder := user(t, "grantee-of-folder", grantStatements("2026/", "", "read", "write", "delete", "versions"))
	settle(t)
	const tags = "<Tagging><TagSet><Tag><Key>class</Key><Value>public</Value></Tag></TagSet></Tagging>"
	front := front(t, &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("tagging") {
			_, _ = w.Write([]byte(tags))
		}
	}})
	for _, row := range []struct {
		name, method, target, body string
		fields                     []string
		bucket, folder             bool
	}{
		{"read tags", "GET", "/granted/2026/a?tagging", "", nil, true, true},
		{"read the tags of a version", "GET", "/granted/2026/a?tagging&versionId=1", "", nil, true, true},
		{"upload with tags", "PUT", "/granted/2026/a", "x", []string{"X-Amz-Tagging", "a=b"}, true, true},
		{"start a multipart upload with tags", "POST", "/granted/2026/a?uploads", "", []string{"X-Amz-Tagging", "a=b"}, true, true},
		{"copy a tagged object", "PUT", "/granted/2026/b", "", []string{"X-Amz-Copy-Source", "granted/2026/a"}, true, true},
		{"list multipart uploads", "GET", "/granted?uploads&prefix=2026/", "", nil, true, false},
		{"read tags outside the folder", "GET", "/granted/2025/a?tagging", "", nil, true, false},
		{"upload with tags outside the folder", "PUT", "/granted/2025/a", "x", []string{"X-Amz-Tagging", "a=b"}, true, false},
		{"retag an object", "PUT", "/granted/2026/a?tagging", tags, nil, false, false},
		{"retag an object with a header", "PUT", "/granted/2026/a?tagging", tags, []string{"X-Amz-Tagging", "a=b"}, false, false},
		{"delete tags", "DELETE", "/granted/2026/a?tagging", "", nil, false, false},
		{"create the bucket", "PUT", "/granted", "", nil, false, false},
	} {
		for as, allowed := range map[sigv4.Credentials]bool{bucket: row.bucket, folder: row.folder} {
			status, text := send(t, request(t, as, row.method, front, row.target, sigv4.HexBody([]byte(row.body)), strings.NewReader(row.body), row.fields...))
			if allowed && status != http.StatusOK || !allowed && status != http.StatusForbidden {
				t.Errorf("%s (whole bucket: %v): %d %s", row.name, as == bucket, status, text)
			}
		}
	}
}
