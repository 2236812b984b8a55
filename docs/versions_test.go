package docs

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// earlierRelease matches a statement that applies only to some of Doorward's releases.
	earlierRelease = regexp.MustCompile(`(?i)\b(?:cluster version|feature level) \d+|\b(?:release|up to|since|before) 0\.\d+|\b0\.\d+ (?:or|and) earlier|` +
		`\b(?:older|earlier) (?:sidecar|gateway|release)|not upgraded`)
	codeSpan = regexp.MustCompile("`[^`\n]*`")
	// releaseSection is the part of the protocol that describes earlier releases.
	releaseSection = regexp.MustCompile(`(?s)\n## \d+\. Sidecars of earlier releases\n.*`)

	// pagesOnReleases are the pages that can describe earlier releases.
	pagesOnReleases = []string{
		"reference/README.md", "reference/advisories.md", "reference/old-releases.md", "reference/upgrades.md",
		"reference/cli.md",
	}
)

func TestOnlyTheUpgradePagesDescribeEarlierReleases(t *testing.T) {
	names := []string{"../sidecar/DESIGN.md", "../sidecar/protocol/README.md"}
	for _, pattern := range []string{"*.md", "reference/*.md"} {
		found, err := filepath.Glob(pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("no page matches %s: %v", pattern, err)
		}
		names = append(names, found...)
	}
	for _, name := range names {
		if slices.Contains(pagesOnReleases, filepath.ToSlash(name)) {
			continue
		}
		page := releaseSection.ReplaceAllString(prose(t, name), "")
		page = codeSpan.ReplaceAllString(page, "")
		if found := earlierRelease.FindAllString(page, -1); found != nil {
			t.Errorf("%s has %q: move that statement to docs/reference/upgrades.md", name, strings.Join(found, ", "))
		}
	}
}
