package raft

import (
	"errors"
	"fmt"
	"sync/atomic"

	hraft "github.com/hashicorp/raft"
)

// compactChunk is how many entries one transaction removes from the beginning of
// the log. A transaction holds up appends, about 10 ms for a chunk on a slow disk.
const compactChunk = 512

// logStore keeps log entries, timed and failing for good as [disk] does.
//
// A leader may send commands to the others before its own disk has them (behind.go).
type logStore struct {
	store hraft.LogStore
	disk  *disk
	ahead func() bool // whether others may be sent entries before; nil: never
	// applied returns the last entry that is in effect.
	applied func() uint64

	behind atomic.Pointer[behind] // what is on its way to the disk; nil: nothing
	// cut is set when entries were taken off the end to make way for others. Those
	// have to be stored then, full disk or not: the library does not expect less.
	cut atomic.Bool
}

var errFollowerFull = errors.New("disk full, the log is not extended")

func (s *logStore) FirstIndex() (uint64, error) { return s.store.FirstIndex() }

// LastIndex returns the index of the last entry, zero if there is none.
func (s *logStore) LastIndex() (uint64, error) {
	if b := s.behind.Load(); b != nil {
		return b.last(), nil
	}
	return s.store.LastIndex()
}

// GetLog is called by the library, which panics if an entry cannot be read.
func (s *logStore) GetLog(index uint64, log *hraft.Log) error {
	err := s.read(index, log)
	if errors.Is(err, ErrCorrupt) {
		s.disk.fail(err)
		s.disk.abandon()
	}
	return err
}

// read returns an entry, hraft.ErrLogNotFound, or an [ErrCorrupt].
func (s *logStore) read(index uint64, log *hraft.Log) error {
	if b := s.behind.Load(); b != nil && b.first() <= index && index <= b.last() {
		*log = *b.logs[index-b.first()]
		return nil
	}
	err := s.store.GetLog(index, log)
	if err == nil || err == hraft.ErrLogNotFound {
		return err
	}
	return fmt.Errorf("%w: stored log entry %d: %w", ErrCorrupt, index, err)
}

func (s *logStore) StoreLog(log *hraft.Log) error { return s.StoreLogs([]*hraft.Log{log}) }

// StoreLogs appends entries. They are on the disk when it returns, unless all of them are
// commands and the others may be sent them before: then those before them are.
func (s *logStore) StoreLogs(logs []*hraft.Log) error {
	enforceTerm(logs)
	commands := count(logs, hraft.LogCommand)
	if !s.cut.Load() && s.disk.room.short(roomToTake) && commands > 0 {
		return errFollowerFull
	}
	if err := s.settle(everything); err != nil {
		return err
	}
	if commands == len(logs) && s.ahead != nil && s.ahead() {
		s.write(logs)
		return nil
	}
	return s.append(logs)
}

func (s *logStore) append(logs []*hraft.Log) error {
	err := s.disk.do(OpAppend, func() error { return s.store.StoreLogs(logs) })
	if err == nil {
		s.cut.Store(false)
	}
	return err
}

func count(logs []*hraft.Log, kind hraft.LogType) (n int) {
	for _, log := range logs {
		if log.Type == kind {
			n++
		}
	}
	return n
}

// DeleteRange removes entries. From the beginning it goes in chunks, lowest first,
// so that appends get their turn in between and a crash leaves a shorter log. At
// the end it is one transaction: a crash in the middle of several would leave a
// hole below the last entry.
func (s *logStore) DeleteRange(low, high uint64) error {
	// What looks like the end to the store may not be the end yet.
	if err := s.settle(everything); err != nil {
		return err
	}
	last, err := s.store.LastIndex()
	if err != nil {
		return err
	}
	if high >= last {
		first, err := s.store.FirstIndex()
		if err != nil {
			return err
		}
		s.cut.Store(true)
		err = s.disk.do(OpTruncate, func() error { return s.store.DeleteRange(low, high) })
		if applied := s.applied(); err == nil && first < low && low <= applied {
			// What a snapshot has is taken off from the first on. No leader has others in the place of the
			// rest, unless a majority has forgotten what it confirmed. The state machine cannot go back, so
			// it has to replay the log that there is now.
			s.disk.fail(fmt.Errorf("%w: entries %d to %d were applied here, but the leader has different entries: the disks of other nodes were rolled back", ErrRestart, low, applied))
		}
		return err
	}
	for from := low; from <= high; from += compactChunk {
		to := min(from+compactChunk-1, high)
		if err := s.disk.do(OpCompact, func() error { return s.store.DeleteRange(from, to) }); err != nil {
			return err
		}
	}
	return nil
}
