package backends

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/bench/process"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/wait"
)

// frontend is a gateway in a process of its own, with the root user's key.
type frontend struct {
	endpoint
	health string
}

// startGateway starts another gateway for the site's store, which uses the site's sidecar.
func (s *site) startGateway(t *testing.T, flags ...string) frontend {
	at, err := freeport.Addresses(2)
	must(t, err)
	args := append([]string{"gateway", "--listen", at[0], "--http", at[1], "--store", s.dev.Endpoint,
		"--sidecar-socket", filepath.Join(s.dev.Data, "sidecar.sock"), "--state", t.TempDir()}, flags...)
	startListener(t, at[0], program(t, "doorward"), process.KeepLast(args, "--state", "--new-buckets")...)
	return frontend{endpoint{"http://" + at[0], s.gateway.key}, "http://" + at[1]}
}

// readiness returns the status and the body of /readyz.
func (f frontend) readiness(t *testing.T) string { return get(t, f.health+"/readyz") }

// get returns the status and the body of an unsigned request.
func get(t *testing.T, url string) string {
	got, err := http.Get(url)
	must(t, err)
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	must(t, err)
	return fmt.Sprint(got.StatusCode, " ", string(body))
}

func (f frontend) as(key sigv4.Credentials) endpoint { return endpoint{f.url, key} }

// environment is that of the doorward command for a caller.
func (s *site) environment(t *testing.T, key sigv4.Credentials) []string {
	return []string{"HOME=" + t.TempDir(), "PATH=" + program(t, "") + ":/usr/bin:/bin", "DOORWARD_ENDPOINT=" + s.dev.Endpoint,
		"AWS_ACCESS_KEY_ID=" + string(key.AccessKeyID), "AWS_SECRET_ACCESS_KEY=" + key.Secret}
}

// tryCommand runs a doorward command, whose arguments have no spaces, and returns its output and its messages.
func (s *site) tryCommand(t *testing.T, key sigv4.Credentials, line string) (string, error) {
	command := exec.CommandContext(t.Context(), program(t, "doorward"), strings.Fields(line)...)
	command.Env = s.environment(t, key)
	var messages strings.Builder
	command.Stderr = &messages
	out, err := command.Output()
	return string(out) + messages.String(), err
}

// command runs a command of the root user, which must succeed.
func (s *site) command(t *testing.T, format string, args ...any) string {
	t.Helper()
	line := fmt.Sprintf(format, args...)
	out, err := s.tryCommand(t, s.gateway.key, line)
	if err != nil {
		t.Fatalf("doorward %s: %v: %s", line, err, out)
	}
	return out
}

// wantFailure runs a command that must fail with a message.
func (s *site) wantFailure(t *testing.T, key sigv4.Credentials, line, message string) {
	t.Helper()
	if out, err := s.tryCommand(t, key, line); err == nil || !strings.Contains(out, message) {
		t.Errorf("doorward %s: %v: %s\nwant %q", line, err, out, message)
	}
}

// createTenant creates an account, and returns the key of its administrator.
func (s *site) createTenant(t *testing.T, name string) sigv4.Credentials {
	s.command(t, "account create %s", name)
	var key struct {
		ID     iam.AccessKeyID `json:"access_key_id"`
		Secret string          `json:"secret_access_key"`
	}
	must(t, json.NewDecoder(strings.NewReader(s.command(t, "user create admin --generate --policy administrator --account %s --output json", name))).Decode(&key))
	return sigv4.Credentials{AccessKeyID: key.ID, Secret: key.Secret}
}

// pair is a store with two S3 servers. The site's own gateway has only the first, main.
type pair struct {
	*site
	second       endpoint // the server ceph, which versitygw plays
	secondServer *stage.Server
	secondDir    string
	flags        []string // of a gateway for both servers, which creates buckets at the second
}

func startPair(t *testing.T, startFirst func(*testing.T, string, sigv4.Credentials) string) *pair {
	firstKey, secondKey := newBackendKey(), newBackendKey()
	p := &pair{site: startGateway(t, startFirst(t, shortTempDir(t), firstKey), firstKey), secondDir: shortTempDir(t)}
	p.secondServer = startVersitygw(t, p.secondDir, secondKey)
	p.second = endpoint{p.secondServer.URL, secondKey}
	p.flags = append(withCeph(t, p.second, acceptLocks), "--backend", p.backend.url, "--backend-key-file", writeKey(t, firstKey))
	return p
}

// startSecondOnly starts a gateway for the second server alone.
func (p *pair) startSecondOnly(t *testing.T) frontend {
	return p.startGateway(t, "--backend", p.second.url, "--backend-key-file", writeKey(t, p.second.key), "--backend-name", "ceph")
}

// plant creates a bucket directly at a server, with an object named list.
func plant(t *testing.T, server endpoint, bucket, content string) {
	server.do(t, request{method: "PUT", bucket: bucket})
	server.do(t, request{method: "PUT", bucket: bucket, key: "list", body: content})
}

// wantObject checks the content of the object list, or the status with which its read fails.
func wantObject(t *testing.T, e endpoint, bucket, want string) {
	t.Helper()
	got := e.try(t, request{method: "GET", bucket: bucket, key: "list"})
	if got.status != http.StatusOK {
		got.body = fmt.Sprint(got.status)
	}
	if got.body != want {
		t.Errorf("%s/list at %s: %s, want %s", bucket, e.url, got.body, want)
	}
}

// wantStatus checks the status of a request, and that its response has a text.
func wantStatus(t *testing.T, e endpoint, r request, status int, text string) {
	t.Helper()
	if got := e.try(t, r); got.status != status || !strings.Contains(got.body, text) {
		t.Errorf("%v: %d %s\nwant %d %s", r, got.status, got.body, status, text)
	}
}

// waitForStatus waits until `doorward status` has a text.
func (s *site) waitForStatus(t *testing.T, text string) {
	t.Helper()
	wait.For(t, func() error {
		if out, _ := s.tryCommand(t, s.gateway.key, "status"); !strings.Contains(out, text) {
			return fmt.Errorf("the status lacks %q: %s", text, out)
		}
		return nil
	})
}
