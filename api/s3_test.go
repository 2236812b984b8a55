package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
)

// TestAnS3ClientLearnsWhatThisPortIs: `aws s3 ls` and `mc alias set` with the address of the
// store. Clients tell wrong credentials from missing rights by the code.
func TestAnS3ClientLearnsWhatThisPortIs(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	wrong, unknown := w.root, w.root
	wrong.secret, unknown.id = "wrong", "AKIANOBODY"
	for _, row := range []struct {
		name         string
		who          credentials
		method, path string
		code, says   string
	}{
		{"aws s3 ls", w.root, "GET", "/", "AccessDenied", "Send S3 requests to the address of your S3 server"},
		{"mc alias set", w.root, "GET", "/probe-bucket-sign-x1/?location=", "AccessDenied", "Your credentials are valid"},
		{"an upload", w.root, "PUT", "/bucket/v1/key", "AccessDenied", "Your credentials are valid"},
		{"a wrong secret", wrong, "GET", "/", "SignatureDoesNotMatch", "does not match"},
		{"an unknown key", unknown, "GET", "/", "InvalidAccessKeyId", "does not exist"},
	} {
		a := w.send(row.who, sigv4.S3, row.method, row.path, "", []byte("body"))
		if a.status != http.StatusForbidden || !strings.Contains(a.body, "<Error><Code>"+row.code+"</Code>") || !strings.Contains(a.body, row.says) {
			t.Errorf("%s: %d %s", row.name, a.status, a.body)
		}
		if row.code == "AccessDenied" && strings.Contains(a.body, w.root.secret) {
			t.Errorf("%s: the answer has the secret", row.name)
		}
	}
	if a := w.call(w.root, "ListUsers"); a.status != http.StatusOK {
		t.Errorf("a call of IAM: %d %s", a.status, a.body)
	}
}
