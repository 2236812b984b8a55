package raft

import (
	"fmt"
	"strings"
	"testing"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/doorward/doorward/internal/wait"
)

// TestFewLargeEntriesTriggerASnapshot stays far below SnapshotThreshold.
func TestFewLargeEntriesTriggerASnapshot(t *testing.T) {
	t.Parallel()
	const entries, size = 40, 8 << 10
	cfg := fast(t.TempDir())
	cfg.SnapshotBytes, cfg.SnapshotInterval = 2*size, 5*time.Millisecond
	s := open(t, cfg, newLedger())
	if err := s.Bootstrap(); err != nil {
		t.Fatal(err)
	}
	s.lead(t)
	for i := range entries {
		s.propose(t, fmt.Sprint(i, strings.Repeat("x", size)))
	}
	last := s.Applied()
	wait.Until(t, "a snapshot of all but an eighth of the entries", func() bool { return s.snaps.last.Load() >= last-entries/replayCost })
	s.stop(t)

	again := open(t, cfg, newLedger()).lead(t)
	if replayed := again.machine.size.applied(); again.ledger.len() != entries || replayed > (entries/replayCost+1)*size {
		t.Errorf("the restart applied %d bytes of the log, and has %d commands", replayed, again.ledger.len())
	}
}

// TestTheLogBehindASnapshotIsLimitedByBytes has a state that does not grow.
func TestTheLogBehindASnapshotIsLimitedByBytes(t *testing.T) {
	t.Parallel()
	const size = 8 << 10
	cfg := fast(t.TempDir())
	cfg.SnapshotBytes, cfg.SnapshotInterval, cfg.LogSegment = size, time.Hour, 4*size
	s := open(t, cfg, newLedger())
	if err := s.Bootstrap(); err != nil {
		t.Fatal(err)
	}
	s.lead(t)
	for range 20 {
		s.propose(t, strings.Repeat("x", size))
	}
	s.ledger.mu.Lock()
	s.ledger.entries = s.ledger.entries[:1]
	s.ledger.mu.Unlock()
	if err := s.snapshotIfNeeded(t.Context()); err != nil {
		t.Fatal(err)
	}
	if first, _ := s.logs.FirstIndex(); s.Applied()-first+1 != 4 {
		t.Errorf("the log has the entries %d to %d, want the last four", first, s.Applied())
	}
}

func TestALargeStateHasFewerSnapshotsAndALongerLog(t *testing.T) {
	t.Parallel()
	const entry, snapshot = 10_000, 800 * 10_000
	var s logSize
	s.recordSnapshot(0, snapshot)
	for index := uint64(1); index <= 1000; index++ {
		s.add([]*hraft.Log{{Index: index, Data: make([]byte, entry-entryOverhead)}})
		if needed, unneeded := s.needsSnapshot(entry), s.lastUnneeded(entry); needed != (index >= 100) || unneeded != max(index, 800)-800 {
			t.Fatalf("after %d entries: a snapshot is needed: %t; entries up to %d are not", index, needed, unneeded)
		}
	}
	if len(s.marks) > 801 {
		t.Errorf("%d marks", len(s.marks))
	}
}
