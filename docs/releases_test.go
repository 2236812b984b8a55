package docs

import (
	"fmt"
	"os"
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
