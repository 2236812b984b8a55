// Package releases finds the programs of the previous release, which the Makefile builds into bin. Only tests import it.
//
// In a suite, a missing program fails the test. Elsewhere it skips the test, because a shallow clone cannot build the release.
package releases

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/doorward/doorward/internal/tier"
)

// Commit returns the commit of the previous release.
func Commit(t testing.TB) string {
	t.Helper()
	makefile, err := os.ReadFile(filepath.Join(findRoot(t), "Makefile"))
	match := regexp.MustCompile(`(?m)^PREVIOUS := (\w+)$`).FindSubmatch(makefile)
	if match == nil {
		t.Fatalf("the Makefile does not name the release in PREVIOUS: %v", err)
	}
	return string(match[1])
}

// Doorward returns the absolute path of the release's doorward. Its feature level is iam.MinimumLevel.
func Doorward(t testing.TB) string {
	t.Helper()
	return findProgram(t, "doorward")
}

// FileServer returns the absolute path of the release's doorward-s3, which is in the folder of its doorward.
func FileServer(t testing.TB) string {
	t.Helper()
	return findProgram(t, "doorward-s3")
}

func findProgram(t testing.TB, name string) string {
	t.Helper()
	commit := Commit(t)
	path := filepath.Join(findRoot(t), "bin", commit, name)
	_, err := os.Stat(path)
	switch {
	case err != nil && os.Getenv(tier.Variable) != "":
		t.Fatalf("the release %s is missing: `make latest-release` builds it from the Git history", commit)
	case err != nil:
		t.Skipf("NOT TESTED: the release %s, which `make latest-release` builds from the Git history", commit)
	}
	return path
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
