//go:build linux

package shared

import (
	"errors"
	"io/fs"
	"path"

	"golang.org/x/sys/unix"
)

// syncFolder makes the changes of a folder's names durable.
func (r *request) syncFolder(dir folder) error {
	fd, err := dir.open(".", unix.O_RDONLY|unix.O_DIRECTORY, 0)
	if err == unix.EACCES { // a drop box cannot be opened, but syncing a new file in it commits the journal
		fd, err = dir.createUnlinked(0o600)
	}
	if err != nil {
		return err
	}
	f := toFile(fd, dir.path)
	defer f.Close()
	return r.Disk.SyncFile(f)
}

// syncNearest syncs a folder. If the folder has been removed, it syncs that removal instead. A caller who can neither
// read nor write a folder has changed nothing in it.
func (r *request) syncNearest(dir string) error {
	for ; ; dir = path.Dir(dir) {
		existing, err := r.openFolder(dir, false)
		if err == nil {
			err = r.syncFolder(existing)
			existing.close()
		}
		if errors.Is(err, fs.ErrPermission) {
			return nil
		}
		if !isMissing(err) || dir == r.bucket {
			return err
		}
	}
}

// syncFolder syncs a folder. If the folder has been removed, it syncs that removal instead.
func (st *state) syncFolder(dir string) error {
	f, err := st.Open(dir)
	for errors.Is(err, fs.ErrNotExist) && dir != "." {
		dir = path.Dir(dir)
		f, err = st.Open(dir)
	}
	if err != nil {
		return err
	}
	defer f.Close()
	return st.disk.SyncFile(f)
}
