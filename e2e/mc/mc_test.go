package mc

import (
	"bytes"
	"context"
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/doorward/doorward/e2e/mc/internal/freeport"
	"github.com/doorward/doorward/e2e/mc/internal/process"
	"github.com/doorward/doorward/e2e/mc/internal/wait"
)

// The programs that `make test-long SUITE=servers` has built.
const (
	mcProgram        = "../../bin/mc"
	doorwardProgram  = "../../bin/doorward"
	versitygwProgram = "../../bin/versitygw"
)

// limit is how long one command may take: some of mc's wait for ever.
const limit = time.Minute

// store is a running Doorward and the access key of its root user.
type store struct{ Endpoint, Gateway, AccessKeyID, SecretAccessKey string }

// startDoorward starts a store; with a backend, there is a gateway in front of that S3 server.
func startDoorward(t *testing.T, backend ...string) store {
	t.Helper()
	dev := process.StartDevFor(t, doorwardProgram, t.TempDir(), backend...)
	return store{dev.Endpoint, dev.Gateway, dev.AccessKeyID, dev.SecretAccessKey}
}

// startS3 starts an S3 server with one access key, and returns the flags for a gateway in front of it.
func startS3(t *testing.T) []string {
	t.Helper()
	dir, address := t.TempDir(), freeAddress(t)
	objects, key := filepath.Join(dir, "objects"), filepath.Join(dir, "backend.key")
	err := os.Mkdir(objects, 0o700)
	if err == nil {
		err = os.WriteFile(key, []byte("backend:backend-secret\n"), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	start(t, []string{"ROOT_ACCESS_KEY=backend", "ROOT_SECRET_KEY=backend-secret"}, versitygwProgram, "--quiet", "--port", address, "posix", objects)
	wait.Until(t, "versitygw is ready", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
	return []string{"--backend", "http://" + address, "--backend-key-file", key, "--gateway", freeAddress(t)}
}

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := freeport.Address()
	if err != nil {
		t.Fatal(err)
	}
	return address
}

// start runs a server until the test ends.
func start(t *testing.T, env []string, program string, args ...string) {
	t.Helper()
	var out bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), env...), &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: `make test-long SUITE=servers` builds it", err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("%s printed:\n%s", filepath.Base(program), out.String())
		}
	})
}

// run runs a program and returns what it printed, and whether it ended well.
func run(t *testing.T, env []string, program string, args ...string) (string, bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(os.Environ(), env...)
	out, err := cmd.CombinedOutput()
	if ctx.Err() != nil {
		t.Errorf("%s %s did not end within %v", filepath.Base(program), strings.Join(args, " "), limit)
	}
	return string(out), err == nil
}

// administrator is mc with the aliases t, for the root user, and alice. It has no others: those
// that mc makes by itself are on the internet.
func administrator(t *testing.T, s store, url string) (env []string) {
	t.Helper()
	dir := t.TempDir()
	alias := func(id, secret string) map[string]string {
		return map[string]string{"url": url, "accessKey": id, "secretKey": secret, "api": "S3v4", "path": "auto"}
	}
	text, err := json.Marshal(map[string]any{"version": "10", "aliases": map[string]any{
		"t": alias(s.AccessKeyID, s.SecretAccessKey), "alice": alias("alice", "Alice-secret-1"),
	}})
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "config.json"), text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return []string{"MC_CONFIG_DIR=" + dir, "MC_UPDATE=off", "NO_PROXY=127.0.0.1"}
}

// TestAdministrationWithMC plays testdata/steps.txt at the store's address.
func TestAdministrationWithMC(t *testing.T) {
	s := startDoorward(t)
	play(t, s, s.Endpoint, "testdata/steps.txt")
}

// TestOneAddressForMC plays the same at a gateway's address, and testdata/objects.txt.
func TestOneAddressForMC(t *testing.T) {
	s := startDoorward(t, startS3(t)...)
	play(t, s, s.Gateway, "testdata/steps.txt")
	play(t, s, s.Gateway, "testdata/objects.txt")
}

func TestLifecycleRulesWithMC(t *testing.T) {
	s := startDoorward(t, "--s3", "--gateway", freeAddress(t))
	play(t, s, s.Gateway, "testdata/lifecycle.txt")
}

// play runs the steps of a file, with mc at a URL. Each line has whether the command ends well, the
// command, and a pattern of what it prints. variables are further names and their values.
func play(t *testing.T, s store, url, file string, variables ...string) {
	t.Helper()
	env := administrator(t, s, url)
	doorward := []string{"AWS_ACCESS_KEY_ID=" + s.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + s.SecretAccessKey}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	values := strings.NewReplacer(append(variables, "$URL", url, "$KEY", s.AccessKeyID, "$SECRET", s.SecretAccessKey)...)
	steps := 0
	for i, line := range strings.Split(string(text), "\n") {
		if line == "" || line[0] == '#' {
			continue
		}
		steps++
		command, pattern, _ := strings.Cut(line, " => ")
		words := strings.Fields(values.Replace(command))
		var out string
		var ended bool
		if words[1] == "doorward" {
			out, ended = run(t, doorward, doorwardProgram, append([]string{"--endpoint", s.Endpoint}, words[2:]...)...)
		} else {
			out, ended = run(t, env, mcProgram, append([]string{"--disable-pager", "--no-color"}, words[2:]...)...)
		}
		if ended != (words[0] == "ok") || !regexp.MustCompile("(?s)"+pattern).MatchString(out) {
			t.Errorf("%s, line %d: %s\nended well: %v, and printed\n%s", file, i+1, command, ended, out)
		}
	}
	if steps == 0 {
		t.Fatal("no steps")
	}
}
