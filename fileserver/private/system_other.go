//go:build !linux

package private

import "golang.org/x/sys/unix"

func blockSize(stat *unix.Statfs_t) int64 { return int64(stat.Bsize) }

// errNoAttribute is the error for a missing attribute.
const errNoAttribute = unix.ENOATTR
