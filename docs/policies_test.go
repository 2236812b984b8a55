package docs

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
)

var policyStart = regexp.MustCompile(`\{\s*"Version"`)

func TestThePoliciesOfTheManualCanBeSaved(t *testing.T) {
	denies := 0
	for _, page := range pages(t) {
		content := strings.ReplaceAll(text(t, page), `\"`, `"`)
		for _, at := range policyStart.FindAllStringIndex(content, -1) {
			var document json.RawMessage
			if json.NewDecoder(strings.NewReader(content[at[0]:])).Decode(&document) != nil {
				continue // an excerpt
			}
			for _, kind := range []policy.Kind{policy.Identity, policy.Resource, policy.Trust} {
				d, err := policy.Parse(document, kind)
				if err != nil {
					continue
				}
				if d.Denies() {
					denies++
				}
				if found := policy.FindIneffective(d, s3.Carries); found != nil {
					t.Errorf("%s: %v", page, found)
				}
			}
		}
	}
	if denies < 3 {
		t.Errorf("only %d policies with a Deny were found", denies)
	}
}
