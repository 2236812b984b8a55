package cli

import (
	"slices"
	"strings"
	"testing"
)

func TestTheLastColumnIsNeverCut(t *testing.T) {
	const reason = "no identity policy allows s3:DeleteObject, and the bucket has no policy"
	resource := strings.Repeat("r", 30)
	for width, want := range map[int][]string{
		200: {"1", "noon", resource, reason},
		110: {"1", resource, reason},
		80:  {"1", resource, reason},
		20:  {"1", resource[:minCutWidth-1] + "…", reason},
	} {
		denied := &table{header: []string{"ID", "TIME", "RESOURCE", "REASON"}}
		denied.add("1", "noon", resource, reason)
		if isShortened := denied.fit(width, "TIME"); !slices.Equal(denied.rows[0], want) || isShortened != (width < 200) {
			t.Errorf("%d columns: %q, shortened %v", width, denied.rows[0], isShortened)
		}
	}
}
