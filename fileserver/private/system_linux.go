package private

import (
	"time"

	"golang.org/x/sys/unix"
)

// blockSize is the unit of the counts. Bsize is only the preferred size of a transfer, which is much larger on virtiofs.
func blockSize(stat *unix.Statfs_t) int64 { return int64(stat.Frsize) }

// errNoAttribute is the error for a missing attribute.
const errNoAttribute = unix.ENODATA

// readCreation returns the zero time if the kernel, a sandbox or the file system does not report the creation of a file.
func readCreation(path string) time.Time {
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BTIME, &stat)
	if err != nil || stat.Mask&unix.STATX_BTIME == 0 || stat.Btime.Sec == 0 {
		return time.Time{}
	}
	return time.Unix(stat.Btime.Sec, int64(stat.Btime.Nsec))
}

// isMountPoint does not wait for a network file system. It is false before Linux 5.8.
func isMountPoint(path string) bool {
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, unix.AT_SYMLINK_NOFOLLOW|unix.AT_STATX_DONT_SYNC, 0, &stat)
	return err == nil && stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}
