package archtest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// testPackages returns, for each top-level test of the root module, the packages that declare it, such as ./api.
func testPackages(t *testing.T, root string) map[string][]string {
	t.Helper()
	declaration := regexp.MustCompile(`(?m)^func (Test\w*)\(`)
	packages := map[string][]string{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir():
			return skip(root, path, d.Name())
		case !strings.HasSuffix(path, "_test.go"):
			return nil
		}
		source, err := os.ReadFile(path)
		for _, match := range declaration.FindAllStringSubmatch(string(source), -1) {
			packages[match[1]] = append(packages[match[1]], "."+filepath.ToSlash(strings.TrimPrefix(filepath.Dir(path), root)))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

// `make test` skips a slow test by name in every package, and `make test-slow` runs it only in the listed packages.
// A test of the same name in another package would run in neither.
func TestEverySlowTestRunsInTheSecondTier(t *testing.T) {
	root := filepath.Join("..", "..")
	list, err := os.ReadFile(filepath.Join(root, ".ci", "slow-tests"))
	if err != nil {
		t.Fatal(err)
	}
	packages := testPackages(t, root)
	for line := range strings.Lines(string(list)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		pkg, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		test, script, isScript := strings.Cut(name, "/")
		if !slices.Equal(packages[test], []string{pkg}) {
			t.Errorf("%s is declared in %v, want only in %s", test, packages[test], pkg)
		}
		if _, err := os.Stat(filepath.Join(root, pkg, "testdata", script+".txt")); isScript && err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
