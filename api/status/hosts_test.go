package status

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health"
)

func TestOnlyAHostBelowTheFloorIsCalledRejected(t *testing.T) {
	for level, want := range map[uint16]health.Severity{0: health.Note, iam.MinimumLevel: health.Note, iam.MinimumLevel - 1: health.Warning} {
		got := describeDelay(&nodeapi.Sidecar{Level: level})
		if got.Condition.Severity != want || strings.Contains(got.Cause, "upgraded nodes reject it") != (want == health.Warning) {
			t.Errorf("level %d: got %v, want severity %v", level, got, want)
		}
	}
}

func TestAConnectedHostBelowTheClusterVersionIsAWarning(t *testing.T) {
	for name, row := range map[string]struct {
		host, cluster uint16
		wantsWarning  bool
	}{
		"it was rolled back alone": {20, 21, true},
		"it delays the version":    {20, 20, false},
		"it is upgraded":           {21, 21, false},
		"its level is unknown":     {0, 21, false},
	} {
		c := checker{facts: &facts{level: row.cluster}}
		found := c.diagnoseHost(&nodeapi.Sidecar{Connected: true, Serves: true, Level: row.host})
		if health.Has(found, health.HostTooOld) != row.wantsWarning {
			t.Errorf("%s: %v", name, found)
		}
	}
}
