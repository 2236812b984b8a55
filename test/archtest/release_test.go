package archtest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/doorward/doorward/iam"
)

// Without a manifest, neither the formats nor the archived data of the release would be tested.
func TestThePreviousReleaseHasAManifest(t *testing.T) {
	commit := findInFile(t, "Makefile", `(?m)^PREVIOUS := (.*)`)
	if _, err := os.Stat(fmt.Sprintf("../../iam/wire/testdata/released/level-%d-%s", iam.MinimumLevel, commit)); err != nil {
		t.Errorf("the Makefile names the release %s, whose level must be iam.MinimumLevel: see RELEASING.md: %v", commit, err)
	}
}

// findInFile returns the first group of a pattern in a file of the repository.
func findInFile(t *testing.T, path, pattern string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", path))
	match := regexp.MustCompile(pattern).FindSubmatch(text)
	if match == nil {
		t.Fatalf("%s has no %s: %v", path, pattern, err)
	}
	return string(match[1])
}
