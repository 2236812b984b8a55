package audit

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/doorward/doorward/internal/durable"
)

// Keep says which files stay. Zero fields are no limit. The newest file always stays.
type Keep struct {
	Age  time.Duration // since a file was written last
	Size int64         // of all files together, in bytes
}

// beginning is where a log begins whose first files have been removed: behind this record.
// The chain of what is left is verified from it. It is in a file beside the others.
type beginning struct {
	Sequence uint64 `json:"sequence"`
	Hash     string `json:"hash"`
}

const beginningFile = "audit-begins.json"

func readBeginning(dir string) (b beginning, head Hash, err error) {
	text, err := os.ReadFile(filepath.Join(dir, beginningFile))
	if errors.Is(err, fs.ErrNotExist) {
		return b, head, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &b)
	}
	if err == nil {
		head, err = ParseHash(b.Hash)
	}
	if err != nil {
		return b, head, fmt.Errorf("audit: %s: %w", beginningFile, err)
	}
	return b, head, nil
}

// Expire removes the files that are older than [Keep.Age]. No other method deletes by age, so that the caller can wait for a
// reliable clock.
func (s *Store) Expire(now time.Time) error {
	if s.keep.Age <= 0 {
		return nil
	}
	cutoff := now.Add(-s.keep.Age)
	return errors.Join(s.log.expire(filepath.Dir(s.dir), cutoff), s.log.expire(s.dir, cutoff))
}

// expire removes the files that were last written before a time. It releases the lock after each file, because the state machine
// waits for it.
func (l *Log) expire(dir string, cutoff time.Time) error {
	for {
		if removed, err := l.expireOldest(dir, cutoff); !removed || err != nil {
			return err
		}
	}
}

func (l *Log) expireOldest(dir string, cutoff time.Time) (removed bool, err error) {
	l.disk.Lock()
	defer l.disk.Unlock()
	names, err := segments(dir)
	if err != nil || len(names) < 2 {
		return false, err
	}
	oldest, err := os.Stat(names[0])
	if err != nil {
		return false, fmt.Errorf("audit: %w", err)
	}
	if !oldest.ModTime().Before(cutoff) {
		return false, nil
	}
	return true, remove(dir, names[0], &l.progress)
}

// limitSize removes the oldest files that exceed [Keep.Size].
func (k Keep) limitSize(dir string, progress *durable.Progress) error {
	names, err := segments(dir)
	if err != nil || k.Size <= 0 {
		return err
	}
	sizes, total := make([]int64, len(names)), int64(0)
	for i, name := range names {
		file, err := os.Stat(name)
		if err != nil {
			return fmt.Errorf("audit: %w", err)
		}
		sizes[i] = file.Size()
		total += sizes[i]
	}
	for i := 0; i < len(names)-1 && total > k.Size; i++ {
		if err := remove(dir, names[i], progress); err != nil {
			return err
		}
		total -= sizes[i]
	}
	return nil
}

// remove notes where the log begins without its first file, and then removes that file.
// If a crash comes between the two, the file no longer counts, and [Open] removes it.
func remove(dir, name string, progress *durable.Progress) error {
	end, err := readTail(name)
	if err != nil {
		return err
	}
	if err := writeBeginning(dir, beginning{end.sequence, end.hash.String()}, progress); err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	if err := os.Remove(name); err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	return progress.SyncDir(dir)
}

func writeBeginning(dir string, b beginning, progress *durable.Progress) error {
	text, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return progress.Write(filepath.Join(dir, beginningFile), append(text, '\n'))
}

// tidy removes files that a crash has left before the beginning of the log.
func tidy(dir string) error {
	b, _, err := readBeginning(dir)
	if err != nil {
		return err
	}
	names, err := files(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if first, err := firstOf(name); err == nil && first <= b.Sequence {
			if err := os.Remove(name); err != nil {
				return fmt.Errorf("audit: %w", err)
			}
		}
	}
	return nil
}
