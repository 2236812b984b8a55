package audit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/durable"
)

// StoreDir returns the directory of the cluster's audit log within the directory of a node's local log.
func StoreDir(dir string) string { return filepath.Join(dir, "store") }

// storeMark is a marker file in the directory of a node's local log. It indicates that the cluster's log must
// also be present. Older builds did not have that log.
const storeMark = "audit-store"

// Store holds the cluster's audit log in a node's local files. All nodes have the same records and hashes,
// because they derive them from the Raft log.
//
// A record has been written to the operating system when [Store.Put] returns, and is durable after [Store.Sync].
// Until then the Raft log also holds it: the owner must call Sync before compacting that log, and Rewind before
// replaying it.
type Store struct {
	dir  string
	keep Keep
	log  *Log
	lost error // sticky fsync error: the data may not be durable even if a later fsync succeeds

	syncing sync.Mutex // held by Sync and Close
	closed  bool

	index index
}

// NewStore returns the cluster's audit log within the directory of a node's local log. [Store.Open] opens it.
func NewStore(dir string, keep Keep) *Store { return &Store{dir: StoreDir(dir), keep: keep} }

// Open prepares the log for appending after its last record. The process must hold the lock on the data
// directory.
func (s *Store) Open() error {
	names, err := segments(s.dir)
	if err != nil {
		return err
	}
	if len(names) > 0 {
		if err := recoverTail(names[len(names)-1]); err != nil {
			return err
		}
	}
	if err := s.keep.limitSize(filepath.Dir(s.dir), new(durable.Progress)); err != nil { // the node's earlier local log
		return err
	}
	if s.log, err = Open(s.dir, "", s.keep); err != nil {
		return err
	}
	s.closed = false
	s.index.reset()
	return writeStoreMark(filepath.Dir(s.dir))
}

func writeStoreMark(dir string) error {
	if err := durable.Create(filepath.Join(dir, storeMark), nil); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("audit: %w", err)
	}
	return nil
}

// recoverTail truncates the unreadable lines that a power failure left at the end of a file.
func recoverTail(name string) error {
	for {
		end, err := readTail(name)
		if !errors.Is(err, errNoEntry) {
			return err
		}
		if err := os.Truncate(name, end.size-end.line); err != nil {
			return fmt.Errorf("audit: %w", err)
		}
	}
}

// Place returns the position of the last record.
func (s *Store) Place() iam.AuditHead {
	sequence, hash := s.log.Head()
	return iam.AuditHead{Sequence: sequence, Hash: hash}
}

// Put appends ordered records, skipping duplicates and records after a gap. If the first record has no text and
// is beyond the end of the log, the log restarts after it. After a write error, the records stay buffered and
// the next call retries.
func (s *Store) Put(records []iam.AuditRecord) error {
	if len(records) > 0 && records[0].Text == nil {
		if err := s.restartAfter(records[0].AuditHead); err != nil {
			return err
		}
		records = records[1:]
	}
	if err := s.log.put(records); err != nil {
		return err
	}
	s.log.disk.Lock()
	defer s.log.disk.Unlock()
	return s.log.flush(false)
}

func (l *Log) put(records []iam.AuditRecord) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	known := l.sequence
	for _, r := range records {
		switch {
		case r.Sequence <= l.sequence:
			continue
		case r.Sequence > l.sequence+1 || len(l.pending) > maxPending:
			return nil
		case l.sequence == known && (iam.AuditHead{Sequence: known, Hash: l.hash}).Next(r.Text) != r.AuditHead:
			return fmt.Errorf("audit: record %d of the cluster does not continue the hash chain in %s: move that directory elsewhere and retain it", r.Sequence, l.dir)
		}
		l.sequence, l.hash = r.Sequence, r.Hash
		l.pending = appendEntry(l.pending, r)
	}
	return nil
}

func appendEntry(b []byte, r iam.AuditRecord) []byte {
	b = append(append(b, `{"hash":"`...), Hash(r.Hash).String()...)
	return append(append(append(b, `","record":`...), r.Text...), "}\n"...)
}

// restartAfter restarts the log after place if its last record is earlier. Existing files are moved to a separate
// directory.
func (s *Store) restartAfter(place iam.AuditHead) error {
	last := s.Place().Sequence
	if last >= place.Sequence {
		return nil
	}
	defer s.index.reset()
	return s.log.reopen(func() error {
		if last > 0 {
			if err := os.Rename(s.dir, fmt.Sprintf("%s-until-%d", s.dir, last)); err != nil {
				return err
			}
		}
		if err := os.MkdirAll(s.dir, 0o700); err != nil {
			return err
		}
		return writeBeginning(s.dir, beginning{place.Sequence, Hash(place.Hash).String()}, &s.log.progress)
	})
}

// Rewind truncates all records after a sequence number, because they are about to be replayed.
func (s *Store) Rewind(to uint64) error {
	if s.Place().Sequence <= to {
		return nil
	}
	defer s.index.reset()
	return s.log.reopen(func() error { return truncateAfter(s.dir, to) })
}

// reopen runs change on the files while writes are blocked, then resumes after the last remaining record.
func (l *Log) reopen(change func() error) error {
	l.disk.Lock()
	defer l.disk.Unlock()
	if err := l.flush(true); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.changeFilesLocked(change); err != nil {
		l.broken = fmt.Errorf("%w; check the disk, and restart this node", err)
		l.err = l.broken
	}
	return l.broken
}

