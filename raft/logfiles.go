package raft

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	hraft "github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/raft/wal"
)

// What the entries of a log are kept in. The term and the vote are in the bolt file in
// any case.
const (
	LogWAL  = "wal"  // segment files (package wal): one sync for each append
	LogBolt = "bolt" // the bolt file: two
)

// keyLog in the bolt file says that the entries are in segment files, in that layout. A
// build that knows of none refuses a file with a key that it does not know. Otherwise it
// would begin an empty log, and so forget what this node has acknowledged.
const (
	keyLog    = "doorward log"
	walLayout = 1
)

// firstSegment is how many bytes the first segment file has at most: a new node waits until
// it is on the disk.
const firstSegment = 1 << 20

// copyBatch is how many entries are converted at a time.
const copyBatch = 64

// logFiles are what a data directory keeps the term, the vote and the log in.
type logFiles struct {
	kind    string                // of the log
	bolt    *raftboltdb.BoltStore // the term and the vote
	entries entryStore            // the log, perhaps in bolt too
}

// entryStore keeps log entries, and notices when they have changed.
type entryStore interface {
	hraft.LogStore
	io.Closer
}

// openLogFiles opens the files of a directory. A new one gets a log of that kind, or
// LogWAL.
func openLogFiles(dir, kind string, segmentSize int) (*logFiles, error) {
	path := filepath.Join(dir, logFile)
	if err := checkFile(path); err != nil {
		return nil, err
	}
	bolt, err := openBolt(path)
	if err != nil {
		return nil, fmt.Errorf("raft: %w", &fs.PathError{Op: "open", Path: path, Err: err}) // checkFile has found no damage
	}
	f := &logFiles{bolt: bolt, entries: boltLog{bolt}}
	has, err := f.has(dir)
	if err != nil {
		return nil, errors.Join(&CorruptError{path, err.Error(), logRemedy}, f.Close())
	}
	if f.kind = cmp.Or(has, kind, LogWAL); f.kind == LogBolt {
		return f, os.RemoveAll(filepath.Join(dir, walDir)) // a conversion may have left it
	}
	log, err := openSegments(dir, bolt, segmentSize)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	f.entries = log
	return f, nil
}

func openBolt(path string) (*raftboltdb.BoltStore, error) {
	return raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{
		Timeout:         time.Second,
		NoFreelistSync:  true, // the freelist would be rewritten at every append
		FreelistType:    bbolt.FreelistMapType,
		InitialMmapSize: 1 << 30,
	}})
}

// has returns the kind of log that a directory has, empty if it is new.
func (f *logFiles) has(dir string) (string, error) {
	stable := stableStore{store: f.bolt}
	switch layout, err := stable.GetUint64([]byte(keyLog)); {
	case err == nil && layout != walLayout:
		return "", fmt.Errorf("the log has layout %d, which this build does not support", layout)
	case err != errNotFound:
		return LogWAL, err
	}
	if last, err := f.bolt.LastIndex(); err != nil || last > 0 {
		return LogBolt, err
	}
	if _, err := stable.get(keyTerm); err != errNotFound {
		return LogBolt, err
	}
	// Segments alone are the work of a process that ended right then, or all that is left.
	if !isMissing(filepath.Join(dir, walDir)) {
		return LogWAL, nil
	}
	return "", nil
}

// openSegments opens the segment files of a directory, and makes them the first time.
func openSegments(dir string, bolt *raftboltdb.BoltStore, segmentSize int) (*wal.Log, error) {
	folder := filepath.Join(dir, walDir)
	if _, err := bolt.Get([]byte(keyLog)); err != nil {
		if err := wal.Create(folder, min(segmentSize, firstSegment)); err != nil {
			return nil, fmt.Errorf("raft: %w", err)
		}
		layout := binary.BigEndian.AppendUint64(nil, walLayout)
		if err := bolt.Set([]byte(keyLog), append(layout, stableSum(keyLog, layout)...)); err != nil {
			return nil, fmt.Errorf("raft: %w", err)
		}
	}
	log, err := wal.Open(folder, segmentSize)
	var damage *wal.DamageError
	if errors.As(err, &damage) {
		return nil, &CorruptError{damage.Path, damage.Detail, logRemedy}
	}
	return log, err
}

// Close closes the files.
func (f *logFiles) Close() error {
	return errors.Join(f.entries.Close(), f.bolt.Close())
}

// convert makes files with the same content, and a log of the other kind. The new bolt
// file says where the log is, so all of them take effect when it replaces the old one.
func (f *logFiles) convert(dir, kind string, segmentSize int) error {
	path := filepath.Join(dir, logFile)
	unfinished := path + ".new"
	if err := os.RemoveAll(unfinished); err != nil {
		return err
	}
	bolt, err := openBolt(unfinished)
	if err != nil {
		return err
	}
	to := &logFiles{bolt: bolt, entries: boltLog{bolt}}
	if kind == LogWAL {
		if err = os.RemoveAll(filepath.Join(dir, walDir)); err == nil {
			to.entries, err = openSegments(dir, bolt, segmentSize)
		}
	}
	if err == nil {
		err = errors.Join(f.copyTo(to), to.Close())
	}
	if err != nil {
		return errors.Join(err, bolt.Close())
	}
	return durable.Rename(unfinished, path)
}

func (f *logFiles) copyTo(to *logFiles) error {
	for _, key := range []string{keyTerm, keyVote} {
		value, err := f.bolt.Get([]byte(key))
		if err == nil {
			err = to.bolt.Set([]byte(key), value)
		} else if err.Error() == notFoundText {
			err = nil
		}
		if err != nil {
			return err
		}
	}
	first, err := f.entries.FirstIndex()
	if err != nil {
		return err
	}
	last, err := f.entries.LastIndex()
	if err != nil {
		return err
	}
	var batch []*hraft.Log
	for i := first; i != 0 && i <= last; i++ {
		log := new(hraft.Log)
		switch err := f.entries.GetLog(i, log); {
		case err == hraft.ErrLogNotFound:
			batch = nil // what is before a snapshot from elsewhere
			continue
		case err != nil:
			return err
		}
		if batch = append(batch, log); len(batch) == copyBatch || i == last {
			if err := to.entries.StoreLogs(batch); err != nil {
				return err
			}
			batch = nil
		}
	}
	return nil
}
