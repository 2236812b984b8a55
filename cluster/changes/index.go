package changes

import (
	"context"
	"fmt"
	"hash/maphash"
	"iter"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state/topic"
	"github.com/doorward/doorward/iam/wire"
)

// filesPerSync is how many files one [Log.Sync] indexes, so that the first one after a start does not delay the rest of its caller's work.
const filesPerSync = 16

// index lists the entries at the start of a segment with the hashes of their keys. It is in memory only, and takes about 28 bytes
// per entry. It only grows, so a copy can be read without the lock.
type index struct {
	entries []indexed
	hashes  []uint32
	first   iam.Time // of the first entry
	latest  iam.Time // of all entries
}

// indexed is where an entry ends, in the file and in the hashes.
type indexed struct {
	end, hashesEnd uint32
	raftIndex      iam.Index
}

var seed = maphash.MakeSeed()

func hashOf(k topic.Key) uint32 { return uint32(maphash.Comparable(seed, k)) }

// start returns where entry n begins.
func (x *index) start(n int) indexed {
	if n == 0 {
		return indexed{}
	}
	return x.entries[n-1]
}

// size returns how many bytes of the file are indexed.
func (x *index) size() int64 { return int64(x.start(len(x.entries)).end) }

// add adds an entry that takes size bytes.
func (x *index) add(e *iam.HistoryEntry, size int) {
	if len(x.entries) == 0 {
		x.first = e.Time
	}
	x.latest = max(x.latest, e.Time)
	start := x.start(len(x.entries))
	var room [16]topic.Key
	for _, k := range topic.Append(room[:0], e) {
		x.hashes = append(x.hashes, hashOf(k))
	}
	own := x.hashes[start.hashesEnd:]
	slices.Sort(own)
	x.hashes = x.hashes[:int(start.hashesEnd)+len(slices.Compact(own))]
	x.entries = append(x.entries, indexed{start.end + uint32(size), uint32(len(x.hashes)), e.Index})
}

// addEncoded adds the entries in b. The parts of a large entry stay together.
func (x *index) addEncoded(b []byte) error {
	var whole iam.HistoryEntry
	size := 0
	for len(b) > 0 {
		part, rest, err := wire.DecodeHistory(b)
		if err != nil {
			return err
		}
		if size > 0 && part.Index == whole.Index && part.Command == whole.Command {
			whole.Changed = append(whole.Changed, part.Changed...)
		} else {
			if size > 0 {
				x.add(&whole, size)
			}
			whole, size = part, 0
		}
		size, b = size+len(b)-len(rest), rest
	}
	if size > 0 {
		x.add(&whole, size)
	}
	return nil
}

// extendIndex indexes the entries that were just written, unless earlier entries are not indexed yet. A size of zero marks an entry
// that was skipped.
func (f *segment) extendIndex(entries []iam.HistoryEntry, sizes []int, written int) {
	if f.index.size() != f.size-int64(written) {
		f.indexTried = false
		return
	}
	for i, size := range sizes {
		if size > 0 {
			f.index.add(&entries[i], size)
		}
	}
}

// dropIndex is called when a file is rewritten or truncated.
func (f *segment) dropIndex() { f.index, f.indexTried = index{}, false }

// matches is [topic.Query.Matches] for entry n and the hashes of a query.
func (x *index) matches(n int, query [][]uint32) bool {
	has := x.hashes[x.start(n).hashesEnd:x.entries[n].hashesEnd]
	for _, wanted := range query {
		if !slices.ContainsFunc(has, func(h uint32) bool { return slices.Contains(wanted, h) }) {
			return false
		}
	}
	return true
}

// Select is [Log.Backward] for the entries that a query selects, and rarely some others. It reads only those entries.
func (l *Log) Select(ctx context.Context, before iam.Index, q topic.Query) iter.Seq2[iam.HistoryEntry, error] {
	query := make([][]uint32, len(q))
	for i, keys := range q {
		for _, k := range keys {
			query[i] = append(query[i], hashOf(k))
		}
	}
	return func(yield func(iam.HistoryEntry, error) bool) {
		for _, behind := range slices.Backward(l.listFiles()) {
			if behind+1 >= before {
				continue
			}
			for e, err := range l.selectIn(ctx, behind, before, query) {
				if err != nil {
					yield(e, err)
					return
				}
				if !yield(e, nil) {
					return
				}
			}
		}
	}
}

