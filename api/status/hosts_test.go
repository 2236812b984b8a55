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
