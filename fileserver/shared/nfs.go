//go:build linux

package shared

import (
	"regexp"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// revalidate makes a network file system drop what it has cached of a name, if another host has changed that. The name ""
// stands for the folder itself, and for its names. The next access reports any error.
func (f folder) revalidate(name string) {
	const flags = unix.AT_EMPTY_PATH | unix.AT_SYMLINK_NOFOLLOW | unix.AT_STATX_FORCE_SYNC
	_ = unix.Statx(f.fd, name, flags, unix.STATX_BASIC_STATS, new(unix.Statx_t))
}

func (f folder) isOnNFS() bool {
	var stat unix.Statfs_t
	return unix.Fstatfs(f.fd, &stat) == nil && stat.Type == unix.NFS_SUPER_MAGIC
}

// settleTime covers the two renames of an overwrite, and the difference between the clocks of this host and the NFS server.
const settleTime = time.Minute

// isSettled reports whether the folder has had the same names for settleTime. It bypasses the cache.
func (f folder) isSettled() bool {
	var stat unix.Statx_t
	err := unix.Statx(f.fd, "", unix.AT_EMPTY_PATH|unix.AT_STATX_FORCE_SYNC, unix.STATX_MTIME, &stat)
	return err == nil && time.Since(time.Unix(stat.Mtime.Sec, int64(stat.Mtime.Nsec))) > settleTime
}

var sillyName = regexp.MustCompile(`(^|/)\.nfs[0-9a-f]{24}$`)

// isSillyRenamed reports whether a key has the name under which an NFS client keeps a removed file while it is open.
func isSillyRenamed(key string) bool {
	return strings.Contains(key, ".nfs") && sillyName.MatchString(key)
}

// withObjectLock runs f with the lock of the request's object, which another host may have changed until then.
func (r *request) withObjectLock(parent folder, name string, f func() error) error {
	return r.withSpellingLock(parent, func() error {
		parent.revalidate("")
		parent.revalidate(name)
		if err := r.checkSpellingIfExists(parent, name); err != nil {
			return err
		}
		return f()
	})
}

// openAfterOverwrite opens an object that seemed to be missing. An NFS client replaces an open file with two renames, between which
// other hosts do not find its name.
func (r *request) openAfterOverwrite(parent folder, name string) (e *entry, err error) {
	if parent.isSettled() {
		return r.openEntry(parent, name, false) // the first attempt may have used an outdated cache
	}
	if r.state == nil {
		r.state, err = r.loadState(r.bucket)
		if err != nil {
			return nil, err
		}
	}
	err = r.withObjectLock(parent, name, func() error {
		e, err = r.openEntry(parent, name, false)
		return err
	})
	return e, err
}
