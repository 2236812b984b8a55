// Package durable writes changes of files and folders to the disk, so that they survive a power failure.
//
// The crash test removes each call of a function whose name begins with "sync" in turn, and expects to lose data. A call
// whose removal it cannot detect has a comment that begins with "Not observable".
package durable

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Syncer writes an open file or folder to the disk. The zero value calls fsync.
type Syncer func(*os.File) error

// Off is the [Syncer] for scratch data. It only closes a copy of the descriptor, because NFS reports failed writes then.
func Off(f *os.File) error {
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return err
	}
	return unix.Close(fd)
}

// SyncFile syncs the content and attributes of a file, or the names and attributes of a folder.
func (s Syncer) SyncFile(f *os.File) error {
	if s != nil {
		return s(f)
	}
	err := f.Sync()
	if errors.Is(err, syscall.EINVAL) && isFolder(f) { // network file systems change folders synchronously instead
		return nil
	}
	return err
}

func isFolder(f *os.File) bool {
	info, err := f.Stat()
	return err == nil && info.IsDir()
}

// OpenFile opens a private file or a folder. It saves the system calls with which package os tries to add them to its poller.
func OpenFile(name string, flags int) (*os.File, error) {
	for {
		fd, err := unix.Open(name, flags|unix.O_CLOEXEC, 0o600)
		if err == nil {
			return os.NewFile(uintptr(fd), name), nil
		}
		if err != unix.EINTR {
			return nil, &fs.PathError{Op: "open", Path: name, Err: err}
		}
	}
}

// SyncPath is [Syncer.SyncFile] for a path.
func (s Syncer) SyncPath(name string) error {
	f, err := OpenFile(name, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer f.Close()
	return s.SyncFile(f)
}

// SyncFileSystem syncs every change of the file system that has a folder. A [Syncer] that is set gets only that folder.
func (s Syncer) SyncFileSystem(dir string) error {
	f, err := OpenFile(dir, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer f.Close()
	if s != nil {
		return s(f)
	}
	return syncFileSystem(f)
}

// SyncNearest syncs a folder. If the folder has been removed, it syncs that removal instead.
func (s Syncer) SyncNearest(dir string) error {
	for {
		err := s.SyncPath(dir)
		if !IsMissing(err) || dir == filepath.Dir(dir) {
			return err
		}
		dir = filepath.Dir(dir)
	}
}

// IsMissing reports whether an error means that a path names no file.
func IsMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ENAMETOOLONG)
}

// MakeFolders creates a private folder and the missing folders above it, and syncs their names.
func (s Syncer) MakeFolders(dir string) error {
	err := os.Mkdir(dir, 0o700)
	if errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		if err := s.MakeFolders(filepath.Dir(dir)); err != nil {
			return err
		}
		err = os.Mkdir(dir, 0o700)
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	// Not observable: ext4 and XFS commit a new folder together with the first file that is synced in it.
	return s.SyncPath(filepath.Dir(dir))
}

// WriteFile is [Syncer.Replace] for a path.
func (s Syncer) WriteFile(name string, content []byte) error {
	dir, err := os.OpenRoot(filepath.Dir(name))
	if err != nil {
		return err
	}
	defer dir.Close()
	return s.Replace(dir, filepath.Base(name), "@temp"+rand.Text(), content)
}

// Replace replaces a file in an existing folder of root, by way of an unused name in that folder. Readers and a crash see the old or
// the new content.
func (s Syncer) Replace(root *os.Root, name, tempName string, content []byte) error {
	temp := filepath.Join(filepath.Dir(name), tempName)
	err := s.create(root, temp, content)
	if err == nil {
		err = root.Rename(temp, name)
	}
	if err != nil {
		_ = root.Remove(temp)
		return err
	}
	dir, err := root.Open(filepath.Dir(name))
	if err != nil {
		return err
	}
	defer dir.Close()
	return s.SyncFile(dir)
}

func (s Syncer) create(root *os.Root, name string, content []byte) error {
	f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.Write(content); err != nil {
		return err
	}
	return s.SyncFile(f)
}
