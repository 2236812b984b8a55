package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/wait"
)

// plantedSite is an installation that remembers each secret in it.
type plantedSite struct {
	*testing.T
	dir     string
	env     []string
	secrets map[string]string // by kind
	pids    []string
}

func (s *plantedSite) plant(kind string) string { return s.note(kind, "s"+rand.Text()) }

func (s *plantedSite) note(kind, secret string) string {
	s.Helper()
	if len(secret) < 16 {
		s.Fatalf("%s is %q, which is too short to search for", kind, secret)
	}
	s.secrets[kind] = secret
	return secret
}

func (s *plantedSite) write(name, content string) string {
	s.Helper()
	path := filepath.Join(s.dir, name)
	if err := os.WriteFile(path+".new", []byte(content+"\n"), 0o600); err != nil {
		s.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		s.Fatal(err)
	}
	return path
}

func (s *plantedSite) command(args ...string) *exec.Cmd {
	cmd := exec.Command("doorward", args...)
	cmd.Dir, cmd.Env, cmd.Stderr = s.dir, s.env, s.Output()
	return cmd
}

func (s *plantedSite) run(args ...string) string {
	s.Helper()
	output, err := s.command(args...).Output()
	if err != nil {
		s.Fatalf("%v: %v", args, err)
	}
	return strings.TrimSpace(string(output))
}

// field returns the first JSON field whose name matches a pattern.
func (s *plantedSite) field(output, name string) string {
	s.Helper()
	match := regexp.MustCompile(`(?i)"` + name + `": "(.*)"`).FindStringSubmatch(output)
	if match == nil {
		s.Fatalf("no field %s in %s", name, output)
	}
	return match[1]
}

func (s *plantedSite) start(health string, args ...string) {
	s.Helper()
	cmd := s.command(args...)
	if err := cmd.Start(); err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	s.pids = append(s.pids, fmt.Sprint(cmd.Process.Pid))
	s.run("status", "--ready", "--endpoint", "http://"+health, "--wait", "2m")
}

// noteKeyFiles notes the keys that the processes have generated.
func (s *plantedSite) noteKeyFiles() {
	before := len(s.secrets)
	err := filepath.WalkDir(s.dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".key" && filepath.Ext(path) != ".pem" {
			return nil // a running node removes files
		}
		content, err := os.ReadFile(path)
		name, _ := filepath.Rel(s.dir, path)
		if filepath.Ext(path) == ".key" {
			s.note(name, strings.TrimSpace(string(content)))
		}
		for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
			if strings.Contains(block.Type, "PRIVATE") {
				s.note(name, string(block.Bytes))
			}
		}
		return err
	})
	const members, snapshots = 3, 2
	if found := len(s.secrets) - before; err != nil || found < members+snapshots {
		s.Fatalf("found %d keys: %v", found, err)
	}
}

// echoRequest is a server that quotes the request in its error.
func echoRequest(w http.ResponseWriter, r *http.Request) {
	dump, _ := httputil.DumpRequest(r, false)
	http.Error(w, r.Header.Get("Authorization")+" "+string(dump), http.StatusInternalServerError)
}

func (s *plantedSite) startNode(api, peer, closed, echo string) {
	key := make([]byte, 32)
	rand.Read(key)
	keyText := s.note("encryption key in a command", base64.StdEncoding.EncodeToString(key))
	s.note("encryption key", string(key))
	settings := []string{
		"--data", "node", "--site", "visible-site", "--listen", api, "--peer-listen", peer, "--peer-gossip", "off",
		"--encryption-key-command", "echo " + keyText + " # " + s.plant("token in a command"),
		"--previous-encryption-key-passphrase", s.write("passphrase", s.plant("passphrase")),
		"--audit-forward-url", "http://audit:" + s.plant("password in a URL") + "@" + echo + "/" + s.plant("token in a path") + "?key=" + s.plant("token in a query"),
		"--audit-forward-token-file", s.write("audit-token", s.plant("audit token")),
		"--webhook-file", s.write("webhook", "http://"+echo+"/"+s.plant("webhook URL")),
		"--ldap-url", "ldaps://" + closed, "--ldap-lookup-dn", "cn=lookup", "--ldap-user-base", "dc=example", "--ldap-lookup-password-env", "LDAP_PASSWORD",
		"--ldap-policies", s.write("ldap-policies", "{}"),
	}
	s.env = append(s.env, "LDAP_PASSWORD="+s.plant("LDAP password"), "HTTPS_PROXY=http://proxy:"+s.plant("proxy password")+"@"+closed)
	root := s.run(append([]string{"init", "--output", "json"}, settings...)...)
	s.env = append(s.env, "AWS_ACCESS_KEY_ID="+s.field(root, "access_?key_?id"), "AWS_SECRET_ACCESS_KEY="+s.note("root secret key", s.field(root, "secret[a-z_]*")))
	s.start(api, append([]string{"server"}, settings...)...)
}

