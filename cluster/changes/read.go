package changes

import (
	"cmp"
	"fmt"
	"iter"
	"os"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// Backward yields the entries before an index, newest first. If a segment cannot be read, it yields the error and stops.
func (l *Log) Backward(before iam.Index) iter.Seq2[iam.HistoryEntry, error] {
	return func(yield func(iam.HistoryEntry, error) bool) {
		for e, err := range l.Whole(before) {
			if (err != nil || len(e.Changed) > 0) && !yield(e, err) {
				return
			}
		}
	}
}

// Whole is [Log.Backward] with the entries that have only silent records.
func (l *Log) Whole(before iam.Index) iter.Seq2[iam.HistoryEntry, error] {
	return l.backward(before, false)
}

func (l *Log) backward(before iam.Index, skipDamaged bool) iter.Seq2[iam.HistoryEntry, error] {
	return func(yield func(iam.HistoryEntry, error) bool) {
		for _, behind := range slices.Backward(l.listFiles()) {
			if behind+1 >= before {
				continue
			}
			all, err := l.read(behind)
			if err != nil && !(skipDamaged && isDamage(err)) {
				yield(iam.HistoryEntry{}, err)
				return
			}
			for _, e := range slices.Backward(all) {
				if e.Index < before && !yield(e, nil) {
					return
				}
			}
		}
	}
}

// listFiles returns the index after which each file begins, oldest first.
func (l *Log) listFiles() []iam.Index {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := make([]iam.Index, len(l.segments))
	for i := range l.segments {
		all[i] = l.segments[i].prevIndex
	}
	return all
}

// findLocked returns the position of a file in l.segments, if the file still exists.
func (l *Log) findLocked(behind iam.Index) (n int, exists bool) {
	return slices.BinarySearchFunc(l.segments, behind, func(f segment, behind iam.Index) int { return cmp.Compare(f.prevIndex, behind) })
}

// read returns the entries of a file, and none if the file was removed.
func (l *Log) read(behind iam.Index) ([]iam.HistoryEntry, error) {
	l.mu.Lock()
	n, exists := l.findLocked(behind)
	if !exists {
		l.mu.Unlock()
		return nil, nil
	}
	s := l.snapshotLocked(n)
	l.mu.Unlock()
	all, err := s.entries()
	return slices.DeleteFunc(all, s.isTrimmed), l.diagnose(behind, err)
}

// snapshot is the content of a file at one moment. It can be read once, without the lock: later entries are written after its
// size, and a rewrite replaces the file instead of modifying it.
type snapshot struct {
	in      *os.File
	err     error // of opening the file
	size    int64
	trimmed map[iam.AccountID]Trim

	computing *computations
}

func (l *Log) snapshotLocked(n int) snapshot {
	if d := l.segments[n].damage; d != nil {
		return snapshot{err: d.err(), computing: &l.computing}
	}
	return l.openLocked(n)
}

// openLocked is snapshotLocked for a file that may be damaged. A file without entries need not exist.
func (l *Log) openLocked(n int) snapshot {
	if l.segments[n].size == 0 {
		return snapshot{trimmed: l.trimmed, computing: &l.computing}
	}
	in, err := os.Open(l.segmentPath(l.segments[n].prevIndex))
	return snapshot{in, err, l.segments[n].size, l.trimmed, &l.computing}
}

func (s snapshot) bytes() ([]byte, error) {
	if s.err != nil {
		return nil, fmt.Errorf("history: %w", s.err)
	}
	if s.in == nil {
		return nil, nil
	}
	defer s.in.Close()
	b := make([]byte, s.size)
	if _, err := s.in.ReadAt(b, 0); err != nil {
		return nil, fmt.Errorf("history: %s: %w", s.in.Name(), err)
	}
	return b, nil
}

func (s snapshot) entries() ([]iam.HistoryEntry, error) {
	b, err := s.bytes()
	if err != nil {
		return nil, err
	}
	s.computing.begin()
	defer s.computing.end()
	all, _, err := wire.ReadHistory(b)
	if err != nil {
		return nil, fmt.Errorf("history: %s: %w", s.in.Name(), err)
	}
	return slices.DeleteFunc(all, func(e iam.HistoryEntry) bool { return e.IsEmpty() }), nil
}

func (s snapshot) isTrimmed(e iam.HistoryEntry) bool {
	return len(s.trimmed) > 0 && e.Index <= s.trimmed[accountOf(&e)].Index
}

// Part is a range of the history that is sent to another node: all entries after Behind, up to To.
type Part struct {
	Behind, To iam.Index
	Entries    []byte
	Trimmed    map[iam.AccountID]Trim // the entries that the sender has removed
	Losses     Losses
}

// Since returns a part that starts after an index, or at the start of the log if that is later.
func (l *Log) Since(after iam.Index) (Part, error) {
	l.mu.Lock()
	begin, to := l.rangeLocked()
	after = max(after, begin)
	n := len(l.segments) - 1
	for n > 0 && l.segments[n].prevIndex > after {
		n--
	}
	if n < 0 || after >= to {
		defer l.mu.Unlock()
		return Part{Behind: after, To: max(after, to), Trimmed: l.trimmed, Losses: l.losses}, nil
	}
	if n+1 < len(l.segments) {
		to = l.segments[n+1].prevIndex
	}
	s, behind, losses := l.snapshotLocked(n), l.segments[n].prevIndex, l.losses
	l.mu.Unlock()
	b, err := s.bytes()
	for rest := b; err == nil && len(rest) > 0; { // to the end, so that no damage is sent
		var e iam.HistoryEntry
		if e, rest, err = wire.DecodeHistory(rest); err == nil && e.Index <= after {
			b = rest
		}
	}
	return Part{after, to, b, s.trimmed, losses}, l.diagnose(behind, err)
}

// Ingest adds a part from another node. If the part follows a gap, the log discards all earlier entries.
func (l *Log) Ingest(p Part) error {
	all, _, err := wire.ReadHistory(p.Entries)
	if err != nil {
		return fmt.Errorf("history of another node: %w", err)
	}
	if err := l.adoptGaps(p); err != nil {
		return err
	}
	return l.Append(p.Behind, p.To, all)
}
