package wal

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	hraft "github.com/hashicorp/raft"
)

// DamageError says that a file is not as it was written.
type DamageError struct{ Path, Detail string }

// Error returns both on one line.
func (e *DamageError) Error() string { return e.Path + " is damaged: " + e.Detail }

// Log is a log in a directory of its own. Its methods are safe for concurrent use. It
// must not be written to after an error: what the disk has of the append is not known.
type Log struct {
	dir     string
	sectors int // of a new segment

	writing sync.Mutex // for what follows up to the next lock; taken before mu
	file    *os.File   // the newest segment
	newest  *segment
	appends uint64     // number of the last
	ahead   chan error // answers when the next segment is made; nil: nobody makes it
	payload []byte     // reused, as is text: new memory for each append costs more than to fill it
	text    []byte

	removing sync.Mutex // of segments, which go oldest first; taken before mu

	mu       sync.RWMutex
	segments []*segment // oldest first, at least one

	window atomic.Pointer[window]
}

var _ hraft.LogStore = (*Log)(nil)

// StoreLog is StoreLogs for one entry.
func (l *Log) StoreLog(log *hraft.Log) error { return l.StoreLogs([]*hraft.Log{log}) }

// StoreLogs appends entries, whose indexes follow one another. They are durable when it
// returns. What the log held from the first index on is replaced, and if that leaves a
// gap behind the last entry, all that it held.
func (l *Log) StoreLogs(logs []*hraft.Log) error {
	if len(logs) == 0 {
		return nil
	}
	for i, log := range logs {
		if want := logs[0].Index + uint64(i); log.Index != want {
			return fmt.Errorf("wal: got entry %d, expected entry %d", log.Index, want)
		}
	}
	return l.append(logs[0].Index, logs)
}

// keptText is the largest text of an append whose memory is used again, in bytes.
const keptText = 1 << 20

func (l *Log) append(first uint64, logs []*hraft.Log) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	payload := encode(l.payload[:0], first, logs)
	need := sectorsFor(len(payload))
	if l.newest.used+need > l.newest.sectors {
		if err := l.roll(1 + need); err != nil {
			return fmt.Errorf("wal: %w", err)
		}
	}
	s := l.newest
	_, places, _, err := decode(payload, s.used)
	if err != nil {
		return fmt.Errorf("wal: %w", err)
	}
	text := seal(slices.Grow(l.text[:0], need*sectorSize), payload, l.appends+1, s.number, s.used)
	if len(text) <= keptText {
		l.payload, l.text = payload, text
	}
	if _, err := l.file.WriteAt(text, int64(s.used)*sectorSize); err != nil {
		return fmt.Errorf("wal: %w", err)
	}
	l.appends++
	s.used += need
	if l.ahead == nil && s.used > s.sectors/2 {
		ahead := make(chan error, 1)
		go func() { ahead <- l.create(s.number+1, l.sectors) }() // ends by itself; Close waits for it
		l.ahead = ahead
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.put(first, places)
	return nil
}

// roll goes on in a new segment of at least that many sectors. The one that was made
// ahead will do, unless it is too small or there was no room for it.
func (l *Log) roll(sectors int) error {
	number := l.newest.number + 1
	made := l.ahead != nil && <-l.ahead == nil
	l.ahead = nil
	if sectors = max(sectors, l.sectors); !made || sectors > l.sectors {
		if err := l.create(number, sectors); err != nil {
			return err
		}
	}
	file, err := openSegment(l.path(number))
	if err != nil {
		return err
	}
	l.file.Close() // all that was written is durable
	l.file = file
	l.mu.Lock()
	defer l.mu.Unlock()
	l.begin(number, sectors)
	return nil
}

// begin makes a segment the newest.
func (l *Log) begin(number uint64, sectors int) {
	s := &segment{number: number, sectors: sectors, used: 1}
	if l.newest != nil {
		s.first = l.newest.end()
	}
	l.newest, l.segments = s, append(l.segments, s)
}

// put makes entries, which are in the newest segment, what the log holds from first on.
func (l *Log) put(first uint64, places []place) {
	gap := first > l.newest.end()
	for _, s := range l.segments {
		if gap || first <= s.first {
			s.first, s.places = first, nil
		} else if first < s.end() {
			s.places = s.places[:first-s.first]
		}
	}
	l.newest.places = append(l.newest.places, places...)
}

// FirstIndex returns the index of the first entry, zero if there is none.
func (l *Log) FirstIndex() (uint64, error) {
	first, _ := l.bounds()
	return first, nil
}