// issueCredentials returns a session.
func (s *plantedSite) issueCredentials() sigv4.Credentials {
	secretFile := s.write("alice", s.plant("user's secret key"))
	s.run("user", "create", "alice", "--secret-key-file", secretFile, "--policy", "readonly")
	s.run("settings", "set", "manage_service_accounts=true")
	s.note("service account's secret key", s.field(s.run("service-account", "create", "--user", "alice", "--output", "json"), "secret[a-z_]*"))
	s.note("SCIM token", s.field(s.run("scim", "token", "--output", "json"), "token"))
	session := s.run("sts", "assume-role", "--access-key", "alice", "--secret-key-file", secretFile, "--output", "json")
	return sigv4.Credentials{
		AccessKeyID: iam.AccessKeyID(s.field(session, "access_?key_?id")),
		Secret:      s.note("session's secret key", s.field(session, "secret[a-z_]*")),
		Token:       s.note("session token", s.field(session, "session_?token")),
	}
}

func (s *plantedSite) joinToken(kind string) string {
	return s.note(kind, s.run("cluster", "token", "create", "--kind", "sidecar"))
}

// startGateway starts a gateway whose credential_process then fails, and prints a secret as `set -x` would.
func (s *plantedSite) startGateway(clients, health, api, peer, backend string) {
	answer, _ := json.Marshal(map[string]any{
		"Version": 1, "AccessKeyId": "backend", "SecretAccessKey": s.plant("backend's secret key"), "SessionToken": s.plant("backend's session token"),
	})
	s.write("backend", "[default]\ncredential_process = cat "+s.write("answer", string(answer)))
	s.start(health, "gateway", "--name", "gateway", "--state", "gateway", "--listen", clients, "--http", health, "--nodes", peer, "--store", "http://"+api,
		"--backend", "http://"+backend, "--backend-type", "other", "--backend-key-file", "backend", "--token-file", s.write("join", s.joinToken("join token in a file")))
	printed := s.plant("output of a credential_process")
	s.write("backend", "[default]\ncredential_process = sh -c 'echo + TOKEN="+printed+" >&2; exit 1'")
	wait.Until(s, "the gateway reports the failure", func() bool {
		return strings.Contains(s.get("http://"+health+"/readyz", nil), "cannot renew")
	})
}

