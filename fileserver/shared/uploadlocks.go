//go:build linux

package shared

import (
	"crypto/sha256"
	"encoding/binary"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/multipart"
)

// uploadLocks are the locks that one request holds on an upload, for all servers of a directory. Each upload has a range
// of bytes in the file of [locks]. Closing the file releases them, as does the end of the process.
type uploadLocks struct {
	lockHolder
	start int64
}

// The bytes of an upload's range. Byte N between them stands for the slot of part N.
const (
	endByte      = 0                      // exclusive for a completion or abort, and shared while a part is recorded
	transferByte = multipart.MaxParts + 1 // shared by the requests that are sending a part
	lockRange    = 1 << 14
)

func (u *upload) openLocks() (uploadLocks, error) {
	sum := sha256.Sum256([]byte(u.id))
	start := (int64(binary.BigEndian.Uint64(sum[:])>>17) + 1) * lockRange
	f, err := u.request.state.openLockFile()
	return uploadLocks{f, start}, err
}

// beginEnd waits for a running completion or abort.
func (l uploadLocks) beginEnd() error { return l.set(unix.F_OFD_SETLKW, unix.F_WRLCK, endByte, 1) }

// excludeEnd waits for a running completion or abort, and keeps another from starting.
func (l uploadLocks) excludeEnd() error { return l.set(unix.F_OFD_SETLKW, unix.F_RDLCK, endByte, 1) }

// beginTransfer keeps the upload from expiring.
func (l uploadLocks) beginTransfer() error {
	return l.set(unix.F_OFD_SETLKW, unix.F_RDLCK, transferByte, 1)
}

func (l uploadLocks) trySlot(number int32) bool {
	return l.set(unix.F_OFD_SETLK, unix.F_WRLCK, int64(number), 1) == nil
}

func (l uploadLocks) tryAllSlots() bool {
	return l.set(unix.F_OFD_SETLK, unix.F_WRLCK, 1, multipart.MaxParts) == nil
}

// tryAll reports whether no other request is using the upload.
func (l uploadLocks) tryAll() bool { return l.set(unix.F_OFD_SETLK, unix.F_WRLCK, 0, lockRange) == nil }

func (l uploadLocks) set(command int, kind int16, first, count int64) error {
	return setLock(l.File, command, &unix.Flock_t{Type: kind, Start: l.start + first, Len: count})
}
