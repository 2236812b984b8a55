package docs

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The limits of handwritten words, which CONTRIBUTING.md repeats.
const (
	maxGuideWords = 28_000
	maxWords      = 55_500
)

// generatedPages are the pages that `make reference` writes whole.
var generatedPages = []string{"cli.md", "s3-operations.md"}

// releasePages grow with every release, so the limits do not count them.
var releasePages = []string{"upgrades.md", "advisories.md"}

var generatedPart = regexp.MustCompile(`(?s)<!-- [\w-]+ -->.*?<!-- end [\w-]+ -->`)

func TestHandwrittenTextStaysWithinItsLimits(t *testing.T) {
	guides := countHandwrittenWords(t, "*.md")
	all := guides + countHandwrittenWords(t, "reference/*.md")
	t.Logf("%d handwritten words, %d of them in guides", all, guides)
	if guides > maxGuideWords || all > maxWords {
		t.Errorf("the limits are %d words, and %d in guides: remove repetition, but compress no sentences", maxWords, maxGuideWords)
	}
}

func countHandwrittenWords(t *testing.T, pattern string) (words int) {
	t.Helper()
	for _, page := range globPages(t, pattern) {
		if !slices.Contains(slices.Concat(generatedPages, releasePages), filepath.Base(page)) {
			words += len(strings.Fields(generatedPart.ReplaceAllString(text(t, page), "")))
		}
	}
	return words
}

func globPages(t *testing.T, pattern string) []string {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil || len(names) == 0 {
		t.Fatalf("no pages match %s: %v", pattern, err)
	}
	return names
}

var pointer = regexp.MustCompile(`\AThis topic has moved to .*\n\z`)

// isPointer reports whether a page exists only because a released program prints its path.
func isPointer(t *testing.T, page string) bool {
	t.Helper()
	return pointer.MatchString(text(t, page))
}
