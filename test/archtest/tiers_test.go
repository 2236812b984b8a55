package archtest

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// findAll returns the first group of each match of a pattern in a file of the repository, sorted.
func findAll(t *testing.T, path, pattern string) []string {
	t.Helper()
	text, err := os.ReadFile("../../" + path)
	var found []string
	for _, match := range regexp.MustCompile(pattern).FindAllSubmatch(text, -1) {
		found = append(found, string(match[1]))
	}
	if len(found) == 0 {
		t.Fatalf("%s has no %s: %v", path, pattern, err)
	}
	return slices.Sorted(slices.Values(found))
}

// CI skips the tests of a suite, so a suite that is missing in one of these places would run nowhere.
func TestEverySuiteIsDocumentedAndRunsBeforeARelease(t *testing.T) {
	suites := findAll(t, ".ci/test-long", `(?m)^suite_(\w+)\(\)`)
	for path, pattern := range map[string]string{"CONTRIBUTING.md": "(?m)^\\| `(\\w+)` \\|", ".github/workflows/weekly.yml": `(?m)- test-long SUITE=(\w+)`} {
		if listed := findAll(t, path, pattern); !slices.Equal(listed, suites) {
			t.Errorf("%s lists %v, but .ci/test-long has %v", path, listed, suites)
		}
	}
	jobs := readWorkflow(t, "../../.github/workflows/release.yml").Jobs
	if needs := fmt.Sprint(jobs["release"].Needs); jobs["long"].Uses != "./.github/workflows/weekly.yml" || needs != "[test long]" {
		t.Errorf("a release needs %s, and the job long uses %q", needs, jobs["long"].Uses)
	}
}

func TestASuiteRunsEveryPackageThatNamesIt(t *testing.T) {
	t.Parallel()
	stubs := map[string]string{"make": "", "tested": `shift; echo "$DOORWARD_LONG: $*" >>ran`}
	for _, suite := range tier.Suites {
		call := "tier." + strings.ToUpper(string(suite[:1])) + string(suite[1:])
		out, err := runScript(t, stubs, stubbedClone+`
			mkdir -p one two/testdata unmarked
			echo 'tier.Long(t, `+call+`)' | tee one/a_test.go two/a_test.go two/testdata/a_test.go new/module/{,sub/}b_test.go >/dev/null
			echo 'tier.Long(t, `+call+`Other)' >unmarked/a_test.go
			.ci/test-long `+string(suite)+` >/dev/null
			grep '^`+string(suite)+`:' ran`)
		if want := fmt.Sprintf("%s: -C . -count=1 -timeout 2h ./one ./two\n%[1]s: -C new/module -count=1 -timeout 2h . ./sub\n", suite); err != nil || out != want {
			t.Errorf("got %q, %v; want %q", out, err, want)
		}
	}
}

// A suite also runs the CI tests of its packages, and any of them can start these programs.
func TestASuiteBuildsTheCommonProgramsBeforeItsTests(t *testing.T) {
	t.Parallel()
	stubs := map[string]string{"make": `echo "make $*" >>ran`, "tested": `echo "test $DOORWARD_LONG" >>ran`}
	for _, suite := range tier.Suites {
		call := "tier." + strings.ToUpper(string(suite[:1])) + string(suite[1:])
		out, err := runScript(t, stubs, stubbedClone+`
			echo 'tier.Long(t, `+call+`)' >new/module/b_test.go
			.ci/test-long `+string(suite)+` >/dev/null
			cat ran`)
		before, _, hasTested := strings.Cut(out, "test "+string(suite))
		if err != nil || !hasTested {
			t.Fatalf("the suite %s returns %v, and runs:\n%s", suite, err, out)
		}
		for _, target := range []string{"build", "builtin-s3", "versitygw", "latest-release"} {
			if !slices.Contains(strings.Fields(before), target) {
				t.Errorf("the suite %s does not make %s before its tests", suite, target)
			}
		}
	}
}

func TestASuiteThatRunsNothingOrHasAFailedStepFails(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		".ci/test-long speed,feet": "There is no suite \"feet\"",
		".ci/test-long ,":          "There is no suite",
		`sed -i 's/test_marked site/test_marked $typo/' .ci/test-long; .ci/test-long site`: "FAILED .* aborted",
		"GIT_DIR=missing .ci/test-all":            "FAILED .* find the modules",
		".ci/test-long fleet":                     "FAILED .* find tests",
		"FAILING=bench-quick .ci/test-long speed": "(?s)ok .* bench/peers.*FAILED .* bench-quick",
	} {
		if out, err := runScript(t, stubbedSteps, stubbedClone+script); err == nil || !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("%s returns %v, want a failure with %s:\n%s", script, err, want, out)
		}
	}
}

// .ci/test-long searches only test files, and only for the names of the constants.
func TestOnlyTestFilesNameASuite(t *testing.T) {
	out, _ := exec.Command("git", "-C", "../..", "grep", "-nE", "--untracked", `tier\.(Long|IsSelected|Rounds)[[(]`, "--", "*.go", ":!test/archtest").Output()
	valid := regexp.MustCompile(`^\S+_test\.go:.*tier\.(Rounds|\w+\(t, tier\.[A-Z]\w+\))`)
	if len(out) == 0 {
		t.Fatal("no test names a suite")
	}
	for line := range strings.Lines(string(out)) {
		if !valid.MatchString(line) {
			t.Errorf("name the suite in a test file, by its constant: %s", line)
		}
	}
}
