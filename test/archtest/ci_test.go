package archtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// runScript runs a script with bash in a directory that has a copy of .ci. The stubs replace programs, by name.
func runScript(t *testing.T, stubs map[string]string, script string) (output string, err error) {
	t.Helper()
	dir := t.TempDir()
	for name, body := range stubs {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+body+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.CopyFS(filepath.Join(dir, ".ci"), os.DirFS("../../.ci")); err != nil {
		t.Fatal(err)
	}
	bash := exec.CommandContext(t.Context(), "bash", "-ec", script)
	bash.Dir = dir
	bash.Env = []string{"HOME=" + dir, "PATH=" + dir + ":" + os.Getenv("PATH")}
	out, err := bash.CombinedOutput()
	return string(out), err
}

func TestCIFailsWithAnyOfItsSteps(t *testing.T) {
	stubs := map[string]string{"make": `test "$1" != "$FAILING"`, "go": "", "apt-get": "", "dpkg": "", "sudo": "", "docker": ""}
	if out, err := runScript(t, stubs, ".ci/run"); err != nil || !strings.Contains(out, " s of CPU  test-e2e\n") {
		t.Fatalf("without a failure: %v\n%s", err, out)
	}
	rule := findInFile(t, "Makefile", `(?m)^test-rest:(.*\n.*)`)
	targets := regexp.MustCompile(`\w+-[\w-]+`).FindAllString(regexp.MustCompile(`#.*`).ReplaceAllString(rule, ""), -1)
	for _, target := range append(targets, "test", "check-api", "lint-changes") {
		out, err := runScript(t, stubs, "FAILING="+target+" .ci/run")
		if err == nil || !regexp.MustCompile(target+`.*: FAILED`).MatchString(out) {
			t.Errorf("make %s fails, but CI returns %v:\n%s", target, err, out)
		}
	}
}

func TestImagesAreListedAsNotTestedWithoutAWorkingEngine(t *testing.T) {
	for docker, want := range map[string]string{
		`false`:            "exit 0\ntest-containers: no Docker engine responds",
		`test "$1" != run`: "exit 0\ntest-containers: the Docker engine cannot run a container",
		`true`:             "exit 7\n",
	} {
		stubs := map[string]string{"docker": docker, "docker-compose": "", "unshare": "false", "go": ""}
		out, err := runScript(t, stubs, `set +e; touch left; .ci/with-docker left sh -c 'exit 7' >/dev/null 2>&1; echo "exit $?"; cat left`)
		if err != nil || !strings.HasPrefix(out, want) {
			t.Errorf("docker is `%s`: %v\n%s\nwant %s", docker, err, out, want)
		}
	}
}

func TestOnlyAnIntactProgramOfTheSameCommitAndGoIsReused(t *testing.T) {
	// The stub gets `env NAME...` or `build -C DIR -o FILE .`, and writes the situation in which it has built the program.
	stubs := map[string]string{"go": `if [ "$1" = env ]; then echo "$VERSION"; else echo "$SITUATION" >"$5"; test "$SITUATION" != failed; fi`}
	out, err := runScript(t, stubs, `
		commit() { git -c user.name=test -c user.email=test@example.org commit -q --allow-empty -m "$1"; }
		get() { SITUATION=$1 .ci/previous HEAD doorward program >/dev/null && cat program; }
		git init -q -b main
		commit first
		get failed || echo error
		get first
		get repeated
		for file in .cache/doorward-releases/*/doorward; do echo half >"$file"; done
		get damaged
		VERSION=2 get other-go
		commit second
		get other-commit`)
	if want := "error\nfirst\nfirst\ndamaged\nother-go\nother-commit\n"; err != nil || out != want {
		t.Errorf("got %q, %v; want %q", out, err, want)
	}
}

func TestEveryChangedPackageIsLinted(t *testing.T) {
	stubs := map[string]string{"go": `printf "$PWD/%s\n" . committed edited same untracked`}
	out, err := runScript(t, stubs, `
		commit() { git add -A && git -c user.name=test -c user.email=test@example.org commit -q -m "$1"; }
		git init -q -b main
		mkdir -p module/{committed,edited,same,untracked,testdata}
		cd module
		touch same/a.go edited/a.go
		commit release
		../.ci/changed-packages HEAD
		touch root.go committed/a_test.go testdata/a.go
		commit later
		echo change | tee edited/a.go >untracked/a.go
		../.ci/changed-packages HEAD~
		../.ci/changed-packages missing
		../.ci/changed-packages`)
	if want := "./.\n./committed\n./edited\n./untracked\n./...\n./...\n"; err != nil || out != want {
		t.Errorf("got %q, %v; want %q", out, err, want)
	}
}