func (l *Log) changeFilesLocked(change func() error) error {
	if err := errors.Join(l.file.Close(), change(), tidy(l.dir)); err != nil {
		return err
	}
	l.file = nil
	names, err := segments(l.dir)
	if err != nil {
		return err
	}
	return l.goOn(names)
}

func truncateAfter(dir string, last uint64) error {
	names, err := segments(dir)
	if err != nil {
		return err
	}
	for i := len(names) - 1; i >= 0; i-- {
		first, err := firstOf(names[i])
		if err != nil {
			return err
		}
		if first <= last {
			return truncateLines(names[i], last-first+1)
		}
		if err := os.Remove(names[i]); err != nil {
			return err
		}
	}
	return nil
}

// cutFile truncates a file to its first count lines. The rest of the file may be unreadable.
func truncateLines(name string, count uint64) error {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	size := int64(0)
	_, err = lines(f, func(text []byte) error {
		if count == 0 {
			return errEnough
		}
		count--
		size += int64(len(text)) + 1
		return nil
	})
	if err != nil && !errors.Is(err, errEnough) {
		return err
	}
	return f.Truncate(size)
}

// Sync returns once all records that Put accepted are durable.
func (s *Store) Sync() error {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	if s.lost != nil || s.closed {
		return s.lost
	}
	l := s.log
	l.disk.Lock()
	err := l.flush(false)
	full, file := l.full, l.file
	l.full = nil
	l.disk.Unlock()
	if err != nil {
		return err
	}
	for _, f := range full {
		err = errors.Join(err, f.Sync(), f.Close())
	}
	if err = errors.Join(err, file.Sync()); err != nil && !errors.Is(err, fs.ErrClosed) {
		s.lost = fmt.Errorf("audit: %w; restart this node", err)
	}
	if _, err := os.Stat(file.Name()); errors.Is(err, fs.ErrNotExist) { // writes to a deleted file succeed
		return fmt.Errorf("audit: %s was deleted or moved; restart this node", file.Name())
	}
	return s.lost
}

// IsProgressing reports whether a sync that [Store.Put] may wait for has returned since the last call.
func (s *Store) IsProgressing() bool { return s.log.progress.HasAdvanced() }

// Err returns the error of the last write, or nil if it succeeded.
func (s *Store) Err() error { return s.log.Err() }

// Close writes pending records and closes the files. It is idempotent.
func (s *Store) Close() error {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	if s.log == nil || s.closed {
		return nil
	}
	s.closed = true
	return s.log.Close()
}

// Read returns up to limit entries after a sequence number, oldest first.
func (s *Store) Read(after uint64, limit int) ([]Entry, error) { return Read(s.dir, after, limit) }

// Since returns about size bytes of records after a sequence number, oldest first. If the log starts later, the
// first record has no text and marks the start.
func (s *Store) Since(after uint64, size int) (records []iam.AuditRecord, err error) {
	b, head, err := readBeginning(s.dir)
	if err != nil {
		return nil, err
	}
	if b.Sequence > after {
		records = append(records, iam.AuditRecord{AuditHead: iam.AuditHead{Sequence: b.Sequence, Hash: head}})
		after = b.Sequence
	}
	for size > 0 {
		entries, err := s.Read(after, 1000)
		if err != nil || len(entries) == 0 {
			return records, err
		}
		for _, e := range entries {
			hash, err := ParseHash(e.Hash)
			if err != nil {
				return nil, err
			}
			after++
			size -= len(e.Record)
			records = append(records, iam.AuditRecord{AuditHead: iam.AuditHead{Sequence: after, Hash: hash}, Text: e.Record})
		}
	}
	return records, nil
}

// Newest returns about size bytes of the newest records. Unless they start at the first record ever written,
// they are preceded by a record without text that marks their start.
func (s *Store) Newest(size int64) ([]iam.AuditRecord, error) {
	names, err := segments(s.dir)
	if err != nil {
		return nil, err
	}
	for i := len(names) - 1; i >= 0; i-- {
		info, err := os.Stat(names[i])
		if err != nil {
			return nil, err
		}
		if size -= info.Size(); size >= 0 {
			continue
		}
		begin, err := entryAt(names[i], -size)
		if err != nil {
			return nil, err
		}
		records, err := s.Since(begin.Sequence, 1<<62)
		return append([]iam.AuditRecord{{AuditHead: begin}}, records...), err
	}
	return s.Since(0, 1<<62)
}

// entryAt returns the position of the first complete line after an offset or, if there is none, of the last line.
func entryAt(name string, offset int64) (place iam.AuditHead, err error) {
	f, err := os.Open(name)
	if err != nil {
		return place, err
	}
	defer f.Close()
	if _, err := f.Seek(offset, 0); err != nil {
		return place, err
	}
	part := true
	_, err = lines(f, func(text []byte) error {
		if part {
			part = false
			return nil
		}
		e, r, err := parse(text)
		if err != nil {
			return err
		}
		hash, err := ParseHash(e.Hash)
		place = iam.AuditHead{Sequence: r.Sequence, Hash: hash}
		return errors.Join(err, errEnough)
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	if err == nil && place.Sequence == 0 {
		end, err := readTail(name)
		return iam.AuditHead{Sequence: end.sequence, Hash: end.hash}, err
	}
	return place, err
}
