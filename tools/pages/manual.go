package main

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
)

// relativeLink matches the text and the file of a Markdown link without a scheme.
var relativeLink = regexp.MustCompile(`\[([^\]]*)\]\(([^):#\s]+)(?:#[^)]*)?\)`)

// copyManual copies the README, the changelog, the manual, and every page and picture to which they lead.
func copyManual(source fs.FS, dir string) error {
	guides, err := fs.Glob(source, "docs/*.md")
	if err != nil {
		return err
	}
	names := append(guides, "README.md", "CHANGELOG.md")
	for i := 0; i < len(names); i++ {
		content, err := fs.ReadFile(source, names[i])
		if err != nil {
			return err
		}
		if path.Ext(names[i]) == ".md" {
			content, names = followLinks(names[i], content, names)
		}
		target := filepath.Join(dir, names[i])
		if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(target, content, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// followLinks adds the linked pages and pictures to names. It replaces each other link by its path, because packages have no source code.
func followLinks(page string, content []byte, names []string) ([]byte, []string) {
	content = relativeLink.ReplaceAllFunc(content, func(link []byte) []byte {
		parts := relativeLink.FindSubmatch(link)
		target := path.Join(path.Dir(page), string(parts[2]))
		if !slices.Contains([]string{".md", ".png", ".svg"}, path.Ext(target)) {
			return fmt.Appendf(nil, "%s (`%s` in the source code)", parts[1], target)
		}
		if !slices.Contains(names, target) {
			names = append(names, target)
		}
		return link
	})
	return content, names
}
