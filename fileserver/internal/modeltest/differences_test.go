package modeltest

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

func TestTheManualHasTheSameDifferences(t *testing.T) {
	documented := slices.Concat(readDifferences(t, "file-server.md"), readDifferences(t, "shared-mode.md"))
	want := [][]difference{commonDifferences, builtInDifferences, sharedDifferences}
	if !slices.EqualFunc(documented, want, slices.Equal) {
		t.Errorf("the manual has\n%q\nand the model\n%q", documented, want)
	}
}

// readDifferences returns the lists in the section "Differences from S3" of a reference page.
func readDifferences(t *testing.T, name string) (lists [][]difference) {
	page, err := os.ReadFile("../../../docs/reference/" + name)
	servertest.Must(t, err)
	_, section, _ := strings.Cut(string(page), "\n## Differences from S3\n")
	section, _, _ = strings.Cut(section, "\n#")
	for _, list := range regexp.MustCompile(`(?m)(^- .*\n)+`).FindAllString(section, -1) {
		var entries []difference
		for _, entry := range regexp.MustCompile(`(?m)^- (.*?\.)\s`).FindAllStringSubmatch(list, -1) {
			entries = append(entries, difference(entry[1]))
		}
		lists = append(lists, entries)
	}
	return lists
}
