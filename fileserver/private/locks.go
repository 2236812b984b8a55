package private

import (
	"hash/maphash"
	"sync"
)

// nameLocks has a lock for each name, so that a slow holder delays no other name. The zero value is ready to use.
type nameLocks struct {
	mu    sync.Mutex
	locks map[string]*countedLock
}

type countedLock struct {
	sync.RWMutex
	users int // holders and waiters; guarded by [nameLocks.mu]
}

// lock takes the lock of a name exclusively.
func (l *nameLocks) lock(name string) (unlock func()) {
	named := l.retain(name)
	named.Lock()
	return func() {
		named.Unlock()
		l.release(name)
	}
}

// share takes the lock of a name together with other callers of share.
func (l *nameLocks) share(name string) (unlock func()) {
	named := l.retain(name)
	named.RLock()
	return func() {
		named.RUnlock()
		l.release(name)
	}
}

// tryLock is [nameLocks.lock] without waiting. It returns nil if the lock is held.
func (l *nameLocks) tryLock(name string) (unlock func()) {
	named := l.retain(name)
	if !named.TryLock() {
		l.release(name)
		return nil
	}
	return func() {
		named.Unlock()
		l.release(name)
	}
}

func (l *nameLocks) retain(name string) *countedLock {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.locks == nil {
		l.locks = map[string]*countedLock{}
	}
	if l.locks[name] == nil {
		l.locks[name] = new(countedLock)
	}
	l.locks[name].users++
	return l.locks[name]
}

func (l *nameLocks) release(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.locks[name].users--
	if l.locks[name].users == 0 {
		delete(l.locks, name)
	}
}

// swapLocks keeps readers from seeing one file's attributes with another file's content, because they read both by
// path. Writers hold a lock only for a rename, so names can share one.
type swapLocks [1024]sync.RWMutex

var swapSeed = maphash.MakeSeed()

// of returns the lock for an object and its versions.
func (l *swapLocks) of(object location) *sync.RWMutex {
	return &l[maphash.String(swapSeed, object.path())%uint64(len(l))]
}

// share keeps writers from replacing the files of an object.
func (l *swapLocks) share(object location) (unlock func()) {
	swap := l.of(object)
	swap.RLock()
	return swap.RUnlock
}
