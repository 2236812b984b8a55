package console

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/bench/process"
)

// TestTheJoinCommandIsAccepted runs the dialog's command as a dry run, because setup installs services. A sidecar then joins with the
// command's addresses and token.
func TestTheJoinCommandIsAccepted(t *testing.T) {
	f, nodes := startFleet(t)
	b := open(t, f.API(0)+"/console/#/cluster")
	b.signIn(f.AccessKey, f.SecretKey)
	b.press("Add a node or gateway")
	b.press("Create a join token")
	b.see("shown only once")
	shown := b.run(`return [...top().querySelectorAll("dl code")].map((code) => code.textContent)`).([]any)
	token, command := shown[0].(string), shown[1].(string)
	b.press("I have saved it")

	dir := t.TempDir()
	programs, err := filepath.Abs("../../bin")
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"join.token": token, "backend.key": "backend:backend-secret\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const certificate = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout host.key -out host.crt"
	const prompted = " --host localhost --backend http://127.0.0.1:9 --backend-key-file backend.key"
	shell := exec.CommandContext(t.Context(), "sh", "-c", certificate+" 2>/dev/null && "+command+prompted+" --ca-bundle host.crt --dry-run")
	shell.Dir = dir
	shell.Env = append(os.Environ(), "PATH="+programs+":"+os.Getenv("PATH"))
	if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), f.Peers()[2]) {
		t.Fatalf("%s: %v: %s", command, err, out)
	}

	addresses := regexp.MustCompile(`--join '?([^' ]+)`).FindStringSubmatch(command)[1]
	sidecar, err := process.Start(t.Context(), filepath.Join(dir, "log"), nil, "../../bin/doorward", "sidecar", "--nodes", addresses,
		"--name", "s3-2", "--state", filepath.Join(dir, "state"), "--socket", filepath.Join(shortTempDir(t), "s"), "--token-file", filepath.Join(dir, "join.token"))
	if err != nil {
		t.Fatal(err)
	}
	defer sidecar.Stop()
	b.seeAfterPolling(`s3-2\s+Sidecar\s+Member since`)
	nodes[0].has(t, "s3-2", "cluster", "token", "list")

	if err := sidecar.Stop(); err != nil {
		t.Fatal(err)
	}
	b.seeAfterPolling(`s3-2\s+Disconnected`)
	b.inRow("s3-2\tGateway", "Remove")
	b.press("Remove")
	b.seeAfterPolling(`s3-2\s+Removed`)
}
