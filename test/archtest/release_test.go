package archtest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A release that is missing from one of these lists could be broken without a failing test.
func TestEveryReleaseHasAManifestAndIsCompared(t *testing.T) {
	var manifests []string
	paths, _ := filepath.Glob("../../iam/wire/testdata/released/level-*")
	for _, path := range paths {
		manifests = append(manifests, path[strings.LastIndexByte(path, '-')+1:])
	}
	slices.Sort(manifests)
	for path, list := range map[string]string{"Makefile": `(?m)^PREVIOUS \?= (.*)`, ".ci/api": `(?m)^releases="(.*)"`} {
		text, err := os.ReadFile(filepath.Join("..", "..", path))
		match := regexp.MustCompile(list).FindSubmatch(text)
		if match == nil {
			t.Fatalf("%s has no list of releases: %v", path, err)
		}
		if releases := slices.Sorted(strings.FieldsSeq(string(match[1]))); !slices.Equal(releases, manifests) {
			t.Errorf("%s lists the releases %v, but iam/wire/testdata/released has %v: see CONTRIBUTING.md", path, releases, manifests)
		}
	}
}
