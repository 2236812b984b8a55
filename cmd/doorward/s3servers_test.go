package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/doorward/doorward/internal/freeport"
	"github.com/doorward/doorward/internal/tier"
)

// TestServersAskAsDocumented runs the commands of examples/README.md at other ports, and
// asks that each answer is the one behind its question.
func TestServersAskAsDocumented(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for _, program := range []string{"curl", "python3", "cc", "nginx", "aws"} {
		if _, err := exec.LookPath(program); err != nil {
			if os.Getenv("DOORWARD_REQUIRE_CLIENTS") != "" {
				t.Fatal(err)
			}
			t.Skipf("NOT TESTED: %v", err)
		}
	}
	page := read(t, "../../examples/README.md")
	proxy := read(t, "../../deploy/nginx/doorward.conf")
	at := map[string]string{}
	for _, port := range []string{"8470", "8475", "8080", "9000"} {
		address, err := freeport.Address()
		if err != nil {
			t.Fatal(err)
		}
		_, free, _ := strings.Cut(address, ":")
		page, proxy, at[port] = strings.ReplaceAll(page, port, free), strings.ReplaceAll(proxy, port, free), address
	}
	script, questions := "set -eu\n", 0
	for i, block := range strings.Split(page, "```") {
		commands, isShell := strings.CutPrefix(block, "sh\n")
		if i%2 == 0 || !isShell {
			continue
		}
		for line := range strings.Lines(commands) {
			if question, answer, found := strings.Cut(line, " # "); found {
				questions++
				line = "[[ $(" + question + ") == *'" + strings.TrimSpace(answer) + "'* ]]\n"
			}
			script += line
		}
	}
	if questions != 14 {
		t.Fatalf("%d questions", questions)
	}
	script = strings.NewReplacer(
		"$DOORWARD/deploy/nginx/", "", "doorward dev ", "doorward dev --listen "+at["8470"]+" --http "+at["8475"]+" ",
		"kill $!\n", "kill $!; wait $! || true\n", // nobody types so fast that the next server meets the one before
	).Replace(script)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "doorward.conf"), []byte(proxy), 0o600); err != nil {
		t.Fatal(err)
	}
	repository, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	run := exec.Command("bash", "-xc", script)
	run.Env = append(os.Environ(), "DOORWARD="+repository, "DOORWARD_ENDPOINT=http://"+at["8470"], "PYTHONDONTWRITEBYTECODE=1",
		"AWS_EC2_METADATA_DISABLED=true", "AWS_DEFAULT_REGION=us-east-1")
	runIn(t, dir, run)
}

// TestTheGuidesCodeIsThatOfTheExample compares the guide with the example of package middleware, which is compiled.
func TestTheGuidesCodeIsThatOfTheExample(t *testing.T) {
	blocks := strings.Split(read(t, "../../docs/own-server.md"), "```go\n")[1:]
	if len(blocks) == 0 {
		t.Error("the guide has no Go code")
	}
	for _, code := range blocks {
		code, _, found := strings.Cut(code, "```")
		if !found || !strings.Contains(strings.ReplaceAll(read(t, "../../middleware/example_test.go"), "\n\t", "\n"), code) {
			t.Errorf("the Go code of the guide is not that of middleware/example_test.go:\n%s", code)
		}
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// runIn runs a command in a folder, and ends whatever it left running.
func runIn(t *testing.T, dir string, run *exec.Cmd) {
	t.Helper()
	run.Dir, run.SysProcAttr = dir, &syscall.SysProcAttr{Setpgid: true}
	log, err := os.Create(filepath.Join(dir, "log")) // not a pipe, which those left running would keep open
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	run.Stdout, run.Stderr = log, log
	err = run.Run()
	if run.Process != nil {
		syscall.Kill(-run.Process.Pid, syscall.SIGKILL)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, read(t, log.Name()))
	}
}
