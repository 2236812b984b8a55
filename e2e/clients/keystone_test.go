package clients_test

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/clients"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/sidecar/frontend"
)

// TestServersThatAskKeystone runs the real radosgw and the real Swift with the settings of
// docs/reference/keystone.md, behind nginx as deploy has it. Nginx asks whether a request is allowed; the
// servers ask who signed it, and serve whoever reaches them.
func TestServersThatAskKeystone(t *testing.T) {
	tier.Long(t, tier.Clients)
	call(t, inside, inside.root, nil, "iam", "CreateUser", input{"UserName": "ceph-reader"})
	call(t, inside, inside.root, nil, "iam", "AttachUserPolicy", input{"UserName": "ceph-reader", "PolicyArn": readonly})
	key := createKey(t, inside, "ceph-reader")
	reader, root := signer(key), signer(inside.root)
	session := signer(assume(t, inside, key, `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}]}`))
	tenant := createTenantWithBucket(t, "keystone-lab")
	wrong, unknown := reader, reader
	wrong.Secret, unknown.AccessKeyID = "wrong", "NOBODY"
	for _, server := range []struct {
		name, settings string
		start          func(t *testing.T, settings string) string
		unknown        string
	}{
		{"radosgw", "rgw s3 auth use keystone", func(t *testing.T, settings string) string { return startCeph(t, settings).URL }, "403 InvalidAccessKeyId"},
		{"swift", "[pipeline:main]", startSwift, "403 SignatureDoesNotMatch"},
	} {
		t.Run(server.name, func(t *testing.T) {
			direct := server.start(t, askingSettings(t, server.settings))
			proxy := nginx
			proxy.edit = nginxEdit(t)
			proxied := proxy.startBefore(t, strings.TrimPrefix(direct, "http://"))
			for _, row := range []struct {
				name           string
				as             sigv4.Credentials
				url            string
				method, target string
				want           string
			}{
				{"the root user makes a bucket", root, proxied, "PUT", "/photos", "200"},
				{"and an object", root, proxied, "PUT", "/photos/cat", "200"},
				{"a reader reads", reader, proxied, "GET", "/photos/cat", "200"},
				{"and does not write", reader, proxied, "PUT", "/photos/dog", "403 AccessDenied"},
				{"nor does a session", session, proxied, "PUT", "/photos/dog", "403 AccessDenied"},
				{"which reads", session, proxied, "GET", "/photos/cat", "200"},
				{"a tenant creates its assigned bucket", tenant, proxied, "PUT", "/keystone-lab", "200"},
				{"and uploads to it", tenant, proxied, "PUT", "/keystone-lab/a", "200"},
				{"and downloads", tenant, proxied, "GET", "/keystone-lab/a", "200"},
				{"but cannot read another bucket", tenant, proxied, "GET", "/photos/cat", "403 AccessDenied"},
				{"or list all buckets", tenant, proxied, "GET", "/", "403 AccessDenied"},
				{"which the operator can", root, proxied, "GET", "/", "200"},
				{"an operation outside backend_supports", root, proxied, "DELETE", "/photos?encryption", "501 NotImplemented"},
				{"leaves the bucket", root, proxied, "GET", "/photos/cat", "200"},
				{"the server itself knows who", session, direct, "GET", "/photos/cat", "200"},
				{"not what", reader, direct, "PUT", "/photos/dog", "200"},
				{"a wrong secret", wrong, direct, "GET", "/photos/cat", "403 SignatureDoesNotMatch"},
				{"an unknown key", unknown, direct, "GET", "/photos/cat", server.unknown},
			} {
				if got := signedBody(t, row.as, row.url, row.method, row.target); got != row.want {
					t.Errorf("%s: %s, want %s", row.name, got, row.want)
				}
			}
		})
	}
}

// createTenantWithBucket returns the key of a user in a new account, which owns the bucket of the same name.
func createTenantWithBucket(t *testing.T, name string) sigv4.Credentials {
	command := func(line string) []byte {
		run := exec.Command(inside.Doorward, strings.Fields(line+" --output json")...)
		run.Env = []string{"HOME=" + t.TempDir(), "DOORWARD_ENDPOINT=" + inside.IAM, "AWS_ACCESS_KEY_ID=" + inside.root.AccessKey, "AWS_SECRET_ACCESS_KEY=" + inside.root.Secret}
		run.Stderr = t.Output()
		out, err := run.Output()
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	command("account create " + name)
	command("bucket assign " + name + " " + name)
	var user struct {
		Key iam.AccessKeyID `json:"access_key_id"`
	}
	created := command("user create ada --secret-key Tenant-Secret-1 --policy readwrite --account " + name)
	if err := json.Unmarshal(created, &user); err != nil {
		t.Fatal(err)
	}
	return sigv4.Credentials{AccessKeyID: user.Key, Secret: "Tenant-Secret-1"}
}

func signer(c clients.Credential) sigv4.Credentials {
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(c.AccessKey), Secret: c.Secret, Token: c.Token}
}

// askingSettings returns the settings of docs/reference/keystone.md that begin with a text, for a sidecar that
// it starts.
func askingSettings(t *testing.T, begins string) string {
	t.Helper()
	door := httptest.NewServer(frontend.New(frontend.Config{Proxy: &frontend.Nginx}, insideAuthorizer))
	t.Cleanup(door.Close)
	page, err := os.ReadFile("../../docs/reference/keystone.md")
	if err != nil {
		t.Fatal(err)
	}
	_, settings, found := strings.Cut(string(page), "```ini\n"+begins)
	settings, _, closed := strings.Cut(begins+settings, "```")
	if !found || !closed {
		t.Fatalf("docs/reference/keystone.md has no settings that begin with %s", begins)
	}
	return strings.ReplaceAll(settings, "127.0.0.1:8475", door.Listener.Addr().String())
}

// nginxEdit returns what docs/reference/keystone.md changes in the file for nginx.
func nginxEdit(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/reference/keystone.md")
	if err != nil {
		t.Fatal(err)
	}
	_, script, found := strings.Cut(string(page), "\nsed -i '")
	script, _, closed := strings.Cut(script, "' /etc/nginx/nginx.conf\n")
	if !found || !closed {
		t.Fatal("docs/reference/keystone.md does not say what to change in /etc/nginx/nginx.conf")
	}
	return script
}

func startSwift(t *testing.T, settings string) string {
	t.Helper()
	require(t, "/usr/bin/swift-proxy-server")
	dir := t.TempDir()
	file := filepath.Join(dir, "settings")
	if err := os.WriteFile(file, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	first, err := freeport.Block()
	if err != nil {
		t.Fatal(err)
	}
	port := strconv.Itoa(first)
	address := "127.0.0.1:" + port
	run(t, "/bin/sh", []string{"testdata/swift.sh", dir, port, file}, dir, address)
	return "http://" + address
}

// signedBody sends a request with a short body and returns its status and S3 code.
func signedBody(t *testing.T, as sigv4.Credentials, url, method, target string) string {
	t.Helper()
	body := ""
	if strings.Count(target, "/") > 1 && method == http.MethodPut {
		body = "meow"
	}
	r, err := http.NewRequest(method, url+target, strings.NewReader(body))
	if err == nil {
		err = sigv4.Sign(r, as, "us-east-1", sigv4.S3, sigv4.HexBody([]byte(body)), iam.At(time.Now()))
	}
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	status := strconv.Itoa(response.StatusCode)
	if _, code, ok := strings.Cut(string(text), "<Code>"); ok {
		code, _, _ = strings.Cut(code, "</Code>")
		return status + " " + code
	}
	return status
}