// LastIndex returns the index of the last entry, zero if there is none.
func (l *Log) LastIndex() (uint64, error) {
	_, last := l.bounds()
	return last, nil
}

func (l *Log) bounds() (first, last uint64) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, s := range l.segments {
		if len(s.places) > 0 {
			return s.first, l.segments[len(l.segments)-1].end() - 1
		}
	}
	return 0, 0
}

// GetLog reads an entry. The error is hraft.ErrLogNotFound, a [DamageError], or that of
// the disk.
func (l *Log) GetLog(index uint64, log *hraft.Log) error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	i := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].first > index }) - 1
	if i < 0 || index >= l.segments[i].end() {
		return hraft.ErrLogNotFound
	}
	s := l.segments[i]
	text, err := l.load(s.number, s.places[index-s.first])
	if err != nil {
		return err
	}
	decodeEntry(text, index, log)
	return nil
}

// window is what was read last of a segment: its payload from a place on. Nothing that was
// written changes, so it stays true.
type window struct {
	segment uint64
	at      int
	payload []byte
}

// readAhead is how many sectors are read at once for small entries, because who wants one
// wants those behind it: a node that starts, or a follower that is far behind.
const readAhead = 128

// load returns what is at a place of a segment.
func (l *Log) load(segment uint64, at place) ([]byte, error) {
	w := l.window.Load()
	if w == nil || w.segment != segment || at.at < w.at || at.at+at.size > w.at+len(w.payload) {
		var err error
		if w, err = l.read(segment, at); err != nil {
			return nil, err
		}
		l.window.Store(w)
	}
	return bytes.Clone(w.payload[at.at-w.at:][:at.size]), nil
}

func (l *Log) read(segment uint64, at place) (*window, error) {
	file, err := os.Open(l.path(segment))
	if err != nil {
		return nil, fmt.Errorf("wal: %w", err)
	}
	defer file.Close()
	first := at.at / payloadSize
	need := sectorsFor(at.at%payloadSize + at.size)
	sectors := need
	if need <= readAhead/8 {
		sectors = readAhead
	}
	text := make([]byte, sectors*sectorSize)
	n, err := file.ReadAt(text, int64(first)*sectorSize)
	if n < need*sectorSize {
		return nil, fmt.Errorf("wal: %w", err)
	}
	w := &window{segment, first * payloadSize, make([]byte, 0, len(text))}
	for i := range n / sectorSize {
		part, _, err := unseal(text[i*sectorSize:][:sectorSize], segment, first+i)
		if part == nil && i < need {
			return nil, &DamageError{l.path(segment), fmt.Sprintf("sector %d has changed since it was written: %v", first+i, err)}
		}
		if part == nil {
			break // it is not written yet, or just now
		}
		w.payload = append(w.payload, part...)
	}
	return w, nil
}

// DeleteRange takes entries off the end of the log, which is durable when it returns, or
// off its beginning. Those may be there again when the log is opened, as long as others
// are in the same segment.
func (l *Log) DeleteRange(low, high uint64) error {
	first, last := l.bounds()
	switch {
	case last == 0 || low > last || high < first:
		return nil
	case high >= last:
		if low <= first {
			low = 0 // all, and also what was compacted
		}
		if err := l.append(low, nil); err != nil {
			return err
		}
	case low > first:
		return fmt.Errorf("wal: entries %d to %d are in the middle of %d to %d", low, high, first, last)
	default:
		l.forget(high)
	}
	return l.removeUnused()
}

// forget takes the entries up to that one off the beginning.
func (l *Log) forget(high uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.segments {
		if first := min(high+1, s.end()); first > s.first {
			s.first, s.places = first, s.places[first-s.first:]
		}
	}
}

// removeUnused removes the oldest segments, as far as the log holds nothing of them.
// Those behind them say by themselves what it holds.
func (l *Log) removeUnused() error {
	l.removing.Lock()
	defer l.removing.Unlock()
	for {
		l.mu.Lock()
		s := l.segments[0]
		unused := len(l.segments) > 1 && len(s.places) == 0
		if unused {
			l.segments = l.segments[1:]
		}
		l.mu.Unlock()
		if !unused {
			return nil
		}
		if err := l.remove(s.number); err != nil {
			return fmt.Errorf("wal: %w", err)
		}
	}
}

// Close releases the files. It may be called once.
func (l *Log) Close() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.ahead != nil {
		<-l.ahead
	}
	return l.file.Close()
}
