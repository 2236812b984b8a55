//go:build linux

package shared

import (
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/fault"
)

// tempPrefix starts the name of a file that is being written, and of the staging folder of an upload.
const tempPrefix = ".doorward-upload-"

const maxKey = 1024

// descriptors has a link to each open file of this process.
const descriptors = "/proc/self/fd/"

func newTempName() string { return tempPrefix + rand.Text() }

// isValidKey reports whether a key names one file or folder below its bucket, and no other key names the same.
func isValidKey(key string) bool {
	name := strings.TrimSuffix(key, "/")
	isTemporary := strings.Contains("/"+name, "/"+tempPrefix) || isSillyRenamed(key) || isVersitygwPart(key)
	return len(key) <= maxKey && fs.ValidPath(name) && name != "." && !strings.Contains(name, "\x00") && !isTemporary
}

// folder is an open directory. Its methods take a single name, and follow no symbolic link.
type folder struct {
	fd   int
	path string // begins with the bucket
}

func (f folder) close() { _ = unix.Close(f.fd) }

func (f folder) stat(name string) (stat unix.Stat_t, err error) {
	err = unix.Fstatat(f.fd, name, &stat, unix.AT_SYMLINK_NOFOLLOW)
	return stat, err
}

// describe is [folder.stat], but needs no permission for the name ".".
func (f folder) describe(name string) (stat unix.Stat_t, err error) {
	if name != "." {
		return f.stat(name)
	}
	err = unix.Fstat(f.fd, &stat)
	return stat, err
}

// open does not wait for the writer of a FIFO or for the holder of a lease.
func (f folder) open(name string, flags int, mode uint32) (int, error) {
	for {
		fd, err := unix.Openat(f.fd, name, flags|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_NOCTTY|unix.O_CLOEXEC, mode)
		if err != unix.EINTR {
			return fd, err
		}
	}
}

// enter opens a subdirectory, with O_PATH to pass through it or with O_RDONLY to list it.
func (f folder) enter(name string, flags int) (folder, error) {
	fd, err := f.open(name, flags|unix.O_DIRECTORY, 0)
	if err == unix.ENOTDIR {
		if stat, _ := f.stat(name); stat.Mode&unix.S_IFMT == unix.S_IFLNK {
			err = unix.ELOOP
		}
	}
	return folder{fd, path.Join(f.path, name)}, err
}

// procPath returns a path for the calls that take no directory. They must not follow a link at its end.
func (f folder) procPath(name string) string { return descriptors + strconv.Itoa(f.fd) + "/" + name }

// readNames returns up to limit names in any order, or all if limit is 0.
func (f folder) readNames(limit int) ([]string, error) {
	file, err := f.reopen()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	names, err := file.Readdirnames(limit)
	if err == io.EOF {
		return nil, nil
	}
	return names, err
}

// readEntries returns all entries with their types, sorted by name.
func (f folder) readEntries() ([]fs.DirEntry, error) {
	f.revalidate("")
	file, err := f.reopen()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	entries, err := file.ReadDir(0)
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, err
}

// reopen opens the folder for reading its names.
func (f folder) reopen() (*os.File, error) {
	fd, err := f.open(".", unix.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	return toFile(fd, f.procPath(".")), nil
}

// readLink returns the target of a symbolic link. The name "" stands for a link that was opened with O_PATH.
func (f folder) readLink(name string) (string, error) {
	buffer := make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(f.fd, name, buffer)
	return string(buffer[:max(n, 0)]), err
}

// readCreationTime falls back to the modification time on a file system that does not record the creation. The
// name "" stands for the folder itself.
func (f folder) readCreationTime(name string, flags int) (time.Time, error) {
	var x unix.Statx_t
	err := unix.Statx(f.fd, name, unix.AT_EMPTY_PATH|unix.AT_SYMLINK_NOFOLLOW|flags, unix.STATX_BTIME|unix.STATX_MTIME, &x)
	if err == nil && x.Mask&unix.STATX_BTIME != 0 && x.Btime.Sec != 0 {
		return time.Unix(x.Btime.Sec, int64(x.Btime.Nsec)), nil
	}
	if err != nil && err != unix.ENOSYS && err != unix.EPERM { // old kernels and some containers lack statx
		return time.Time{}, err
	}
	var stat unix.Stat_t
	err = unix.Fstatat(f.fd, name, &stat, unix.AT_EMPTY_PATH|unix.AT_SYMLINK_NOFOLLOW)
	return time.Unix(stat.Mtim.Unix()), err
}

// createUnlinked creates a file, removes its name, and returns its descriptor.
func (f folder) createUnlinked(mode uint32) (int, error) {
	name := newTempName()
	fd, err := f.open(name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL, mode)
	if err != nil {
		return -1, err
	}
	if err := unix.Unlinkat(f.fd, name, 0); err != nil {
		_ = unix.Close(fd)
		return -1, err
	}
	return fd, nil
}

// checkWritable tries to create a file, because access(2) ignores the file system IDs.
func (f folder) checkWritable() error {
	fd, err := f.createUnlinked(0o600)
	if err != nil {
		return err
	}
	return unix.Close(fd)
}

// toFile converts the result of [folder.open] for a regular file or directory.
func toFile(fd int, name string) *os.File {
	_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETFL, 0) // otherwise package os would try to poll it
	return os.NewFile(uintptr(fd), name)
}

