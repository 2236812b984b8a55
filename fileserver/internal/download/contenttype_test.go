package download

import (
	"regexp"
	"strings"
	"testing"
)

// The expression matches only types that the gateway shows inline for a link.
func TestNoContentTypeCanRunScripts(t *testing.T) {
	safe := regexp.MustCompile(`^(text/plain; charset=utf-8|application/pdf|(image|audio|video)/[a-z0-9.-]+)$`)
	for extension, kind := range contentTypes {
		if !safe.MatchString(kind) || strings.Contains(kind, "xml") {
			t.Errorf("%s has the type %s", extension, kind)
		}
	}
}
