package gateway

import (
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// bothSidecars returns the world's sidecar as a gateway queries it in its own process, and from another.
func bothSidecars(t *testing.T) map[string]Sidecar {
	return map[string]Sidecar{"inside": Inside{worldOf(t).authorizer}, "socket": overSocket(t)}
}

func TestProbesOfClientsAreNotDenials(t *testing.T) {
	t.Parallel()
	analyst := user(t, "analyst", `"Effect":"Allow","Action":"s3:GetObject","Resource":[
			"arn:aws:s3:::lake/sales/*","arn:aws:s3:::lake/a/b/*","arn:aws:s3:::lake/denied/*","arn:aws:s3:::lake/closed/*","arn:aws:s3:::lake/both*"]},
		{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::lake/inbox/*"},
		{"Effect":"Deny","Action":"s3:*","Resource":["arn:aws:s3:::lake/denied","arn:aws:s3:::lake/closed/*"]`)
	for over, sidecar := range bothSidecars(t) {
		front := front(t, &server{}, func(c *Config) { c.Sidecar = sidecar }) // every object exists
		for _, row := range []struct {
			name, method, target string
			want                 int
			isListed             bool
		}{
			{"a readable folder", "HEAD", "/lake/sales", 404, false},
			{"a nested folder", "HEAD", "/lake/a/b", 404, false},
			{"its parent", "HEAD", "/lake/a", 403, true},
			{"a shorter name", "HEAD", "/lake/sale", 403, true},
			{"another bucket", "HEAD", "/other/sales", 403, true},
			{"a folder that is only writable", "HEAD", "/lake/inbox", 403, true},
			{"a Deny of the object", "HEAD", "/lake/denied", 403, true},
			{"a Deny of the folder", "HEAD", "/lake/closed", 403, true},
			{"an allowed object", "HEAD", "/lake/both", 200, false},
			{"a version in a readable folder", "HEAD", "/lake/sales/a?versionId=1", 403, true},
			{"a download", "GET", "/lake/sales", 403, true},
			{"Arrow's invalid bucket", "HEAD", "/%24not_existing_bucket%24", 400, false},
			{"a listing of an invalid bucket", "GET", "/%24BUCKET", 400, true},
		} {
			before := worldOf(t).refusals()
			status, _ := send(t, request(t, analyst, row.method, front, row.target, sigv4.UnsignedPayload, nil))
			if isListed := worldOf(t).refusals() != before; status != row.want || isListed != row.isListed {
				t.Errorf("%s, %s: status %d, listed %v; want %d, %v", row.name, over, status, isListed, row.want, row.isListed)
			}
		}
	}
}

// DuckDB and fsspec send HEAD with the signature of a GET.
func TestWrongSignaturesLockOnlyShortSecrets(t *testing.T) {
	t.Parallel()
	front := front(t, &server{})
	check := func(name string, key sigv4.Credentials, want int) {
		t.Helper()
		read := func(method string) int {
			r := request(t, key, "GET", front, "/bucket/k", sigv4.UnsignedPayload, nil)
			r.Method = method
			status, _ := send(t, r)
			return status
		}
		if status := read("GET"); status != http.StatusOK {
			t.Fatalf("%s: the first request gets %d", name, status)
		}
		for range 12 {
			if status := read("HEAD"); status != http.StatusForbidden {
				t.Fatalf("%s: a wrong signature gets %d", name, status)
			}
		}
		if status := read("GET"); status != want {
			t.Errorf("%s: the right signature gets %d, want %d", name, status, want)
		}
	}
	check("a generated secret", user(t, "portal", everything), http.StatusOK)
	check("32 bytes", setSecret(t, "portal", 32), http.StatusOK)
	check("31 bytes that replace 32", setSecret(t, "portal", 31), http.StatusForbidden)
}

// setSecret gives a user a chosen secret of up to 32 bytes.
func setSecret(t *testing.T, name string, length int) sigv4.Credentials {
	t.Helper()
	secret := strings.Repeat("Secret-7", 4)[:length]
	if _, _, err := client.Do(t.Context(), operator(t), v1.SetSecretKey, v1.SecretKey{SecretKey: secret}, v1.UserName.Is(name)); err != nil {
		t.Fatal(err)
	}
	settle(t)
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(name), Secret: secret}
}
