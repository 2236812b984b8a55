package embed

import "testing"

func TestAProcessThatNeverReachedANodeIsReportedByItsSuccessor(t *testing.T) {
	h := &Host{config: Config{State: t.TempDir()}}
	if at := h.markUnreported(); at != 0 {
		t.Errorf("the first process reports %d", at)
	}
	if second, third := h.markUnreported(), h.markUnreported(); second == 0 || third != second {
		t.Errorf("its successors report %d and %d", second, third)
	}
	h.markReported()
	if h.markUnreported() != 0 {
		t.Error("a process that reached a node is reported")
	}
}
