package private

import (
	"crypto/sha256"
	"sync"
)

const (
	// maxCachedParts limits each of the two generations of [partLists] to 4 MiB.
	maxCachedParts = 1 << 19
	// listOverhead is the memory for a list in addition to its parts, counted in parts.
	listOverhead = 32
)

// partLists caches unpacked lists of parts by the hash of their stored form, so an entry is never outdated. When the recent
// generation is full, it replaces the older one. The zero value is empty.
type partLists struct {
	mu            sync.Mutex
	recent, older map[[sha256.Size]byte]origin
	parts         int // in recent
}

// load returns the zero value if packed is empty.
func (c *partLists) load(packed []byte, unpack func([]byte) origin) origin {
	if len(packed) == 0 {
		return origin{}
	}
	sum := sha256.Sum256(packed)
	c.mu.Lock()
	entry, isRecent := c.recent[sum]
	old, isOlder := c.older[sum]
	c.mu.Unlock()
	if isRecent {
		return entry
	}
	entry = old
	if !isOlder {
		entry = unpack(packed)
	}
	c.store(sum, entry)
	return entry
}

func (c *partLists) store(sum [sha256.Size]byte, entry origin) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent == nil || c.parts+len(entry.Parts) > maxCachedParts {
		c.older = c.recent
		c.recent = map[[sha256.Size]byte]origin{}
		c.parts = 0
	}
	c.recent[sum] = entry
	c.parts += len(entry.Parts) + listOverhead
}
