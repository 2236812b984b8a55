package raft

import (
	"crypto/rand"
	"encoding/base32"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/doorward/doorward/internal/durable"
	"github.com/doorward/doorward/internal/filelock"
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

// LockDirectory keeps nodes from using a data directory until the lock is closed. It also returns the path of the lock's file.
func LockDirectory(dir string) (lock *filelock.Lock, path string, err error) {
	lock, err = lockDirectory(dir)
	return lock, filepath.Join(dir, lockFile), err
}

// IsDataDirectory reports whether a node has used a directory.
func IsDataDirectory(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, idFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// lockDirectory makes this process the only one to use dir until the lock is
// closed, which the kernel does for a process that dies.
func lockDirectory(dir string) (*filelock.Lock, error) {
	path := filepath.Join(dir, lockFile)
	lock, err := filelock.Try(path)
	if errors.Is(err, filelock.ErrLocked) {
		holder, _ := os.ReadFile(path)
		return nil, fmt.Errorf("%w: %s is locked (by process %.32s)", ErrInUse, path, strings.TrimSpace(string(holder)))
	}
	if err == nil {
		// The number only helps a person to find the other process.
		err = os.WriteFile(path, fmt.Appendln(nil, os.Getpid()), 0o600)
	}
	if err != nil {
		return nil, fmt.Errorf("raft: %w", errors.Join(err, lock.Close()))
	}
	return lock, nil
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
	} else if !os.IsNotExist(err) {
		return "", fmt.Errorf("raft: %w", err)
	}
	raw := make([]byte, 16)
	rand.Read(raw)
	id := idEncoding.EncodeToString(raw)
	if err := durable.Write(path, []byte(id+" "+idSum(id)+"\n")); err != nil {
		return "", err
	}
	return id, nil
}
