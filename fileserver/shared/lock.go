//go:build linux

package shared

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// lockFile in the [state] is empty, and has all locks.
const lockFile = "lock"

// locks serializes the changes of an object among all servers of a directory. Each lock is one byte of a file. These are
// fcntl locks, because some cluster file systems apply flock only on one host.
//
// Each name has a byte of its own, so a request that is stuck on a mount holds no lock that another object needs.
type locks struct {
	mu    sync.Mutex
	names map[int64]*nameLock // by byte, while it is held or awaited
}

type nameLock struct {
	sync.Mutex
	users int // guarded by locks.mu
}

// lockHolder is an open [lockFile].
type lockHolder struct{ *os.File }

// Close releases the locks first. FUSE would release them later, when it can take the next holder for this one, and CephFS then keeps
// a lock permanently.
func (h lockHolder) Close() error {
	_ = setLock(h.File, unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_UNLCK})
	return h.File.Close()
}

// openLockFile opens the file for one holder, whose locks last until it closes the file. An NFS server takes all locks of an open file
// for those of one thread, and would report false deadlocks. A purge job may have removed the file.
func (st *state) openLockFile() (lockHolder, error) {
	f, err := st.OpenFile(lockFile, os.O_RDWR|os.O_CREATE, 0o600)
	return lockHolder{f}, err
}

// withLock runs f with the lock of a name, which includes its bucket.
func (r *request) withLock(name string, f func() error) error {
	sum := sha256.Sum256([]byte(name))
	own := 1<<62 + int64(binary.BigEndian.Uint64(sum[:])>>3) // after the bytes of all uploads
	defer r.state.locks.lockLocally(own)()
	var file lockHolder
	err := r.asServer(func() (err error) {
		file, err = r.state.openLockFile()
		return err
	})
	if err != nil {
		return err
	}
	defer file.Close()
	if err := file.lockByte(own, unix.F_WRLCK); err != nil {
		return err
	}
	return f()
}

// lockLocally queues the requests of this process, because an NFS client can take seconds to notice that a lock is free.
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

func (h lockHolder) lockByte(at int64, kind int16) error {
	return setLock(h.File, unix.F_OFD_SETLKW, &unix.Flock_t{Type: kind, Start: at, Len: 1})
}

func setLock(f *os.File, command int, lock *unix.Flock_t) error {
	for {
		if err := unix.FcntlFlock(f.Fd(), command, lock); err != unix.EINTR {
			return err
		}
	}
}
