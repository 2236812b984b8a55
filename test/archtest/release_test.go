package archtest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A release that is missing from the Makefile or the manifests could be broken without a failing test.
func TestEveryReleaseHasAManifestAndIsCompared(t *testing.T) {
	var manifests []string
	paths, _ := filepath.Glob("../../iam/wire/testdata/released/level-*")
	for _, path := range paths {
		manifests = append(manifests, path[strings.LastIndexByte(path, '-')+1:])
	}
	slices.Sort(manifests)
	list := findInFile(t, "Makefile", `(?m)^PREVIOUS \?= (.*)`)
	if releases := slices.Sorted(strings.FieldsSeq(list)); !slices.Equal(releases, manifests) {
		t.Errorf("the Makefile lists the releases %v, but iam/wire/testdata/released has %v: see RELEASING.md", releases, manifests)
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
