package embed

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// ErrInUse means that another process is using the state directory.
var ErrInUse = errors.New("it is used by another sidecar or gateway: stop that process, or set state to another directory")

// lockState takes an exclusive lock on a state directory until the file is closed or the process exits. The lock also
// works between containers. It returns no file if the file system does not support locks, or if the directory is not
// writable, as after a disk failure: the host then cannot overwrite anything.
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
