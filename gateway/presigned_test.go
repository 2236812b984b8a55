package gateway

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

func TestStandardHeadersInTheQueryOfAnUploadBecomeHeaders(t *testing.T) {
	t.Parallel()
	as := user(t, "javascript", `"Effect":"Allow","Action":["s3:PutObject","s3:GetObject"],"Resource":"*"`)
	for _, row := range []struct {
		name, method, query, sent string
		header, want              string
		status                    int
	}{
		{"the type in both places", "PUT", "Content-Type=image%2Fpng", "image/png", "Content-Type", "image/png", 200},
		{"the signed type replaces another", "PUT", "Content-Type=image%2Fpng", "text/html", "Content-Type", "image/png", 200},
		{"a name in small letters", "PUT", "content-disposition=attachment%3B%20filename%3Da", "", "Content-Disposition", "attachment; filename=a", 200},
		{"a checksum", "PUT", "Content-MD5=1B2M2Y8AsgTpgAmY7PhCfg%3D%3D", "", "Content-Md5", "1B2M2Y8AsgTpgAmY7PhCfg==", 200},
		{"caching", "PUT", "Cache-Control=max-age%3D60", "", "Cache-Control", "max-age=60", 200},
		{"codings keep their space", "PUT", "Content-Encoding=aws-chunked%2C%20a%2C%20b", "", "Content-Encoding", "a, b", 200},
		{"framing is no coding", "PUT", "Content-Encoding=aws-chunked%2Cgzip", "", "Content-Encoding", "gzip", 200},
		{"a download ignores it", "GET", "Content-Type=text%2Fhtml", "", "Content-Type", "", 200},
		{"a line break", "PUT", "Content-Type=a%0D%0AX-Amz-Acl%3A%20public-read", "", "", "", 400},
		{"a subresource after a semicolon", "PUT", "Content-Type=a;acl", "", "", "", 400},
		{"another header", "PUT", "If-Match=a", "", "", "", 501},
	} {
		behind := &server{}
		r, err := http.NewRequest(row.method, front(t, behind)+"/bucket/k?"+row.query, nil)
		if err == nil {
			err = sigv4.Presign(r, as, "us-east-1", sigv4.S3, 60, now())
		}
		if err != nil {
			t.Fatal(err)
		}
		if row.sent != "" {
			r.Header.Set("Content-Type", row.sent)
		}
		status, text := send(t, r)
		if status != row.status || (behind.forwarded() == 1) != (status == http.StatusOK) {
			t.Errorf("%s: %d %s", row.name, status, text)
		} else if status == http.StatusOK && (behind.got[0].target != "/bucket/k" || behind.got[0].header.Get(row.header) != row.want) {
			t.Errorf("%s: the backend gets %+v", row.name, behind.got[0])
		}
	}
}

func TestListsAreServedWithoutMinIOsMetadata(t *testing.T) {
	t.Parallel()
	as := user(t, "mirror", `"Effect":"Allow","Action":["s3:ListBucket","s3:ListBucketVersions"],"Resource":"*"`)
	for target, want := range map[string]string{
		"/bucket?list-type=2&metadata=true": "/bucket?list-type=2",
		"/bucket?metadata=true&versions":    "/bucket?versions",
		"/bucket?events=s3%3AObjectCreated": "", // a list is no answer to a subscription
	} {
		behind := &server{}
		status, text := send(t, request(t, as, "GET", front(t, behind), target, sigv4.UnsignedPayload, nil))
		if want == "" && (status != 501 || !strings.Contains(text, "activity --follow") || behind.forwarded() > 0) ||
			want != "" && (status != 200 || behind.got[0].target != want) {
			t.Errorf("%s: %d %s; the backend gets %+v", target, status, text, behind.got)
		}
	}
}
