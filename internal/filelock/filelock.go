// Package filelock takes exclusive advisory locks on files. They also work between containers, and the kernel
// releases them when the process exits.
package filelock

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/doorward/doorward/internal/platform"
)

// ErrLocked means that the lock is already held. It wraps the error of the system call.
var ErrLocked = fmt.Errorf("another process is using it: %w", syscall.EWOULDBLOCK)

// Lock is a lock that is held.
type Lock struct{ file *os.File }

// Try locks the file at path, which it creates if necessary, or returns [ErrLocked].
// Other errors are an [*os.PathError] from opening the file, or an [*os.SyscallError] from locking it.
func Try(path string) (*Lock, error) { return lock(path, false) }

// Wait is like [Try], but waits until the lock is free.
func Wait(path string) (*Lock, error) { return lock(path, true) }

func lock(path string, wait bool) (*Lock, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	switch err := platform.Lock(file, wait); {
	case errors.Is(err, syscall.EWOULDBLOCK):
		return nil, errors.Join(ErrLocked, file.Close())
	case err != nil:
		return nil, errors.Join(os.NewSyscallError("flock "+path, err), file.Close())
	}
	return &Lock{file}, nil
}

// Close releases the lock. It does nothing if l is nil.
func (l *Lock) Close() error {
	if l == nil {
		return nil
	}
	// Closing the file is not enough: a child process shares it between fork and exec.
	return errors.Join(platform.Unlock(l.file), l.file.Close())
}
