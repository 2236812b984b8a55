package private

import (
	"os"
	"path/filepath"
	"syscall"
)

// maxSerialSyncs covers the write of one key, for which threads would cost more time than they save.
const maxSerialSyncs = 8

// unsynced has the paths of the files and folders whose changes must be durable before the next step of a write.
type unsynced map[string]bool

// makeFolders creates a private folder and the missing folders above it.
func (u unsynced) makeFolders(dir string) error {
	parent := filepath.Dir(dir)
	err := syscall.Mkdir(dir, 0o700)
	if err == syscall.ENOENT && dir != parent {
		if err := u.makeFolders(parent); err != nil {
			return err
		}
		err = syscall.Mkdir(dir, 0o700)
	}
	if err == syscall.EEXIST {
		return nil
	}
	u[parent] = true
	return os.NewSyscallError("mkdir", err)
}

// flush syncs each path once. The first sync commits the file system's journal for all changes, so the others write little.
func (b *Backend) flush(paths unsynced) error {
	failures := make(chan error, len(paths))
	flushPath := func(path string) {
		if err := b.disk.SyncNearest(path); err != nil {
			failures <- err
		}
	}
	if len(paths) > maxSerialSyncs {
		forEachKey(paths, flushPath)
	} else {
		for path := range paths {
			flushPath(path)
		}
	}
	close(failures)
	return <-failures
}
