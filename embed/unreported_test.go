package embed

import (
	"testing"

	"github.com/doorward/doorward/iam"
)

func TestAProcessThatNeverReachedANodeIsReportedByItsSuccessor(t *testing.T) {
	h := &Host{config: Config{State: t.TempDir()}}
	mark := func() iam.Time {
		at, err := h.markUnreported()
		if err != nil {
			t.Fatal(err)
		}
		return at
	}
	if at := mark(); at != 0 {
		t.Errorf("the first process reports %d", at)
	}
	if second, third := mark(), mark(); second == 0 || third != second {
		t.Errorf("its successors report %d and %d", second, third)
	}
	h.markReported()
	if mark() != 0 {
		t.Error("a process that reached a node is reported")
	}
}
