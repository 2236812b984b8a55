package changes

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/platform"
)

// Rewrite calls edit for every entry, oldest first, and replaces the files in which edit changed one. Entries that are left
// without records are removed, and damaged files are skipped. [Log.Append] waits only while the newest file is edited, or while a file is replaced.
func (l *Log) Rewrite(edit func(*iam.HistoryEntry) (changed bool)) error {
	for _, behind := range l.listFiles() {
		if err := l.rewriteFile(behind, edit); err != nil {
			return err
		}
	}
	return nil
}

// rewriteFile edits a file as it is now, not as it was listed: it may have grown since. It also removes the trimmed entries
// and measures the file.
func (l *Log) rewriteFile(behind iam.Index, edit func(*iam.HistoryEntry) bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		n, exists := l.findLocked(behind)
		if !exists {
			return nil
		}
		if l.segments[n].damage != nil {
			l.segments[n].usage = newUsage()
			return nil
		}
		s, edits, newest := l.snapshotLocked(n), l.edits, n == len(l.segments)-1
		if !newest { // nothing is appended to it
			l.mu.Unlock()
		}
		b, used, changed, err := s.edit(edit)
		if !newest {
			l.mu.Lock()
		}
		if n, exists = l.findLocked(behind); !exists || l.edits != edits {
			continue
		}
		if platform.IsShortage(err) { // the file keeps its share, or it would be removed
			return err
		}
		if err == nil && changed {
			return l.replaceLocked(n, b, used)
		}
		l.segments[n].usage = used
		if err != nil && l.verifyLocked(n) {
			return nil
		}
		return err
	}
}

// edit returns the entries as edit leaves them, and whether they differ from the stored ones. A file that cannot be read counts
// for no account, so that it is removed when it is the oldest file of a full log.
func (s snapshot) edit(edit func(*iam.HistoryEntry) bool) (b []byte, used usage, changed bool, err error) {
	all, err := s.entries()
	s.computing.begin()
	defer s.computing.end()
	used = newUsage()
	for i := 0; i < len(all) && err == nil; i++ {
		e := &all[i]
		if s.isTrimmed(*e) {
			changed = true
			continue
		}
		changed = edit(e) || changed
		if !e.IsEmpty() {
			b, err = used.appendEntry(b, e)
		}
	}
	return b, used, changed, err
}

// replaceLocked gives a file new content. An empty file between two others is removed: the file before it then covers its indexes.
func (l *Log) replaceLocked(n int, b []byte, used usage) error {
	f, newest := &l.segments[n], n == len(l.segments)-1
	l.edits++
	if len(b) == 0 && n > 0 && !newest {
		return l.remove(n)
	}
	whole := b
	if newest {
		end, err := l.checkpointEntry()
		if err = errors.Join(err, l.close()); err != nil {
			return err
		}
		whole = slices.Concat(b, end) // the last entry may be gone
	}
	f.synced = min(f.synced, int64(len(b))) // true of the old and the new file
	if err := l.saveManifest(); err != nil {
		return err
	}
	if err := l.progress.Write(l.segmentPath(f.prevIndex), whole); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	f.size, f.synced, f.usage = int64(len(b)), int64(len(b)), used
	f.dropIndex()
	if err := os.Chtimes(l.segmentPath(f.prevIndex), f.last, f.last); err != nil {
		return fmt.Errorf("history: %w", err)
	}
	if newest {
		return l.checkpointLocked()
	}
	return nil
}
