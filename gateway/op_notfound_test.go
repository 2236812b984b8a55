package gateway

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestLinksTakeParametersOfOthers, which do not reach the server, and what is not there is
// not found, as at AWS. Neither lets anybody see what a policy hides.
func TestLinksTakeParametersOfOthers(t *testing.T) {
	t.Parallel()
	as, nobody := user(t, "publisher", everything), user(t, "nobody", `"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::elsewhere/*"`)
	s := &shelf{buckets: map[string]bool{}}
	behind := &server{answer: func(w http.ResponseWriter, r *http.Request) {
		if bucket, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/"); s.buckets[bucket] && key != "" {
			if strings.HasSuffix(key, "missing") {
				http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
			}
			return
		}
		s.answer(w, r)
	}}
	front, asking := front(t, behind, withStore(t)), front(t, behind, withStore(t), func(c *Config) { c.Sidecar = overSocket(t) })
	for _, name := range []string{"listed", "hidden"} {
		action := map[string]string{"listed": `["s3:GetObject","s3:ListBucket"]`, "hidden": `"s3:GetObject"`}[name]
		policy := fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":%s,"Resource":["arn:aws:s3:::%s/open/*","arn:aws:s3:::%[2]s"]}]}`, action, name)
		if name == "hidden" {
			policy = strings.Replace(policy, `,"arn:aws:s3:::hidden"`, "", 1)
		}
		for _, call := range [][2]string{{"/" + name, ""}, {"/" + name + "?policy", policy}} {
			if status, body := send(t, request(t, as, "PUT", front, call[0], sigv4.HexBody([]byte(call[1])), strings.NewReader(call[1]))); status >= 300 {
				t.Fatalf("PUT %s: %d %s", call[0], status, body)
			}
		}
	}
	for _, row := range []struct {
		name           string
		as             sigv4.Credentials
		method, target string
		status         int
		want, sent     string // code, target
	}{
		{"from a social network", sigv4.Credentials{}, "GET", "/hidden/open/a?fbclid=x&new-one=y&width=200", 200, "", "/hidden/open/a"},
		{"after a form", sigv4.Credentials{}, "HEAD", "/hidden/open/a?bucket=b&key=k&etag=%22e%22", 200, "", "/hidden/open/a"},
		{"with one that S3 knows", sigv4.Credentials{}, "GET", "/hidden/open/a?ref=y&partNumber=1", 200, "", "/hidden/open/a?partNumber=1"},
		{"signed", as, "GET", "/hidden/closed?fbclid=x&ref=a;acl&width=200", 200, "", "/hidden/closed"},
		{"signed, and asking for tags", as, "GET", "/hidden/closed?tagging&usage", 200, "", "/hidden/closed?tagging"},
		{"signed by somebody who may do nothing", nobody, "GET", "/hidden/closed?ref=y", 403, "AccessDenied", ""},
		{"signed, of a bucket", as, "GET", "/listed?newThing=y", 501, "NotImplemented", ""},
		{"signed, a deletion", as, "DELETE", "/hidden/closed?ref=y", 501, "NotImplemented", ""},
		{"of a closed object", sigv4.Credentials{}, "GET", "/hidden/closed?ref=y", 403, "AccessDenied", ""},
		{"of a bucket", sigv4.Credentials{}, "GET", "/listed?newThing=y", 501, "NotImplemented", ""},
		{"after a form that leads to the bucket", sigv4.Credentials{}, "GET", "/listed?bucket=listed&key=k&etag=%22e%22", 200, "", "/listed"},
		{"a deletion of a bucket's new thing", as, "DELETE", "/listed?newThing", 501, "NotImplemented", ""},
		{"an upload of the AWS SDK for Go", as, "PUT", "/hidden/open/a?x-id=PutObject", 200, "", "/hidden/open/a"},
		{"an upload", sigv4.Credentials{}, "PUT", "/listed/open/a?ref=y", 501, "NotImplemented", ""},
		{"a missing bucket", sigv4.Credentials{}, "GET", "/nowhere/a", 404, "NoSuchBucket", ""},
		{"a missing bucket of somebody who may do nothing", nobody, "DELETE", "/nowhere", 404, "NoSuchBucket", ""},
		{"a bucket of somebody who may do nothing", nobody, "GET", "/hidden", 403, "AccessDenied", ""},
		{"a missing bucket's list", sigv4.Credentials{}, "GET", "/nowhere", 404, "NoSuchBucket", ""},
		{"a missing object that is allowed", sigv4.Credentials{}, "GET", "/listed/open/missing", 404, "NoSuchKey", ""},
		{"a missing object in a list", sigv4.Credentials{}, "GET", "/listed/missing", 404, "NoSuchKey", ""},
		{"a closed object in a list", sigv4.Credentials{}, "GET", "/listed/closed", 403, "AccessDenied", ""},
		{"a missing object that nobody may list", sigv4.Credentials{}, "GET", "/hidden/missing", 403, "AccessDenied", ""},
	} {
		for _, front := range []string{front, asking} {
			behind.got = nil
			status, body := send(t, request(t, row.as, row.method, front, row.target, sigv4.UnsignedPayload, nil))
			if status != row.status || row.method == "GET" && !strings.Contains(body, row.want) {
				t.Errorf("%s: %d %s, want %d %s", row.name, status, body, row.status, row.want)
			}
			if row.sent != "" && (len(behind.got) != 1 || behind.got[0].target != row.sent) {
				t.Errorf("%s: the server got %+v, want %s", row.name, behind.got, row.sent)
			}
		}
	}
}
