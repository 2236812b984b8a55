package status

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

func TestOnlyAHostBelowTheFloorIsCalledRejected(t *testing.T) {
	for level, want := range map[uint16]string{
		0:                    "delays cluster version",
		iam.MinimumLevel:     "delays cluster version",
		iam.MinimumLevel - 1: "upgraded nodes reject it",
	} {
		if got := describeDelay(&nodeapi.Sidecar{Level: level}).Cause; !strings.Contains(got, want) {
			t.Errorf("level %d: got %q, want %q", level, got, want)
		}
	}
}
