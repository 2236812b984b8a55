package tools

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	check(t, err)
	return string(text)
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(path), 0o755))
	check(t, os.WriteFile(path, []byte(text), 0o644))
}

// repositoryPath returns the absolute path of a file in the repository.
func repositoryPath(t *testing.T, elements ...string) string {
	path, err := filepath.Abs(filepath.Join("../..", filepath.Join(elements...)))
	check(t, err)
	return path
}

// command prepares a program to run in dir, with env added to the environment.
func command(t *testing.T, dir string, env []string, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), env...)
	return cmd
}

// run runs a program that must succeed, and returns its standard output.
func run(t *testing.T, dir string, env []string, program string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := command(t, dir, env, program, args...)
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, stdout, &stderr)
	}
	return string(stdout)
}

var codeBlock = regexp.MustCompile("(?sm)^```\\w*\n(.*?)^```$")

// manualBlock returns the only code block of a page in docs that contains a text, with pairs of old and new texts replaced.
func manualBlock(t *testing.T, page, contains string, pairs ...string) string {
	t.Helper()
	var blocks []string
	for _, match := range codeBlock.FindAllStringSubmatch(readFile(t, repositoryPath(t, "docs", page)), -1) {
		if strings.Contains(match[1], contains) {
			blocks = append(blocks, match[1])
		}
	}
	if len(blocks) != 1 {
		t.Fatalf("docs/%s has %d code blocks with %q, want 1", page, len(blocks), contains)
	}
	return strings.NewReplacer(pairs...).Replace(blocks[0])
}

// manualCode returns the first inline code of a page in docs that begins with prefix.
func manualCode(t *testing.T, page, prefix string) string {
	t.Helper()
	_, rest, found := strings.Cut(readFile(t, repositoryPath(t, "docs", page)), "`"+prefix)
	if !found {
		t.Fatalf("docs/%s has no inline code that begins with %q", page, prefix)
	}
	rest, _, _ = strings.Cut(rest, "`")
	return prefix + rest
}
