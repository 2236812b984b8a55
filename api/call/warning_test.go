package call

import (
	"net/http"
	"slices"
	"strings"
	"testing"
)

func TestOnlyTheWarningsThatFitAreEncoded(t *testing.T) {
	c, header := &Call{}, http.Header{}
	c.Warnings = slices.Repeat([]string{strings.Repeat("w", 97)}, 1000)
	if n := testing.AllocsPerRun(1, func() { c.warn(header) }); n > 200 {
		t.Errorf("%.0f allocations", n)
	}
	if got := header.Get("X-Doorward-Warnings"); len(got) > maxWarnings || !strings.Contains(got, `"981 more`) {
		t.Errorf("the header is %s", got)
	}
}
