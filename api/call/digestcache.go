package call

import (
	"crypto/sha256"
	"encoding/binary"
	"sync/atomic"
)

// DigestCache caches small results about policy documents. It has room for the documents of a large store, which one list may all
// read, and retains only their digests. The zero value is ready to use, and it is safe for concurrent use.
type DigestCache[V any] struct {
	slots [1 << 16]atomic.Pointer[digestEntry[V]]
}

type digestEntry[V any] struct {
	digest [sha256.Size]byte
	value  V
}

// Get returns the cached value for a text, or computes it.
func (c *DigestCache[V]) Get(text string, compute func() V) V {
	digest := sha256.Sum256([]byte(text))
	slot := &c.slots[binary.BigEndian.Uint16(digest[:])]
	if known := slot.Load(); known != nil && known.digest == digest {
		return known.value
	}
	value := compute()
	slot.Store(&digestEntry[V]{digest, value})
	return value
}
