package changes

import (
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

func TestAKeyRotationComputesButAWaitForTheDiskDoesNot(t *testing.T) {
	c := &clock{time.Now()}
	l := threeFiles(t, c)
	l.now = func() time.Time { // it is called between the writes
		if l.isComputing() {
			t.Error("a hung write would not be a stall")
		}
		return c.now
	}
	must(t, l.Rewrite(func(*iam.HistoryEntry) bool {
		if !l.isComputing() {
			t.Error("a long edit would be a stall")
		}
		return true
	}))
	put(t, l, 10, 11, c.now.Add(2*day))
	must(t, l.TruncateAfter(10))
	must(t, l.Checkpoint())
}

func TestOnlyACompletedSyncIsProgress(t *testing.T) {
	c := &clock{time.Now()}
	l := threeFiles(t, c)
	if !l.IsProgressing() {
		t.Error("the syncs of a new file are no progress")
	}
	put(t, l, 10, 10, c.now)
	if l.IsProgressing() {
		t.Error("a write without a sync is progress, so a hang would not be a stall")
	}
	must(t, l.Sync())
	if !l.IsProgressing() {
		t.Error("a periodic sync is no progress")
	}
}
