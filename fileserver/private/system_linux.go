package private

import "golang.org/x/sys/unix"

// blockSize is the unit of the counts. Bsize is only the preferred size of a transfer, which is much larger on virtiofs.
func blockSize(stat *unix.Statfs_t) int64 { return int64(stat.Frsize) }

// errNoAttribute is the error for a missing attribute.
const errNoAttribute = unix.ENODATA
