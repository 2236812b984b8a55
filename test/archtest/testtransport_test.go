package archtest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestParallelTestsWithServersImportTestTransport(t *testing.T) {
	root := filepath.Join("..", "..")
	tests := map[string][]byte{} // the text of all test files, by folder
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case path == filepath.Join(root, "bin") || path != root && d.IsDir() && strings.HasPrefix(d.Name(), "."):
			return fs.SkipDir
		case !strings.HasSuffix(path, "_test.go"):
			return nil
		}
		source, err := os.ReadFile(path)
		tests[filepath.Dir(path)] = append(tests[filepath.Dir(path)], source...)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	startsServer := regexp.MustCompile(`httptest\.New\w*Server\(`)
	isParallel := regexp.MustCompile(`\bt\.Parallel\(\)`)
	const line = `_ "` + module + `/internal/testtransport"`
	found := 0
	for folder, text := range tests {
		if !startsServer.Match(text) || !isParallel.Match(text) {
			continue
		}
		found++
		if !strings.Contains(string(text), line) {
			t.Errorf("%s has parallel tests that start servers: import %s", folder, line)
		}
	}
	if found == 0 {
		t.Error("no package with parallel tests and servers was found")
	}
}
