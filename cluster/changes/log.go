// Package changes keeps what the commands of a store have changed, in files of a node, so that changes can be looked at and taken
// back.
//
// All nodes have the same entries, because they write them as the log is applied. A [Log] has everything from one index of the
// log up to another, except the oldest entries of accounts that exceeded their share of its size (share.go).
// Entries are with the operating system once [Log.Put] returns, and on the disk after [Log.Sync]: until then the log of the store has their commands, too.
package changes

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/wire"
)

// Keep says for how long entries stay, and how large all files together may be, in bytes. Zero fields are no limit.
type Keep struct {
	Age  time.Duration
	Size int64
}

const (
	// fileSize is the size in bytes from which on a new file begins. Looking at one entry reads one file.
	fileSize = 1 << 20
	// fileTime is for how long entries go into one file, so that old ones can go.
	fileTime = 24 * time.Hour
)

// Log is the history of a node. Its methods are safe for concurrent use.
type Log struct {
	dir  string
	keep Keep
	now  func() time.Time

	mu    sync.Mutex
	files []file // oldest first
	place iam.Index
	out   *os.File // the newest file; nil: there is none, or it is not open yet
	dirty bool     // something was written since the last Sync
	spare []byte   // memory for the next Put
	added usage    // likewise
	edits int      // counts how often stored entries were replaced or cut off

	trimmed map[iam.AccountID]Trim // replaced, never modified

	wished atomic.Bool // something may be there that is to be forgotten
}

// file has the entries from behind an index up to that behind which the next file begins. Behind them, the newest has an entry
// without records that says how far the log has come. The next one is written over it.
type file struct {
	behind iam.Index
	size   int64     // of the entries
	first  time.Time // when the first and the last were proposed
	last   time.Time
	usage  usage // nil: not measured yet
}

// New returns the log in a folder, which [Log.Open] opens.
func New(dir string, keep Keep) *Log {
	return &Log{dir: dir, keep: keep, now: time.Now, added: usage{}}
}

func (l *Log) name(behind iam.Index) string {
	return filepath.Join(l.dir, fmt.Sprintf("changes-%016d", behind))
}

// Open makes the log ready to go on. The process has to own the folder. What a crash has left incomplete is cut off.
func (l *Log) Open() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := os.MkdirAll(l.dir, 0o700); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	names, err := filepath.Glob(filepath.Join(l.dir, "changes-*"))
	if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	slices.Sort(names)
	l.files, l.place = nil, 0
	l.wished.Store(len(names) > 0)
	for _, name := range names {
		var f file
		info, err := os.Stat(name)
		if err != nil {
			return fmt.Errorf("history: %w", err)
		}
		if _, err := fmt.Sscanf(filepath.Base(name), "changes-%d", &f.behind); err != nil || name != l.name(f.behind) {
			continue
		}
		f.size, f.first, f.last = info.Size(), info.ModTime(), info.ModTime()
		l.files = append(l.files, f)
	}
	return errors.Join(l.mend(), l.loadTrimmed())
}

// mend finds out where the newest file ends.
func (l *Log) mend() error {
	if len(l.files) == 0 {
		return nil
	}
	f := &l.files[len(l.files)-1]
	b, err := os.ReadFile(l.name(f.behind))
	if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	l.place, f.size = f.behind, 0
	for rest := b; len(rest) > 0; {
		e, next, err := wire.DecodeHistory(rest)
		if err != nil {
			break
		}
		if f.size == 0 {
			f.first = e.Time.Go()
		}
		if l.place = e.Index; len(e.Changed) > 0 {
			f.size, f.last = int64(len(b)-len(next)), e.Time.Go()
		}
		rest = next
	}
	return nil
}

// Reach returns from behind which index up to which one the log has everything.
func (l *Log) Reach() (behind, to iam.Index) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.reach()
}

func (l *Log) reach() (behind, to iam.Index) {
	if len(l.files) == 0 { // nothing was changed so far
		return 0, l.place
	}
	return l.files[0].behind, l.place
}

// Put adds what was changed behind one index up to another. What the log has is passed over, and so is what comes behind a gap.
// After an error the entries are missing, and there is a gap.
func (l *Log) Put(behind, to iam.Index, entries []iam.HistoryEntry) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if behind > l.place || to <= l.place {
		return nil
	}
	b := l.spare[:0]
	var err error
	var first, last iam.Time
	clear(l.added)
	for _, e := range entries {
		if e.Index <= l.place || len(e.Changed) == 0 {
			continue
		}
		if b, err = l.added.appendEntry(b, &e); err != nil {
			return err
		}
		if last = e.Time; first == 0 {
			first = e.Time
		}
	}
	if cap(b) <= fileSize {
		l.spare = b
	}
	if len(b) > 0 {
		if err := l.write(b, first.Go(), last.Go()); err != nil {
			return err
		}
		l.files[len(l.files)-1].usage.add(l.added)
	}
	l.place = to
	if slices.ContainsFunc(entries, isWish) {
		l.wished.Store(true)
	}
	return nil
}

// write adds whole entries to the newest file, or to a new one.
func (l *Log) write(b []byte, first, last time.Time) error {
	if n := len(l.files); n == 0 || l.files[n-1].size >= fileSize || first.Sub(l.files[n-1].first) > fileTime && l.files[n-1].size > 0 {
		if err := l.begin(); err != nil {
			return err
		}
	}
	f := &l.files[len(l.files)-1]
	if err := l.reopen(f); err != nil {
		return err
	}
	if _, err := l.out.WriteAt(b, f.size); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	if f.size == 0 {
		f.first = first
	}
	f.size, f.last, l.dirty = f.size+int64(len(b)), last, true
	return nil
}

