package cluster

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
)

// Until the floor is 21: nodes of the previous release retain the history for 30 days by default.
func TestTheDefaultRetentionIsComparedOnlyFromItsLevelOn(t *testing.T) {
	t.Parallel()
	for _, row := range []struct {
		level      uint16
		days       string
		isReported bool
	}{{iam.WholeHistoryLevel - 1, "400", false}, {iam.WholeHistoryLevel - 1, "90", true}, {iam.WholeHistoryLevel, "400", true}} {
		c := newTown(t).config(0)
		c.Level, c.SiteWideSettings = row.level, "history.keep_days="+row.days+"&history.keep_mib=256"
		n, _ := newStore(t, c)
		if got := n.reportSettings(); strings.Contains(got, "keep_days") != row.isReported || !strings.Contains(got, "keep_mib=256") {
			t.Errorf("%+v: %s", row, got)
		}
	}
}
