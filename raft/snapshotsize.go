package raft

import (
	"context"
	"io"
	"sync"
	"time"

	hraft "github.com/hashicorp/raft"
)

// The library counts entries, whatever their size. The time of a restart depends on bytes: it reads the whole log, and applies
// the part after the newest snapshot. So this file limits both by the size of that snapshot.

const (
	// replayCost is how many bytes of a snapshot are loaded in the time that one byte of the log takes to apply.
	replayCost = 8
	// entryOverhead is added to the size of each entry, which takes whole sectors.
	entryOverhead = 512
	// sizeCheckInterval is how often the size of the log is checked, unless SnapshotInterval is shorter.
	sizeCheckInterval = 5 * time.Second
	// snapshotPauseFactor times the duration of a snapshot is the pause after it, so that a burst of writes is not slowed down.
	snapshotPauseFactor = 20
	// markSpacing is the minimum number of bytes between two marks.
	markSpacing = 4 << 10
)

// logSize tracks the bytes of the entries that were applied since startup.
type logSize struct {
	mu       sync.Mutex
	total    uint64
	covered  uint64 // the part of total that the newest snapshot includes
	snapshot uint64 // the size of that snapshot
	marks    []mark // oldest first
}

// mark is the total after an entry.
type mark struct{ index, total uint64 }

func (s *logSize) add(logs []*hraft.Log) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, log := range logs {
		s.total += uint64(len(log.Data)) + entryOverhead
		if n := len(s.marks); n == 0 || s.total-s.marks[n-1].total >= markSpacing {
			s.marks = append(s.marks, mark{log.Index, s.total})
		}
	}
}

func (s *logSize) applied() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.total
}

// recordSnapshot records a snapshot that was written or loaded, and that includes the first covered bytes.
func (s *logSize) recordSnapshot(covered uint64, size int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.covered, s.snapshot = covered, uint64(size)
}

// needsSnapshot reports whether the entries after the newest snapshot have minimum bytes, and take as long to apply as the snapshot
// takes to load.
func (s *logSize) needsSnapshot(minimum uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.total-s.covered >= max(minimum, s.snapshot/replayCost)
}

// lastUnneeded returns the newest entry that is followed by minimum bytes and by as many as the snapshot has, or zero. For a follower
// that lacks that entry, the snapshot is the shorter transfer.
func (s *logSize) lastUnneeded(minimum uint64) (index uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	n := 0
	for ; n < len(s.marks) && s.total-s.marks[n].total >= max(minimum, s.snapshot); n++ {
		index = s.marks[n].index
	}
	s.marks = s.marks[max(n-1, 0):]
	return index
}

// snapshotLoop takes a snapshot whenever the size of the log calls for one.
func (n *Node) snapshotLoop(ctx context.Context) {
	interval := min(sizeCheckInterval, n.cfg.SnapshotInterval)
	for pause := interval; ; {
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
		began := time.Now()
		if err := n.snapshotIfNeeded(ctx); err != nil { // the library has logged it
			pause = n.cfg.SnapshotInterval
		} else {
			pause = max(interval, snapshotPauseFactor*time.Since(began))
		}
	}
}

func (n *Node) snapshotIfNeeded(ctx context.Context) error {
	unneeded := n.machine.size.lastUnneeded(uint64(n.cfg.LogSegment))
	if !n.machine.size.needsSnapshot(n.cfg.SnapshotBytes) {
		return nil
	}
	trailing := n.cfg.TrailingLogs
	if last := n.raft.LastIndex(); 0 < unneeded && unneeded < last {
		trailing = min(trailing, last-unneeded)
	}
	if err := n.reloadConfig(func(c *hraft.ReloadableConfig) { c.TrailingLogs = trailing }); err != nil {
		return err
	}
	return n.TakeSnapshot(ctx)
}

// reloadConfig changes some of the library's settings while it runs.
func (n *Node) reloadConfig(change func(*hraft.ReloadableConfig)) error {
	n.reloading.Lock()
	defer n.reloading.Unlock()
	c := n.raft.ReloadableConfig()
	change(&c)
	return n.raft.ReloadConfig(c)
}

// countingReader counts the bytes of a snapshot that is loaded.
type countingReader struct {
	io.Reader
	n int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.n += int64(n)
	return n, err
}
