package embed

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/doorward/doorward/internal/filelock"
)

// ErrInUse means that another process is using the state directory.
var ErrInUse = errors.New("it is used by another sidecar or gateway: stop that process, or set state to another directory")

// lockState locks a state directory. It returns no lock if the file system does not support locks, or if the
// directory is not writable, as after a disk failure: the host then cannot overwrite anything.
func lockState(dir string) (*filelock.Lock, error) {
	path := filepath.Join(dir, "sidecar.lock")
	lock, err := filelock.Try(path)
	if errors.Is(err, filelock.ErrLocked) {
		return nil, fmt.Errorf("%s: %w", dir, ErrInUse)
	}
	_, unsupported := errors.AsType[*os.SyscallError](err)
	if _, missing := os.Stat(path); unsupported || errors.Is(err, syscall.EROFS) || errors.Is(missing, fs.ErrNotExist) {
		return lock, nil
	}
	return lock, err
}
