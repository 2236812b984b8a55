package embed

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// ErrInUse says that another process works with the state directory.
var ErrInUse = errors.New("it is used by another sidecar or gateway: stop that process, or set state to another directory")

// lockState makes this host the only one to use a state directory until the file is closed,
// which the kernel does for a process that dies. It holds between containers too, which do not
// see each other's processes. There is no file where a host can write nothing, and so overwrites
// nothing, as after a failure of the disk, nor where the file system has no locks.
func lockState(dir string) (*os.File, error) {
	path := filepath.Join(dir, "sidecar.lock")
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		if _, missing := os.Stat(path); errors.Is(err, syscall.EROFS) || errors.Is(missing, fs.ErrNotExist) {
			return nil, nil
		}
		return nil, err
	}
	switch err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); {
	case errors.Is(err, syscall.EWOULDBLOCK):
		return nil, errors.Join(fmt.Errorf("%s: %w", dir, ErrInUse), f.Close())
	case err != nil:
		return nil, f.Close()
	}
	return f, nil
}