// selectIn yields the matching entries of one file, newest first. An error is the last item.
func (l *Log) selectIn(ctx context.Context, behind, before iam.Index, query [][]uint32) iter.Seq2[iam.HistoryEntry, error] {
	return func(yield func(iam.HistoryEntry, error) bool) {
		s, x, err := l.openIndexed(ctx, behind)
		defer s.close()
		for n := len(x.entries) - 1; n >= 0 && err == nil; n-- {
			if x.entries[n].raftIndex >= before || !x.matches(n, query) {
				continue
			}
			var b []byte
			var all []iam.HistoryEntry
			if b, err = l.readRange(ctx, s, int64(x.start(n).end), int64(x.entries[n].end)); err == nil {
				all, _, err = wire.ReadHistory(b)
			}
			for _, e := range slices.Backward(all) {
				if len(e.Changed) > 0 && !s.isTrimmed(e) && !yield(e, nil) {
					return
				}
			}
		}
		if err != nil {
			yield(iam.HistoryEntry{}, l.diagnose(behind, fmt.Errorf("history: %s: %w", l.segmentPath(behind), err)))
		}
	}
}

// readRange returns a part of a file.
func (l *Log) readRange(ctx context.Context, s snapshot, from, to int64) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	b := make([]byte, to-from)
	n, err := s.in.ReadAt(b, from)
	l.bytesRead.Add(int64(n))
	return b[:n], err
}

func (s snapshot) close() {
	if s.in != nil {
		s.in.Close()
	}
}

// openIndexed opens a file and completes its index. The index of a file that was removed is empty. The caller closes the snapshot.
func (l *Log) openIndexed(ctx context.Context, behind iam.Index) (snapshot, index, error) {
	l.mu.Lock()
	n, exists := l.findLocked(behind)
	if !exists {
		l.mu.Unlock()
		return snapshot{}, index{}, nil
	}
	s, x, edits := l.snapshotLocked(n), l.segments[n].index, l.edits
	l.mu.Unlock()
	if s.err != nil || x.size() == s.size {
		return s, x, s.err
	}
	b, err := l.readRange(ctx, s, x.size(), s.size)
	x.entries, x.hashes = slices.Clip(x.entries), slices.Clip(x.hashes)
	if err == nil {
		err = x.addEncoded(b)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if n, exists := l.findLocked(behind); exists && l.edits == edits && x.size() > l.segments[n].index.size() {
		l.segments[n].index = x
	}
	return s, x, err
}

// buildIndexes indexes some of the files that were found at startup or were rewritten, newest first, so that no query has to. It
// tries each file once, and records those that are damaged.
func (l *Log) buildIndexes() {
	var files []iam.Index
	l.mu.Lock()
	for n := len(l.segments) - 1; n >= 0 && len(files) < filesPerSync; n-- {
		if f := &l.segments[n]; f.index.size() < f.size && !f.indexTried {
			f.indexTried, files = true, append(files, f.prevIndex)
		}
	}
	l.mu.Unlock()
	for _, behind := range files {
		s, _, err := l.openIndexed(context.Background(), behind)
		s.close()
		_ = l.diagnose(behind, err)
	}
}

// Oldest returns the time of the oldest entry that can be read, or zero if there is none.
func (l *Log) Oldest() iam.Time {
	for _, behind := range l.listFiles() {
		s, x, _ := l.openIndexed(context.Background(), behind)
		s.close()
		if len(x.entries) > 0 {
			return x.first
		}
	}
	return 0
}

// DatedAfter yields the entries before an index whose time is later than a given one, newest first. It reads only the files that have
// such entries, and skips damaged files.
func (l *Log) DatedAfter(ctx context.Context, before iam.Index, after iam.Time) iter.Seq2[iam.HistoryEntry, error] {
	return func(yield func(iam.HistoryEntry, error) bool) {
		for _, behind := range slices.Backward(l.listFiles()) {
			if behind+1 >= before {
				continue
			}
			s, x, err := l.openIndexed(ctx, behind)
			s.close()
			var all []iam.HistoryEntry
			if err == nil && x.latest > after {
				all, err = l.read(behind)
			}
			if err = l.diagnose(behind, err); err != nil && !isDamage(err) {
				yield(iam.HistoryEntry{}, err)
				return
			}
			for _, e := range slices.Backward(all) {
				if e.Index < before && e.Time > after && !yield(e, nil) {
					return
				}
			}
		}
	}
}
