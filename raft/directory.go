package raft

import (
	"crypto/rand"
	"encoding/base32"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/cespare/xxhash/v2"

	"github.com/doorward/doorward/internal/durable"
)

// The files of a data directory.
const (
	lockFile = "lock"
	idFile   = "server-id"
	logFile  = "raft.db" // the term and the vote, and a log of the kind LogBolt
	walDir   = "log"     // a log of the kind LogWAL
)

// ErrInUse: another process works with the data directory.
var ErrInUse = errors.New("raft: data directory is in use by another process")

// directoryLock is a locked file.
type directoryLock struct{ file *os.File }

// Close releases the lock. Closing the file is not enough: a child process shares it between fork and exec.
func (l *directoryLock) Close() error {
	return errors.Join(syscall.Flock(int(l.file.Fd()), syscall.LOCK_UN), l.file.Close())
}

// lockDirectory makes this process the only one to use dir until the lock is
// closed, which the kernel does for a process that dies.
func lockDirectory(dir string) (*directoryLock, error) {
	path := filepath.Join(dir, lockFile)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("raft: %w", err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		holder := make([]byte, 32)
		n, _ := f.Read(holder)
		f.Close()
		return nil, fmt.Errorf("%w: %s is locked (by process %s)", ErrInUse, path, strings.TrimSpace(string(holder[:n])))
	}
	// The number only helps a person to find the other process.
	if err := errors.Join(f.Truncate(0), writeAt(f, fmt.Sprintln(os.Getpid()))); err != nil {
		f.Close()
		return nil, fmt.Errorf("raft: %w", err)
	}
	return &directoryLock{f}, nil
}

func writeAt(f *os.File, text string) error {
	_, err := f.WriteAt([]byte(text), 0)
	return err
}

var idEncoding = base32.NewEncoding("0123456789abcdefghjkmnpqrstvwxyz").WithPadding(base32.NoPadding)

// serverID returns the id of the data directory, making one the first time.
//
// The id belongs to the directory and not to the host: a node whose disk was
// replaced is another node. Were it to come back under its old id, it would vote
// with an empty log and acknowledged writes could be lost.
func serverID(dir string) (string, error) {
	path := filepath.Join(dir, idFile)
	text, err := os.ReadFile(path)
	if os.IsNotExist(err) {
		return mintID(dir, path)
	}
	if err != nil {
		return "", fmt.Errorf("raft: %w", err)
	}
	id, sum, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
	if sum != idSum(id) {
		return "", &CorruptError{path, "the id does not match its checksum", logRemedy}
	}
	return id, nil
}

func idSum(id string) string { return fmt.Sprintf("%016x", xxhash.Sum64String(id)) }

func mintID(dir, path string) (string, error) {
	if _, err := os.Stat(filepath.Join(dir, logFile)); err == nil {
		return "", &CorruptError{path, "the file is missing beside an existing log", logRemedy}
	}
	raw := make([]byte, 16)
	rand.Read(raw)
	id := idEncoding.EncodeToString(raw)
	if err := durable.Write(path, []byte(id+" "+idSum(id)+"\n")); err != nil {
		return "", err
	}
	return id, nil
}
