package backends

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/e2e/stage"
	"github.com/doorward/doorward/gateway/probe"
	"github.com/doorward/doorward/internal/freeport"
)

// writeKey returns a file with a server's key.
func writeKey(t *testing.T, key sigv4.Credentials) string {
	file := filepath.Join(t.TempDir(), "backend.key")
	must(t, os.WriteFile(file, []byte(string(key.AccessKeyID)+":"+key.Secret+"\n"), 0o600))
	return file
}

// runProbe probes a server with the real command, which saves its findings in a state directory. No bucket may remain.
func runProbe(t *testing.T, server endpoint, state string) *probe.Report {
	command := exec.CommandContext(t.Context(), program(t, "doorward"), "gateway", "probe", "--backend", server.url, "--backend-key-file", writeKey(t, server.key), "--state", state, "--output", "json")
	command.Stderr = t.Output()
	out, err := command.Output()
	must(t, err)
	report := new(probe.Report)
	must(t, json.Unmarshal(out, report))
	if list := server.do(t, request{method: "GET"}).body; strings.Contains(list, "doorward-probe") {
		t.Errorf("the scratch bucket remains: %s", list)
	}
	return report
}

// testProbe compares the findings at a server with its column in bench/SERVERS.md.
func testProbe(t *testing.T, name string, server endpoint) {
	compareFindings(t, name, runProbe(t, server, t.TempDir()))
}

func compareFindings(t *testing.T, name string, report *probe.Report) {
	page, err := os.ReadFile("../../bench/SERVERS.md")
	must(t, err)
	cells := func(first string) []string {
		return strings.Split(strings.ToLower(string(regexp.MustCompile(`(?m)^\| `+regexp.QuoteMeta(first)+` \|.*`).Find(page))), " | ")
	}
	column := -1
	for n, title := range cells("test") {
		if strings.HasPrefix(title, name) {
			column = n
		}
	}
	for test, found := range report.All() {
		if row := cells(test); column < 0 || column >= len(row) || strings.TrimSuffix(row[column], " |") != string(found) {
			t.Errorf("bench/SERVERS.md lacks the finding at %s | %s | %s", name, test, found)
		}
	}
}

// rclone calls itself AmazonS3, but verifies no payload hash, and ignores conditions on copies.
func TestAServerThatCallsItselfAmazonIsNotTrusted(t *testing.T) {
	t.Parallel()
	stage.Require(t, program(t, "rclone"))
	dir, key := t.TempDir(), newBackendKey()
	address, err := freeport.Address()
	must(t, err)
	startListener(t, address, program(t, "rclone"), "serve", "s3", "--config", "/dev/null", "--addr", address, "--auth-key", string(key.AccessKeyID)+","+key.Secret, dir)
	s := startGateway(t, "http://"+address, key)
	s.gateway.do(t, request{method: "PUT", bucket: "files"})
	s.gateway.do(t, request{method: "PUT", bucket: "files", key: "a", body: "first"})
	s.gateway.do(t, request{method: "PUT", bucket: "files", key: "b", body: "other"})

	changed := s.gateway.sign(t, request{method: "PUT", bucket: "files", key: "c", header: pairs("Content-Md5", ""), body: "signed"})
	changed.Body, changed.GetBody = s.gateway.sign(t, request{method: "PUT", bucket: "files", key: "c", body: "forged"}).Body, nil
	got, err := transport.RoundTrip(changed)
	must(t, err)
	must(t, got.Body.Close())
	if stored, _ := os.ReadFile(filepath.Join(dir, "files", "c")); got.StatusCode != 400 || string(stored) == "forged" {
		t.Errorf("a body with a wrong hash: %s, and the server has %q", got.Status, stored)
	}
	copied := s.gateway.try(t, request{method: "PUT", bucket: "files", key: "a", header: pairs("X-Amz-Copy-Source", "files/b", "If-None-Match", "*")})
	if stored, _ := os.ReadFile(filepath.Join(dir, "files", "a")); copied.status != 501 || string(stored) != "first" {
		t.Errorf("a copy with If-None-Match: %d, and the server has %q", copied.status, stored)
	}
	testProbe(t, "rclone 1.76", s.backend)
}

// An unknown server is imitated by a declared type, because the gateway recognizes versitygw also behind a proxy.
func TestAProbeEnablesFeaturesAtAnUnknownServer(t *testing.T) {
	t.Parallel()
	dir, key := shortTempDir(t), newBackendKey()
	s := startGateway(t, startVersitygw(t, dir, key).URL, key)
	s.gateway.do(t, request{method: "PUT", bucket: "files"})
	flags := []string{"--backend", s.backend.url, "--backend-key-file", writeKey(t, key), "--backend-type", "other", "--state", t.TempDir()}
	upload := request{method: "PUT", bucket: "files", key: "a", header: pairs("X-Amz-Tagging", "class=draft")}
	if got := s.startGateway(t, flags...).try(t, upload); got.status != 501 {
		t.Errorf("before the probe: %d %s", got.status, got.body)
	}
	if out, err := exec.Command(program(t, "doorward"), append([]string{"gateway", "probe"}, flags...)...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	s.startGateway(t, flags...).do(t, upload)
	if tags := s.backend.do(t, request{method: "GET", bucket: "files", key: "a", query: pairs("tagging", "")}); tags.element("Value") != "draft" {
		t.Errorf("after the probe: %s", tags.body)
	}
}
