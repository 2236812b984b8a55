package mesh

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestBothStoresReportTheSameFactsAndChoices(t *testing.T) {
	const day = iam.Time(24 * 60 * 60 * 1000)
	restored := History{Epoch: 2, Began: 3 * day, Forked: day}
	const wasRestored = "was restored or recovered on 1970-01-04 00:00:00 UTC and may lack changes made after 1970-01-02 00:00:00 UTC"
	for _, row := range []struct {
		name                     string
		earlier, later           History
		situation, first, second string
	}{
		{"the earlier store had a leader", History{Epoch: 1, Led: Spans{{From: 1, To: 4 * day}}}, restored,
			"split brain: two stores accept changes, and each lacks the other's", "is the original, and had a leader when the later store began", wasRestored},
		{"the earlier store was down", History{Epoch: 1}, restored,
			"a later store has replaced an earlier one", "is the original, and rejects changes", wasRestored},
		{"the original store was kept", restored, History{Epoch: 1, Began: 4 * day, Chosen: true},
			"a later store has replaced an earlier one", wasRestored + ", and rejects changes", "was kept by an operator on 1970-01-05 00:00:00 UTC"},
	} {
		t.Run(row.name, func(t *testing.T) {
			const other = "the store of node n2 (host2)"
			want := func(earlier, later string) string {
				return row.situation + ". Earlier: " + earlier + ", which " + row.first + ". Later: " + later + ", which " + row.second + ". " + choices
			}
			if got := row.earlier.Contradicts(row.later, "n2", "host2"); got != want("this store", other) {
				t.Errorf("the earlier store reports: %s", got)
			}
			if got := row.later.Contradicts(row.earlier, "n2", "host2"); got != want(other, "this store") {
				t.Errorf("the later store reports: %s", got)
			}
		})
	}
	if got := (History{Epoch: 1}).Contradicts(History{Epoch: 2}, "n2", "host2"); got == "" || strings.Contains(got, "doorward") {
		t.Errorf("stores of unknown order report: %s", got)
	}
}