func isFile(stat *unix.Stat_t) bool   { return stat.Mode&unix.S_IFMT == unix.S_IFREG }
func isFolder(stat *unix.Stat_t) bool { return stat.Mode&unix.S_IFMT == unix.S_IFDIR }

// isMissing reports whether an error means that a path names no object.
func isMissing(err error) bool {
	return err == unix.ENOENT || err == unix.ENOTDIR || err == unix.ENAMETOOLONG || err == errOtherSpelling
}

// openFolder opens a folder, whose path begins with the bucket. With create, it creates the missing folders below the
// bucket.
func (r *request) openFolder(dir string, create bool) (folder, error) {
	bucket, rest, _ := strings.Cut(dir, "/")
	current, err := r.openBucket(bucket)
	if isMissing(err) || err == unix.ELOOP {
		return folder{}, fault.NoSuchBucket.For(bucket)
	}
	for err == nil && rest != "" {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		parent := current
		if (create || r.willCreate) && r.isSnapshotName(name) { // another request may have created it, but not yet its record
			err = r.withLock(path.Join(parent.path, name), func() error {
				current, err = r.openSubfolder(parent, name, create)
				return err
			})
		} else {
			current, err = r.openSubfolder(parent, name, create)
		}
		parent.close()
	}
	if err == nil {
		current.revalidate("")
	}
	return current, err
}

func (r *request) openSubfolder(parent folder, name string, create bool) (folder, error) {
	parent.revalidate("")
	if err := r.rejectSnapshots(parent, name); err != nil {
		return folder{}, err
	}
	dir, err := r.enterExactly(parent, name)
	if err != unix.ENOENT || !create {
		return dir, err
	}
	if err := r.makeFolder(parent, name); err != nil {
		return folder{}, err
	}
	if err := r.rejectSnapshots(parent, name); err != nil { // without its record, no request could read the upload
		return folder{}, err
	}
	return r.enterExactly(parent, name)
}

// openParent opens the folder that holds the request's object, and returns the object's name in it.
func (r *request) openParent(create bool) (parent folder, name string, err error) {
	name = path.Base(r.path())
	parent, err = r.openFolder(path.Dir(r.path()), create)
	if err == nil && r.isForFolder() {
		err = r.rejectSnapshots(parent, name)
		if err != nil {
			parent.close()
		}
	}
	return parent, name, err
}

// makeFolder creates a folder, unless it exists. The umask or a default ACL reduces its mode.
func (r *request) makeFolder(parent folder, name string) error {
	mode, err := r.folderMode(parent)
	if err != nil {
		return err
	}
	if err := unix.Mkdirat(parent.fd, name, mode); err == unix.EEXIST {
		return nil
	} else if err != nil {
		return err
	}
	r.recordSpelling(parent, name)
	if e, err := r.openEntry(parent, name, true); err == nil {
		e.record.Implied = permissionsOf(&e.stat)
		defer e.file.Close()
		if err := r.saveRecord(e); errors.Is(err, unix.EIO) { // after other errors, the folder only outlasts its objects
			return err
		}
	}
	// Not observable: ext4 and XFS commit a new folder together with the first file that is synced in it.
	return r.syncFolder(parent)
}

// pruneFolders removes the empty folders above the object that uploads have created. A folder stays if it is an object,
// or if its owner or mode was changed.
func (r *request) pruneFolders() {
	for dir := path.Dir(r.path()); dir != r.bucket && r.pruneFolder(dir); {
		dir = path.Dir(dir)
	}
}

func (r *request) pruneFolder(dir string) (gone bool) {
	parent, err := r.openFolder(path.Dir(dir), false)
	if err != nil {
		return isMissing(err)
	}
	defer parent.close()
	e, err := r.statEntry(parent, path.Base(dir))
	if err != nil {
		return isMissing(err)
	}
	return e.isImplied() && r.remove(parent, e) == nil
}
