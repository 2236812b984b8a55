package cli

import (
	"strings"
	"testing"
)

func TestJoinedReviewsLoseNoDecision(t *testing.T) {
	t.Parallel()
	const header, ann, bob = "DECISION,KIND,NAME,HAS,WHAT", "\nend,user,ann,group,staff\n", "\nend,user,bob,group,staff\n"
	for _, text := range []string{header + ann + header + bob, header + "\n---,---,---,---,---" + ann + bob, "By,carol\nDate,today\n" + header + ann + bob} {
		if ends, _, err := readDecisions([]byte(text)); err != nil || len(ends) != 2 {
			t.Errorf("%q: %v, %v", text, ends, err)
		}
	}
	for text, want := range map[string]string{
		header + ann + header + ",EXPIRES,STATUS" + bob: "line 3 looks like a header, and so does line 1",
		header + ",EXPIRES" + ann + header + bob:        "line 3 looks like a header, and so does line 1",
		ann + header + bob:                              "line 2 has a decision",
		header + ",Decision\nkeep,user,ann,group,a,end": "two columns",
	} {
		if ends, _, err := readDecisions([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, %v; want %s", text, ends, err, want)
		}
	}
}
