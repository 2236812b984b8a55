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
	s.log.disk.Lock()
	defer s.log.disk.Unlock()
	return errors.Join(s.keep.prune(filepath.Dir(s.dir), now), s.keep.prune(s.dir, now))
}

// limitSize removes the oldest files that exceed [Keep.Size].
func (k Keep) limitSize(dir string) error { return Keep{Size: k.Size}.prune(dir, time.Time{}) }

// prune removes the oldest files that are beyond the limits.
func (k Keep) prune(dir string, now time.Time) error {
	names, err := segments(dir)
	if err != nil {
		return err
	}
	files := make([]fs.FileInfo, len(names))
	total := int64(0)
	for i, name := range names {
		if files[i], err = os.Stat(name); err != nil {
			return fmt.Errorf("audit: %w", err)
		}
		total += files[i].Size()
	}
	for i, name := range names[:max(0, len(names)-1)] {
		old := k.Age > 0 && now.Sub(files[i].ModTime()) > k.Age
		if !old && (k.Size <= 0 || total <= k.Size) {
			return nil
		}
		if err := remove(dir, name); err != nil {
			return err
		}
		total -= files[i].Size()
	}
	return nil
}

// remove notes where the log begins without its first file, and then removes that file.
// If a crash comes between the two, the file no longer counts, and [Open] removes it.
func remove(dir, name string) error {
	end, err := readTail(name)
	if err != nil {
		return err
	}
	if err := writeBeginning(dir, beginning{end.sequence, end.hash.String()}); err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	if err := os.Remove(name); err != nil {
		return fmt.Errorf("audit: %w", err)
	}
	return durable.SyncDir(dir)
}

func writeBeginning(dir string, b beginning) error {
	text, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return durable.Write(filepath.Join(dir, beginningFile), append(text, '\n'))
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
