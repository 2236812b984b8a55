//go:build !linux

package private

import (
	"time"

	"golang.org/x/sys/unix"
)

func blockSize(stat *unix.Statfs_t) int64 { return int64(stat.Bsize) }

// errNoAttribute is the error for a missing attribute.
const errNoAttribute = unix.ENOATTR

// readCreation returns the zero time, because macOS moves the creation of a file back when the file gets an older date.
func readCreation(string) time.Time { return time.Time{} }

// isMountPoint is false, because only Linux reports that.
func isMountPoint(string) bool { return false }