// reopen makes the newest file ready to be written.
func (l *Log) reopen(newest *file) (err error) {
	if l.out == nil {
		if l.out, err = os.OpenFile(l.name(newest.behind), os.O_WRONLY, 0o600); err != nil {
			return fmt.Errorf("history: %w", err)
		}
	}
	return nil
}

// begin starts a file behind the last entry. The first one of a log reaches back to where the store began.
func (l *Log) begin() error {
	if len(l.files) == 0 {
		return l.beginAt(0)
	}
	return l.beginAt(l.place)
}

func (l *Log) beginAt(behind iam.Index) error {
	if err := l.close(); err != nil {
		return err
	}
	out, err := os.OpenFile(l.name(behind), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	l.out, l.files = out, append(l.files, file{behind: behind, first: l.now(), last: l.now(), usage: usage{}})
	return l.prune()
}

// close ends the newest file. Its time on the disk becomes that of its last entry.
func (l *Log) close() error {
	if l.out == nil {
		return nil
	}
	f := l.files[len(l.files)-1]
	err := errors.Join(l.out.Sync(), l.out.Close(), os.Chtimes(l.name(f.behind), f.last, f.last))
	if l.out = nil; err != nil {
		return fmt.Errorf("history: %w", err)
	}
	return nil
}

// prune removes the oldest files while they have expired, or hold only entries that exceed the shares of their accounts. The
// newest file stays.
func (l *Log) prune() error {
	for len(l.files) > 1 {
		f := l.files[0]
		if expired := l.keep.Age > 0 && l.now().Sub(f.last) > l.keep.Age; !expired && !l.excess().covers(f.usage) {
			return nil
		}
		if err := l.remove(0); err != nil {
			return err
		}
	}
	return nil
}

// Sync returns once everything is on the disk, and removes the entries that are beyond the limits.
func (l *Log) Sync() error {
	return errors.Join(l.flush(), l.trim())
}

func (l *Log) flush() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := len(l.files); n > 0 && l.keep.Age > 0 && l.files[n-1].size > 0 && l.now().Sub(l.files[n-1].last) > l.keep.Age {
		if err := l.begin(); err != nil {
			return err
		}
	}
	if l.dirty && l.out != nil {
		if err := l.out.Sync(); err != nil {
			return fmt.Errorf("history: %w", err)
		}
		l.dirty = false
	}
	return l.prune()
}

// Mark notes on the disk how far the log has come. It is called before the log of the store is shortened.
func (l *Log) Mark() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.mark()
}

// end is the entry behind the others that says how far the log has come.
func (l *Log) end() ([]byte, error) {
	mark, err := wire.AppendHistory(nil, iam.HistoryEntry{Index: l.place, Time: iam.At(l.now())})
	if err != nil {
		return nil, fmt.Errorf("history: %w", err)
	}
	return mark, nil
}

func (l *Log) mark() error {
	mark, err := l.end()
	if err != nil {
		return err
	}
	if len(l.files) == 0 {
		if err := l.begin(); err != nil {
			return err
		}
	}
	f := &l.files[len(l.files)-1]
	if err := l.reopen(f); err != nil {
		return err
	}
	if _, err := l.out.WriteAt(mark, f.size); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	if err := l.out.Sync(); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	l.dirty = false
	return nil
}

// Close notes how far the log has come. It may be called again.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.out == nil {
		return nil
	}
	return errors.Join(l.mark(), l.close())
}

// Rewind takes off what is behind an index: the log of the store is about to replay it, or has lost it.
func (l *Log) Rewind(to iam.Index) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.place <= to {
		return nil
	}
	l.edits++
	if err := errors.Join(l.close(), l.rewindTrimmed(to)); err != nil {
		return err
	}
	for n := len(l.files) - 1; n >= 0 && l.files[n].behind >= to; n-- {
		if err := l.remove(n); err != nil {
			return err
		}
	}
	l.place = to
	if len(l.files) == 0 {
		return l.beginAt(to)
	}
	f := &l.files[len(l.files)-1]
	b, err := os.ReadFile(l.name(f.behind))
	if err != nil {
		return fmt.Errorf("history: %w", err)
	}
	size := int64(0)
	for rest := b[:min(int64(len(b)), f.size)]; len(rest) > 0; size = f.size - int64(len(rest)) {
		e, next, err := wire.DecodeHistory(rest)
		if err != nil {
			return fmt.Errorf("history: %w", err)
		}
		if e.Index > to {
			break
		}
		rest = next
	}
	if f.size, f.usage = size, nil; os.Truncate(l.name(f.behind), size) != nil {
		return fmt.Errorf("history: cannot truncate %s", l.name(f.behind))
	}
	return nil
}

func (l *Log) remove(n int) error {
	if err := os.Remove(l.name(l.files[n].behind)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("history: %w", err)
	}
	l.files = slices.Delete(l.files, n, n+1)
	return nil
}

// Begin has the log begin behind an index, without what it had: no node has what is between.
func (l *Log) Begin(behind iam.Index) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.beginBehind(behind)
}

func (l *Log) beginBehind(index iam.Index) error {
	l.edits++
	if err := errors.Join(l.close(), l.saveTrimmed(nil)); err != nil {
		return err
	}
	for len(l.files) > 0 {
		if err := l.remove(0); err != nil {
			return err
		}
	}
	l.place = index
	return l.beginAt(index)
}
