package gateway

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

func TestPrivateAndEmptyACLsNeedOnlyTheUploadPermission(t *testing.T) {
	t.Parallel()
	as := user(t, "registry", `"Effect":"Allow","Action":["s3:PutObject","s3:GetObject"],"Resource":"*"`)
	for _, row := range []struct {
		name, method, target string
		fields               []string
	}{
		{"an upload", "PUT", "/bucket/k", []string{"X-Amz-Acl", "private"}},
		{"a presigned upload", "PUT", "/bucket/k?x-amz-acl=private", nil},
		{"a multipart upload", "POST", "/bucket/k?uploads", []string{"X-Amz-Acl", "private"}},
		{"a copy", "PUT", "/bucket/k", []string{"X-Amz-Acl", "private", "X-Amz-Copy-Source", "/bucket/a", "X-Amz-Tagging-Directive", "REPLACE"}},
		{"an empty ACL", "PUT", "/bucket/k", []string{"X-Amz-Acl", ""}},
		{"an empty presigned ACL", "PUT", "/bucket/k?x-amz-acl=", nil},
		{"an empty grant", "PUT", "/bucket/k", []string{"X-Amz-Grant-Read", ""}},
		{"other empty options", "PUT", "/bucket/k?x-amz-tagging=", []string{"X-Amz-Storage-Class", "", "X-Amz-Server-Side-Encryption", ""}},
	} {
		behind := &server{}
		status, body := send(t, request(t, as, row.method, front(t, behind), row.target, sigv4.UnsignedPayload, nil, row.fields...))
		if status != http.StatusOK || len(behind.got) != 1 {
			t.Errorf("%s: %d %s", row.name, status, body)
			continue
		}
		for name, values := range behind.got[0].header {
			if name == cannedACL || strings.HasPrefix(name, "X-Amz-") && values[0] == "" {
				t.Errorf("%s: the backend gets %s: %q", row.name, name, values)
			}
		}
	}
}
