// Package releases finds the programs of earlier releases, which the Makefile builds into bin. Only tests import it.
//
// CI builds only the latest release, so a test that runs an older one belongs to a suite. In a suite, a missing program fails the
// test. Elsewhere it skips the test, because a shallow clone cannot build any release.
package releases

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/internal/glob"
	"github.com/doorward/doorward/internal/tier"
)

// All returns the commits of all releases, oldest first.
func All(t testing.TB) []string {
	t.Helper()
	makefile, err := os.ReadFile(filepath.Join(findRoot(t), "Makefile"))
	match := regexp.MustCompile(`(?m)^PREVIOUS \?= (.+)$`).FindSubmatch(makefile)
	if match == nil {
		t.Fatalf("the Makefile does not list the releases in PREVIOUS: %v", err)
	}
	return strings.Fields(string(match[1]))
}

// Latest returns the commit of the latest release.
func Latest(t testing.TB) string {
	t.Helper()
	all := All(t)
	return all[len(all)-1]
}

// Doorward returns the absolute path of a release's doorward. The file's name is previous-LEVEL-COMMIT.
func Doorward(t testing.TB, commit string) string {
	t.Helper()
	return findProgram(t, "previous-*-", commit)
}

// FileServer returns the absolute path of a release's doorward-s3.
func FileServer(t testing.TB, commit string) string {
	t.Helper()
	return findProgram(t, "s3-server-", commit)
}

func findProgram(t testing.TB, prefix, commit string) string {
	t.Helper()
	isSuite := os.Getenv(tier.Variable) != ""
	if !isSuite && commit != Latest(t) {
		t.Fatalf("CI does not build the release %s: move this test to the suite fleet", commit)
	}
	found, err := glob.In(filepath.Join(findRoot(t), "bin"), prefix+commit)
	switch {
	case err != nil:
		t.Fatal(err)
	case len(found) == 0 && isSuite:
		t.Fatalf("the release %s is missing: `make previous-%[1]s` builds it from the Git history", commit)
	case len(found) == 0:
		t.Skipf("NOT TESTED: the release %s, which `make previous-%[1]s` builds from the Git history", commit)
	}
	return found[0]
}

// findRoot returns the top directory of the checkout, which has the folder .ci.
func findRoot(t testing.TB) string {
	t.Helper()
	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, ".ci")); err == nil {
			return dir
		}
	}
	t.Fatalf("the test does not run in a checkout: %v", err)
	return ""
}
