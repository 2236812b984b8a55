package archtest

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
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

// floorMarker begins each comment on code that only lets the previous release run beside this build.
var floorMarker = regexp.MustCompile(`(?://|#) *(?i:until the floor)[^:\n]*:?`)

func TestCodeForThePreviousReleaseIsDeletedWithIt(t *testing.T) {
	want := fmt.Sprintf(" Until the floor is %d:", iam.MinimumLevel+1)
	err := filepath.WalkDir("../..", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".git", ".doorward", "bin", "dist", "node_modules"}, d.Name()):
			return fs.SkipDir
		case !d.Type().IsRegular() || filepath.Ext(path) == ".md":
			return nil
		}
		text, err := os.ReadFile(path)
		for _, marker := range floorMarker.FindAll(text, -1) {
			if !bytes.HasSuffix(marker, []byte(want)) {
				t.Errorf("%s has the marker %q, but the floor is %d: delete that code, or write %q", path, marker, iam.MinimumLevel, want)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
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
