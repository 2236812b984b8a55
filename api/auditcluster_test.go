package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/audit"
	v1 "github.com/doorward/doorward/api/v1"
)

// The record of most of these calls has no index, so a new route must be declared in package audit, or listed here.
func TestEveryChangeOfTheClusterCountsAsAChange(t *testing.T) {
	t.Parallel()
	exceptions := map[string]string{
		v1.CreateJoinToken.Pattern: "its record has an index",
		v1.DeleteJoinToken.Pattern: "its record has an index",
		v1.Restore.Pattern:         "its record has an index, unless it is a dry run",
	}
	changes := 0
	for _, r := range v1Routes {
		if !strings.Contains(r.Pattern, " /v1/cluster") {
			continue
		}
		want := r.Changes && exceptions[r.Pattern] == ""
		done, denied := audit.Record{Action: r.Pattern, Outcome: "ok"}, audit.Record{Action: r.Pattern, Outcome: "AccessDenied"}
		if done.Changes() != want || denied.Changes() {
			t.Errorf("%s is a change: %v, want %v; if denied: %v", r.Pattern, done.Changes(), want, denied.Changes())
		}
		if want {
			changes++
		}
	}
	if changes == 0 {
		t.Error("no route changes the cluster")
	}
}
