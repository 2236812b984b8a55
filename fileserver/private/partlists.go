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
type partLists[List any] struct {
	mu            sync.Mutex
	recent, older map[[sha256.Size]byte]countedList[List]
	parts         int // in recent
}

type countedList[List any] struct {
	list  List
	parts int
}

// load returns the zero value if packed is empty. unpack returns a list and the number of its parts.
func (c *partLists[List]) load(packed []byte, unpack func([]byte) (List, int)) (none List) {
	if len(packed) == 0 {
		return none
	}
	sum := sha256.Sum256(packed)
	c.mu.Lock()
	entry, isRecent := c.recent[sum]
	old, isOlder := c.older[sum]
	c.mu.Unlock()
	if isRecent {
		return entry.list
	}
	entry = old
	if !isOlder {
		entry.list, entry.parts = unpack(packed)
	}
	c.store(sum, entry)
	return entry.list
}

func (c *partLists[List]) store(sum [sha256.Size]byte, entry countedList[List]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent == nil || c.parts+entry.parts > maxCachedParts {
		c.older = c.recent
		c.recent = map[[sha256.Size]byte]countedList[List]{}
		c.parts = 0
	}
	c.recent[sum] = entry
	c.parts += entry.parts + listOverhead
}
