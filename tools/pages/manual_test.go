package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

func TestThePackagedManualIsWholeAndHasNoDeadLink(t *testing.T) {
	dir, source := t.TempDir(), os.DirFS("../..")
	if err := copyManual(source, dir); err != nil {
		t.Fatal(err)
	}
	wanted, _ := fs.Glob(source, "docs/*/*.md")
	link := regexp.MustCompile(`\]\(([^):#\s]+)[#)]`)
	err := fs.WalkDir(os.DirFS(dir), ".", func(page string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(page) != ".md" {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, page))
		for _, found := range link.FindAllSubmatch(content, -1) {
			wanted = append(wanted, filepath.Join(filepath.Dir(page), string(found[1])))
		}
		return err
	})
	if err != nil || len(wanted) < 500 {
		t.Fatalf("%d links: %v", len(wanted), err)
	}
	for _, name := range wanted {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			t.Error(err)
		}
	}
}