func (s *plantedSite) get(url string, key *sigv4.Credentials) string {
	s.Helper()
	request, err := http.NewRequest(http.MethodGet, url, nil)
	if err == nil && key != nil {
		err = sigv4.Sign(request, *key, "us-east-1", sigv4.S3, sigv4.UnsignedPayload, iam.At(time.Now()))
		_, signature, _ := strings.Cut(request.Header.Get("Authorization"), "Signature=")
		s.note("signature", signature)
	}
	if err != nil {
		s.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		s.Fatal(err)
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

func TestTheDebugArchiveHasNoSecret(t *testing.T) {
	t.Parallel()
	addresses, err := freeport.Addresses(6)
	if err != nil {
		t.Fatal(err)
	}
	api, peer, closed, clients, gatewayHealth, sidecarHealth := addresses[0], addresses[1], addresses[2], addresses[3], addresses[4], addresses[5]
	echo := httptest.NewServer(http.HandlerFunc(echoRequest))
	t.Cleanup(echo.Close)
	s := &plantedSite{T: t, dir: t.TempDir(), secrets: map[string]string{}}
	s.env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + s.dir, "DOORWARD_ENDPOINT=http://" + api, "GODEBUG=tracebacklabels=1"}

	s.startNode(api, peer, closed, echo.Listener.Addr().String())
	session := s.issueCredentials()
	s.startGateway(clients, gatewayHealth, api, peer, echo.Listener.Addr().String())
	s.env = append(s.env, "DOORWARD_JOIN_TOKEN="+s.joinToken("join token in a variable"))
	s.start(sidecarHealth, "sidecar", "--name", "sidecar", "--state", "sidecar", "--nodes", peer, "--socket", "", "--http", sidecarHealth,
		"--minio-token-file", s.write("minio-token", s.plant("MinIO's token")))
	s.get("http://"+clients+"/photos/a.jpg", &session)
	s.get("http://"+clients+"/photos/a.jpg?X-Amz-Signature="+s.plant("presigned URL"), nil)
	s.noteKeyFiles()

	collect := []string{"debug", "--pid", strings.Join(s.pids, ","), "--cpu-time", "50ms", "--timeout", "2m"}
	s.run(append(collect, "complete.tar.gz")...)
	files := unpackDebugArchive(t, filepath.Join(s.dir, "complete.tar.gz"))
	for name, want := range map[string]string{
		"manifest.json":                                  `"missing": []`,
		"store/status.json":                              `"checks"`,
		"node-" + s.pids[0] + "/info.json":               "visible-site",
		"node-" + s.pids[0] + "/node-metrics.prom":       "doorward_api_calls_total",
		"node-" + s.pids[0] + "/goroutine.pprof":         "doorward/cmd/doorward/server.Run", // so compressed files are searched too
		"gateway-" + s.pids[1] + "/gateway-readyz.txt":   "cannot renew",
		"gateway-" + s.pids[1] + "/gateway-metrics.prom": "doorward_gateway_",
		"sidecar-" + s.pids[2] + "/sidecar-metrics.prom": "doorward_sidecar_",
	} {
		if !strings.Contains(files[name], want) {
			t.Errorf("%s lacks %q: %.2000q", name, want, files[name])
		}
	}
	s.expectNoSecret(files)

	// The command's own errors are in the archive too.
	profile := s.write("profile", "[broken]\ncredential_process = sh -c 'echo "+s.plant("output of the caller's credential_process")+" >&2; exit 1'")
	s.env = append(s.env, "AWS_SHARED_CREDENTIALS_FILE="+profile)
	s.run(append(collect, "failed.tar.gz", "--profile", "broken", "--endpoint", "http://user:"+s.plant("password in the endpoint")+"@"+closed)...)
	files = unpackDebugArchive(t, filepath.Join(s.dir, "failed.tar.gz"))
	if !strings.Contains(files["manifest.json"], "credential_process failed") {
		t.Errorf("the manifest lacks the reason: %s", files["manifest.json"])
	}
	s.expectNoSecret(files)
}

func (s *plantedSite) expectNoSecret(files map[string]string) {
	s.Helper()
	for kind, secret := range s.secrets {
		for _, encoded := range encodingsOf(secret) {
			for name, content := range files {
				if strings.Contains(name+content, encoded) {
					s.Errorf("%s contains the %s as %q", name, kind, encoded)
				}
			}
		}
	}
}

// encodingsOf returns the forms in which a secret could appear. Base64 has one for each offset in a longer text.
func encodingsOf(secret string) []string {
	all := []string{secret, url.QueryEscape(secret), hex.EncodeToString([]byte(secret))}
	for offset := range 3 {
		whole := []byte(secret[offset:][:(len(secret)-offset)/3*3])
		all = append(all, base64.StdEncoding.EncodeToString(whole), base64.URLEncoding.EncodeToString(whole))
	}
	return all
}

// unpackDebugArchive returns the content of each file, decompressed if it is compressed itself.
func unpackDebugArchive(t *testing.T, path string) map[string]string {
	t.Helper()
	files := map[string]string{}
	archive := tar.NewReader(strings.NewReader(gunzipAll(t, []byte(read(t, path)))))
	for {
		header, err := archive.Next()
		if err == io.EOF {
			return files
		}
		content, readErr := io.ReadAll(archive)
		if err != nil || readErr != nil {
			t.Fatal(err, readErr)
		}
		files[strings.TrimPrefix(header.Name, "doorward-debug/")] = gunzipAll(t, content)
	}
}

func gunzipAll(t *testing.T, content []byte) string {
	t.Helper()
	for bytes.HasPrefix(content, []byte("\x1f\x8b")) {
		reader, err := gzip.NewReader(bytes.NewReader(content))
		if err == nil {
			content, err = io.ReadAll(reader)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return string(content)
}
