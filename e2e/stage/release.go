package stage

import (
	"os"
	"regexp"
	"testing"
)

// LatestRelease returns the commit of the latest release, for the tests in a folder of e2e.
func LatestRelease(t testing.TB) string {
	t.Helper()
	makefile, err := os.ReadFile("../../Makefile")
	match := regexp.MustCompile(`(?m)^PREVIOUS \?= .* (\w+)$`).FindSubmatch(makefile)
	if match == nil {
		t.Fatalf("the Makefile does not list the releases in PREVIOUS: %v", err)
	}
	return string(match[1])
}
