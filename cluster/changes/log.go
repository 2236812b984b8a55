// Package changes keeps what the commands of a store have changed, in files of a node, so that changes can be looked at and taken
// back.
//
// All nodes have the same entries, because they write them as the log is applied. A [Log] has everything from one index of the
// log up to another. Entries are with the operating system once [Log.Put] returns, and on the disk after [Log.Sync]: until then
// the log of the store has their commands, too.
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
	"github.com/doorward/doorward/internal/durable"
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

	wished atomic.Bool // something may be there that is to be forgotten
}

// file has the entries from behind an index up to that behind which the next file begins. Behind them, the newest has an entry
// without records that says how far the log has come. The next one is written over it.
type file struct {
	behind iam.Index
	size   int64     // of the entries
	first  time.Time // when the first and the last were proposed
	last   time.Time
}

// New returns the log in a folder, which [Log.Open] opens.
func New(dir string, keep Keep) *Log { return &Log{dir: dir, keep: keep, now: time.Now} }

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
	return l.mend()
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
	for _, e := range entries {
		if e.Index <= l.place || len(e.Changed) == 0 {
			continue
		}
		if b, err = wire.AppendHistory(b, e); err != nil {
			return fmt.Errorf("history: %w", err)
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
	l.out, l.files = out, append(l.files, file{behind: behind, first: l.now(), last: l.now()})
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

// prune removes the oldest files that are beyond the limits. The newest stays.
func (l *Log) prune() error {
	size := int64(0)
	for _, f := range l.files {
		size += f.size
	}
	for len(l.files) > 1 {
		f := l.files[0]
		if old := l.keep.Age > 0 && l.now().Sub(f.last) > l.keep.Age; !old && (l.keep.Size <= 0 || size <= l.keep.Size) {
			return nil
		}
		if err := l.remove(0); err != nil {
			return err
		}
		size -= f.size
	}
	return nil
}

// Sync returns once everything is on the disk, and removes what is too old.
func (l *Log) Sync() error {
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
	if err := l.close(); err != nil {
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
	if f.size = size; os.Truncate(l.name(f.behind), size) != nil {
		return fmt.Errorf("history: %s cannot be shortened", l.name(f.behind))
	}
	return nil
}

// Rewrite has edit change entries, and writes the files again in which it has. Those without records go. The log goes on meanwhile, but for the newest file.
func (l *Log) Rewrite(edit func(*iam.HistoryEntry) (changed bool)) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range slices.Clone(l.files) {
		newest := f.behind == l.files[len(l.files)-1].behind
		if !newest {
			l.mu.Unlock() // nothing writes to it any more
		}
		b, err := l.edited(f, edit)
		if !newest {
			l.mu.Lock()
		}
		if err == nil && b != nil {
			err = l.replace(f.behind, b)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // it was removed meanwhile
			return err
		}
	}
	return nil
}

// edited returns the entries of a file as edit leaves them, nil if it changes none.
func (l *Log) edited(f file, edit func(*iam.HistoryEntry) bool) (b []byte, err error) {
	all, err := l.read(f)
	changed := false
	for i := range all {
		changed = edit(&all[i]) || changed
	}
	if !changed || err != nil {
		return nil, err
	}
	b = []byte{}
	for i := range all {
		if len(all[i].Changed) == 0 {
			continue
		}
		if b, err = wire.AppendHistory(b, all[i]); err != nil {
			return nil, fmt.Errorf("history: %w", err)
		}
	}
	return b, nil
}

func (l *Log) replace(behind iam.Index, b []byte) error {
	n := slices.IndexFunc(l.files, func(f file) bool { return f.behind == behind })
	if n < 0 {
		return nil
	}
	f, newest := &l.files[n], n == len(l.files)-1
	whole := b
	if newest {
		end, err := l.end()
		if err = errors.Join(err, l.close()); err != nil {
			return err
		}
		whole = slices.Concat(b, end) // the last entry may be gone
	}
	if err := errors.Join(durable.Write(l.name(behind), whole), os.Chtimes(l.name(behind), f.last, f.last)); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	if f.size = int64(len(b)); newest {
		return l.mark()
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
	if err := l.close(); err != nil {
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
