// Package docs holds the pages of the documentation, and tests what they say.
package docs

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var link = regexp.MustCompile(`\]\(([^)\s]*)\)`)

// TestLinksLeadSomewhere follows every relative link of every Markdown file, to its
// file and its heading.
func TestLinksLeadSomewhere(t *testing.T) {
	followed := 0
	for _, page := range pages(t) {
		for _, found := range link.FindAllStringSubmatch(prose(t, page), -1) {
			file, anchor, _ := strings.Cut(found[1], "#")
			if strings.Contains(file, ":") {
				continue
			}
			followed++
			target := page
			if file != "" {
				target = filepath.Join(filepath.Dir(page), file)
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s: %v", page, err)
			} else if anchor != "" && !headings(t, target)[anchor] {
				t.Errorf("%s: %s has no heading %s", page, target, anchor)
			}
		}
	}
	if followed < 50 {
		t.Errorf("only %d links were followed", followed)
	}
}

// TestReadmeListsEveryPage asks that a reader finds each page from the first one, or from the indexes of the manual.
func TestReadmeListsEveryPage(t *testing.T) {
	readme := text(t, "../README.md") + strings.ReplaceAll(text(t, "README.md"), "](", "](docs/") +
		strings.ReplaceAll(text(t, "reference/README.md"), "](", "](docs/reference/")
	for _, page := range pages(t) {
		if name := filepath.ToSlash(strings.TrimPrefix(page, "../")); strings.HasPrefix(name, "docs/") && !strings.Contains(readme, "]("+name+")") {
			t.Errorf("docs/README.md does not list %s", name)
		}
	}
}

// pages returns the Markdown files of the repository.
func pages(t *testing.T) []string { return files(t, ".md") }

// sources returns the Go files of the product, without tests and tools.
func sources(t *testing.T) []string {
	return slices.DeleteFunc(files(t, ".go"), func(name string) bool {
		folder, own := strings.Split(name, string(filepath.Separator))[1], filepath.Base(filepath.Dir(name))
		return strings.HasSuffix(name, "_test.go") || strings.HasSuffix(own, "test") || slices.Contains([]string{"e2e", "bench", "tools"}, folder)
	})
}

// files returns the files of the repository whose names end so.
func files(t *testing.T, extension string) (names []string) {
	t.Helper()
	err := filepath.WalkDir("..", func(path string, entry fs.DirEntry, err error) error {
		if entry.IsDir() && len(entry.Name()) > 2 && strings.HasPrefix(entry.Name(), ".") || path == "../bin" {
			return fs.SkipDir
		}
		if filepath.Ext(path) == extension {
			names = append(names, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// prose returns a page without its blocks of code.
func prose(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	var kept strings.Builder
	for i, part := range strings.Split(string(text), "\n```") {
		if i%2 == 0 {
			kept.WriteString(part)
		}
	}
	return kept.String()
}

var notInAnchors = regexp.MustCompile(`[^\p{L}\p{N}_ -]`)

// headings returns the anchors of a page, as GitHub makes them.
func headings(t *testing.T, page string) map[string]bool {
	anchors := map[string]bool{}
	for line := range strings.Lines(prose(t, page)) {
		if level, text, found := strings.Cut(strings.TrimSpace(line), " "); found && strings.Trim(level, "#") == "" {
			text = notInAnchors.ReplaceAllString(strings.ToLower(text), "")
			anchors[strings.ReplaceAll(text, " ", "-")] = true
		}
	}
	return anchors
}
