package private

import (
	"fmt"
	"io"
	"net/http"
	"os"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

// reserve is the free space, in bytes, that uploads leave to deletions and to other programs on the disk, such as the store.
type reserve int64

const (
	// DefaultReserve is the usual value of [Config.Reserve].
	DefaultReserve = 256 << 20
	// reservedInodes stay free too, because empty objects would otherwise take them all.
	reservedInodes = 1024
	// checkInterval is how many bytes of the reserve each running upload can take before it is stopped.
	checkInterval = 1 << 20
)

// forDeletions returns the part that even a deletion leaves, if it has to copy a version.
func (r reserve) forDeletions() reserve { return r / 2 }

// diskUsage has no inodes for a file system that does not limit them.
type diskUsage struct {
	fileserver.Space
	inodes, freeInodes int64
}

func readUsage(name string) (*diskUsage, error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(name, &stat); err != nil {
		return nil, err
	}
	unit := blockSize(&stat)
	space := fileserver.Space{Used: int64(stat.Blocks-stat.Bfree) * unit, Free: int64(stat.Bavail) * unit}
	return &diskUsage{space, int64(stat.Files), int64(stat.Ffree)}, nil
}

// findShortage returns why a disk cannot take more bytes and inodes without its reserve, or "".
func (r reserve) findShortage(u *diskUsage, bytes, inodes int64) string {
	size := u.Used + u.Free
	reserved := min(int64(r), size/4)
	switch {
	case size > 0 && u.Free-reserved < bytes: // some FUSE file systems report no size
		return fmt.Sprintf("has %d of %d MiB free, and uploads must leave %d MiB", u.Free>>20, size>>20, reserved>>20)
	case u.inodes > 0 && u.freeInodes-min(reservedInodes, u.inodes/4) < inodes:
		return fmt.Sprintf("has %d of %d inodes free, and each object needs one", u.freeInodes, u.inodes)
	}
	return ""
}

// errReserve has no figures, because only the operator may see them.
var errReserve = fault.New("InsufficientStorage", http.StatusInsufficientStorage,
	"The disk of the S3 server is too full for this upload. Delete objects or old versions, or ask the administrator for more space.")

// check fails if a number of bytes would take the reserve of the disk that has a file.
func (r reserve) check(name string, bytes int64) error {
	if r == 0 {
		return nil
	}
	usage, err := readUsage(name)
	if err == nil && r.findShortage(usage, max(bytes, 0), 0) != "" {
		return errReserve
	}
	return err
}

// guard returns a writer that stops at the reserve, which concurrent uploads can reach after their first check.
func (r reserve) guard(f *os.File) io.Writer { return &guardedWriter{reserve: r, file: f} }

type guardedWriter struct {
	reserve   reserve
	file      *os.File
	unchecked int
}

func (w *guardedWriter) Write(p []byte) (int, error) {
	w.unchecked += len(p)
	if w.unchecked > checkInterval {
		w.unchecked = 0
		if err := w.reserve.check(w.file.Name(), int64(len(p))); err != nil {
			return 0, err
		}
	}
	return w.file.Write(p)
}
