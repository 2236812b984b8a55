package store

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

func TestSharedBucketsAreTroubleUntilTheOperatorEndsIt(t *testing.T) {
	shared := state.Empty().Apply(1, []iam.Change{{Flag: new(iam.FlagSharedBuckets)}})
	if got := sharedBucketsWarning(shared); !strings.Contains(got, "doorward bucket assign --rest") {
		t.Errorf("the remedy is missing: %q", got)
	}
	if got := sharedBucketsWarning(state.Empty()); got != "" {
		t.Errorf("a new store: %q", got)
	}
}
