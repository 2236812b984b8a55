package docs

import (
	"path/filepath"
	"strings"
	"testing"
)

// maxGuideWords is the limit for one guide, which CONTRIBUTING.md repeats.
const maxGuideWords = 1500

func TestEachGuideIsShort(t *testing.T) {
	guides, err := filepath.Glob("*.md")
	if err != nil || len(guides) == 0 {
		t.Fatalf("there are no guides: %v", err)
	}
	for _, guide := range guides {
		if words := len(strings.Fields(text(t, guide))); words > maxGuideWords {
			t.Errorf("%s has %d words, and the limit is %d: split it or move details to the reference, but compress no sentences", guide, words, maxGuideWords)
		}
	}
}
