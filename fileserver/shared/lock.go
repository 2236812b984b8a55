//go:build linux

package shared

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"hash/crc32"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// lockFile in the [state] is empty, and has all locks.
const lockFile = "lock"

// locks serializes the changes of an object among all servers of a directory. Each lock is one byte of a file. These are
// fcntl locks, because some cluster file systems apply flock only on one host.
//
// Each name has a byte of its own, so a request that is stuck on a mount holds no lock that another object needs. Earlier releases
// divide all names among the first bytes of the file. A shared lock on that byte excludes them, but no server of this release.
type locks struct {
	file *os.File

	// The locks of one open file neither exclude nor count each other.
	mu     sync.Mutex
	names  map[int64]*nameLock // by byte, while it is held or awaited
	shared [1024]sharedLock
}

type nameLock struct {
	sync.Mutex
	users int // guarded by locks.mu
}

type sharedLock struct {
	sync.Mutex
	holders int
}

// during runs f with the lock of a name, which includes its bucket.
func (l *locks) during(name string, f func() error) error {
	sum := sha256.Sum256([]byte(name))
	own := 1<<62 + int64(binary.BigEndian.Uint64(sum[:])>>3) // after the bytes of all uploads
	defer l.lockLocally(own)()
	if err := l.set(own, unix.F_WRLCK); err != nil {
		return err
	}
	defer l.set(own, unix.F_UNLCK)
	shared := int64(crc32.ChecksumIEEE([]byte(name))) % int64(len(l.shared))
	if err := l.share(shared); err != nil {
		return err
	}
	defer l.unshare(shared)
	return f()
}

// lockLocally excludes the other requests of this process.
func (l *locks) lockLocally(at int64) (unlock func()) {
	l.mu.Lock()
	if l.names == nil {
		l.names = map[int64]*nameLock{}
	}
	lock := cmp.Or(l.names[at], new(nameLock))
	l.names[at] = lock
	lock.users++
	l.mu.Unlock()
	lock.Lock()
	return func() {
		lock.Unlock()
		l.mu.Lock()
		defer l.mu.Unlock()
		lock.users--
		if lock.users == 0 {
			delete(l.names, at)
		}
	}
}

func (l *locks) share(at int64) error {
	lock := &l.shared[at]
	lock.Lock()
	defer lock.Unlock()
	if lock.holders == 0 {
		if err := l.set(at, unix.F_RDLCK); err != nil {
			return err
		}
	}
	lock.holders++
	return nil
}

func (l *locks) unshare(at int64) {
	lock := &l.shared[at]
	lock.Lock()
	defer lock.Unlock()
	lock.holders--
	if lock.holders == 0 {
		_ = l.set(at, unix.F_UNLCK) // the end of the process releases it too
	}
}

func (l *locks) set(at int64, kind int16) error {
	return setLock(l.file, unix.F_OFD_SETLKW, &unix.Flock_t{Type: kind, Start: at, Len: 1})
}

func setLock(f *os.File, command int, lock *unix.Flock_t) error {
	for {
		if err := unix.FcntlFlock(f.Fd(), command, lock); err != unix.EINTR {
			return err
		}
	}
}
