package archtest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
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

// stubbedSteps fail if their arguments match the pattern in FAILING. `make` runs the real scripts of the tiers.
var stubbedSteps = map[string]string{
	"make":   `case $1 in test-all) exec .ci/test-all;; esac; exec tested make "$@"`,
	"tested": `! echo "$*" | grep -qE -e "${FAILING:-^$}"`,
	"go":     "", "apt-get": "", "dpkg": "", "sudo": "", "docker": "",
}

// stubbedClone prepares the directory of [runScript] for the scripts of the tiers.
const stubbedClone = `git init -q -b main
	mkdir -p bin e2e/mc new/module/sub
	cp tested bin
	touch go.mod e2e/go.mod e2e/mc/go.mod new/module/go.mod
	echo 'func TestA' | tee e2e/mc/a_test.go >new/module/sub/a_test.go
`

func TestCIRunsEveryStepAndListsAllThatHaveFailed(t *testing.T) {
	t.Parallel()
	steps := []string{"package", "lint", "latest-release", "test ALL=1", "-C e2e ", "check-api", "-C new/module", "test-containers", "race"}
	for _, failing := range append(steps, "", "test ALL=1|check-api") {
		out, err := runScript(t, stubbedSteps, stubbedClone+"FAILING='"+failing+"' .ci/run")
		_, summary, _ := strings.Cut(out, "slowest first")
		if (err == nil) != (failing == "") || strings.Contains(summary, "e2e/mc") {
			t.Errorf("%q fails, and CI returns %v:\n%s", failing, err, out)
		}
		for _, step := range steps {
			want := "ok"
			if slices.Contains(strings.Split(failing, "|"), step) {
				want = "FAILED"
			}
			if !regexp.MustCompile(`step: ` + want + ` .*` + step).MatchString(summary) {
				t.Errorf("%q fails, and %q is not listed as %s:\n%s", failing, step, want, summary)
			}
		}
	}
}

func TestCIStopsIfItsFirstTestsFail(t *testing.T) {
	t.Parallel()
	for _, script := range []string{".ci/run", ".ci/test-all"} {
		out, err := runScript(t, stubbedSteps, stubbedClone+"FAILING=test-first "+script)
		if err == nil || !regexp.MustCompile(`FAILED .* test-first`).MatchString(out) || strings.Contains(out, "make package") {
			t.Errorf("%s returns %v:\n%s", script, err, out)
		}
		out, err = runScript(t, stubbedSteps, stubbedClone+script)
		if _, summary, _ := strings.Cut(out, "slowest first"); err != nil || strings.Count(summary, "make test-first") != 1 {
			t.Errorf("%s returns %v, and does not run test-first once:\n%s", script, err, out)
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
