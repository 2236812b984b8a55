package docs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const upgradesPage = "../docs/reference/upgrades.md"

// releaseRow matches a row of the table of releases, with its minor version, its commit and its cluster version.
var releaseRow = regexp.MustCompile(`(?m)^\| 0\.(\d+) \| ([0-9a-f]{7,40}) \| (\d+) \|$`)

func TestTableMapsEveryReleaseToItsCommit(t *testing.T) {
	var listed []string
	for _, row := range releaseRow.FindAllStringSubmatch(text(t, upgradesPage), -1) {
		listed = append(listed, row[2])
		manifest := fmt.Sprintf("../iam/wire/testdata/released/level-%s-%s", row[3], row[2])
		if _, err := os.Stat(manifest); err != nil {
			t.Errorf("the row %q matches no released cluster version: %v", row[0], err)
		}
	}
	previous := regexp.MustCompile(`(?m)^PREVIOUS \?= (.+)$`).FindStringSubmatch(text(t, "../Makefile"))[1]
	if !slices.Equal(listed, strings.Fields(previous)) {
		t.Errorf("%s lists the commits %v, but the Makefile has %s", upgradesPage, listed, previous)
	}
}

func TestOnlyTheTableOfReleasesHasCommits(t *testing.T) {
	var prefixes []string
	for _, row := range releaseRow.FindAllStringSubmatch(text(t, upgradesPage), -1) {
		prefixes = append(prefixes, row[2][:7])
	}
	// Examples have other hexadecimal IDs, so an unreleased commit is recognized by the word before it.
	commit := regexp.MustCompile(strings.Join(append(prefixes, `(?i:commit|release|build)s?\W+[0-9a-f]{7,40}\b`), "|"))
	for _, page := range listManualPages(t) {
		content := text(t, page)
		if page == upgradesPage {
			content = releaseRow.ReplaceAllString(content, "")
		}
		if found := commit.FindString(content); found != "" {
			t.Errorf("%s mentions %q: name the release by its number", page, found)
		}
	}
}

func TestOnlyTwoPagesNameEarlierReleases(t *testing.T) {
	names := []string{`(earlier|older) releases?`}
	for _, row := range releaseRow.FindAllStringSubmatch(text(t, upgradesPage), -1) {
		names = append(names, `releases? (up to )?0\.`+row[1])
	}
	earlier := regexp.MustCompile(`(?i)\b(` + strings.Join(names, "|") + `)\b`)
	for _, page := range listManualPages(t) {
		if slices.Contains([]string{"upgrades.md", "advisories.md"}, filepath.Base(page)) {
			continue
		}
		if found := earlier.FindString(text(t, page)); found != "" {
			t.Errorf("%s mentions %q: move that to reference/upgrades.md", page, found)
		}
	}
}

func listManualPages(t *testing.T) []string {
	t.Helper()
	return slices.DeleteFunc(pages(t), func(page string) bool {
		return page != "../README.md" && !strings.HasPrefix(page, "../docs/")
	})
}
