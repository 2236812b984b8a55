package wal

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/platform"
)

// The files of a log are its segments, named by their numbers, which follow one another.
const (
	suffix     = ".log"
	unfinished = ".tmp" // the suffix of a segment that durable.WriteWith has not completed
)

func (l *Log) path(number uint64) string {
	return filepath.Join(l.dir, fmt.Sprintf("%016x", number)+suffix)
}

// Create begins a log in a directory, unless there is one, with a segment of that size.
func Create(dir string, segmentSize int) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("wal: %w", err)
	}
	l := &Log{dir: dir}
	numbers, err := l.list()
	if err == nil && len(numbers) == 0 {
		err = l.create(1, segmentSize/sectorSize)
	}
	if err != nil {
		return fmt.Errorf("wal: %w", err)
	}
	return durable.SyncDir(filepath.Dir(dir))
}

// Open reads the log in a directory through and makes it ready to go on. New segments
// have segmentSize bytes, or more if one append needs them. The error is a [DamageError]
// if anything is not as it was written.
func Open(dir string, segmentSize int) (*Log, error) {
	l := &Log{dir: dir, sectors: segmentSize / sectorSize}
	numbers, err := l.list()
	switch {
	case err == nil && len(numbers) == 0, errors.Is(err, os.ErrNotExist):
		return nil, &DamageError{dir, "there is no log in it"}
	case err != nil:
		return nil, fmt.Errorf("wal: %w", err)
	}
	for i, number := range numbers {
		if want := numbers[0] + uint64(i); number != want {
			return nil, &DamageError{l.path(want), "the file is missing"}
		}
		if err := l.replay(number); err != nil {
			return nil, err
		}
	}
	if err := l.resume(); err != nil {
		return nil, fmt.Errorf("wal: %w", err)
	}
	return l, nil
}

// list returns the numbers of the segments, in order, and removes what a crash left of
// one that was being made.
func (l *Log) list() (numbers []uint64, err error) {
	entries, err := os.ReadDir(l.dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		name, is := strings.CutSuffix(e.Name(), suffix)
		if number, bad := strconv.ParseUint(name, 16, 64); is && bad == nil {
			numbers = append(numbers, number)
		} else if strings.HasSuffix(e.Name(), unfinished) {
			err = errors.Join(err, os.Remove(filepath.Join(l.dir, e.Name())))
		}
	}
	return numbers, err
}

// replay puts into effect what a segment holds.
func (l *Log) replay(number uint64) error {
	text, err := os.ReadFile(l.path(number))
	if err != nil {
		return fmt.Errorf("wal: %w", err)
	}
	oldest := l.newest == nil
	l.begin(number, len(text)/sectorSize)
	if oldest {
		l.appends = max(firstAppend(text), 1) - 1
	}
	l.newest.used, l.newest.torn, err = scan(text, number, l.appends+1, func(first uint64, places []place) {
		l.appends++
		l.put(first, places)
	})
	if err == nil && oldest && number > 1 && l.newest.used == 1 {
		err = errors.New("it is empty, although older segments were already deleted")
	}
	if err != nil {
		return &DamageError{l.path(number), err.Error()}
	}
	return nil
}

// resume opens the newest segment for what comes. What was read may be in the memory of
// the system only, if the process that wrote it was killed, so it is made durable before
// anybody counts on it; what is left of an append that was cut short is removed.
func (l *Log) resume() (err error) {
	for len(l.segments) > 1 && l.newest.used == 1 { // it was made ahead
		if err := l.remove(l.newest.number); err != nil {
			return err
		}
		l.segments = l.segments[:len(l.segments)-1]
		l.newest = l.segments[len(l.segments)-1]
	}
	if l.file, err = openSegment(l.path(l.newest.number)); err != nil {
		return err
	}
	_, err = l.file.WriteAt(make([]byte, l.newest.torn*sectorSize), int64(l.newest.used)*sectorSize)
	if err := errors.Join(err, l.file.Sync(), durable.SyncDir(l.dir)); err != nil {
		return errors.Join(err, l.file.Close())
	}
	return nil
}

var zeros [1 << 18]byte

// create makes a segment of zeros, so that an append changes nothing but the content of
// the file, and the disk need not write where the file is. It gets its name when it is
// durable.
func (l *Log) create(number uint64, sectors int) error {
	return durable.WriteWith(l.path(number), func(f *os.File) error {
		_, err := f.Write(header(number, sectors))
		for left := (sectors - 1) * sectorSize; left > 0 && err == nil; left -= len(zeros) {
			_, err = f.Write(zeros[:min(left, len(zeros))])
		}
		return err
	})
}

// remove removes a segment. It is gone for good before the next one can be.
func (l *Log) remove(number uint64) error {
	return durable.Remove(l.path(number))
}

// openSegment opens a segment such that a write returns when it is durable.
func openSegment(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_WRONLY|platform.SyncData, 0)
}
