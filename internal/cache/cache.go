// Package cache retains values that are derived from texts, such as compiled policies, within a budget in bytes.
package cache

import (
	"math/bits"
	"sync"
	"sync/atomic"
)

const (
	entryOverhead = 64      // of an entry in Cache.sizes
	bytesPerChain = 4 << 10 // of the budget
)

// Cache is safe for concurrent use. A hash only finds a candidate, whose whole text must match, so a collision or a changed text
// costs a miss and never returns another text's value. Values must be immutable.
type Cache[V any] struct {
	budget int
	// chains is a hash table, whose length is a power of two. With 20,000 entries, a sync.Map waited 1 µs longer for memory.
	chains []atomic.Pointer[entry[V]]

	// building makes concurrent misses of one text share the work. It is separate from mu, so that Delete never waits for a build.
	building sync.Mutex

	mu    sync.Mutex
	sizes map[uint64]int // of the entries
	used  int
}

type entry[V any] struct {
	hash  uint64
	next  atomic.Pointer[entry[V]]
	text  string
	value V
}

// New returns an empty cache, which grows on demand up to budget bytes.
func New[V any](budget int) *Cache[V] {
	chains := make([]atomic.Pointer[entry[V]], 1<<bits.Len(uint(budget-1)/bytesPerChain))
	return &Cache[V]{budget: budget, chains: chains, sizes: map[uint64]int{}}
}

// find returns the entry with a hash and the link to it, or else nil and the end of its chain.
func (c *Cache[V]) find(hash uint64) (*entry[V], *atomic.Pointer[entry[V]]) {
	link := &c.chains[hash&uint64(len(c.chains)-1)]
	for {
		e := link.Load()
		if e == nil || e.hash == hash {
			return e, link
		}
		link = &e.next
	}
}

// Get returns the value of a text. It takes no lock, does not allocate, and does not retain the text.
func (c *Cache[V]) Get(hash uint64, text string) (value V, ok bool) {
	if e, _ := c.find(hash); e != nil && e.text == text {
		return e.value, true
	}
	return value, false
}

// Add builds the value of a text after a miss, and retains both unless they alone exceed the budget. Builds run one at a time.
func (c *Cache[V]) Add(hash uint64, text string, build func(text string) V) V {
	c.building.Lock()
	defer c.building.Unlock()
	if value, ok := c.Get(hash, text); ok {
		return value
	}
	e := &entry[V]{hash: hash, text: text, value: build(text)}
	if size := entryOverhead + sizeOf(e); size <= c.budget {
		c.store(hash, e, size)
	}
	return e.value
}

// store evicts in the random order of a map. LRU would need a write for each hit, and would miss every time while a listing reads
// more entries than fit.
func (c *Cache[V]) store(hash uint64, e *entry[V], size int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.deleteLocked(hash)
	for other := range c.sizes {
		if c.used+size <= c.budget {
			break
		}
		c.deleteLocked(other)
	}
	_, end := c.find(hash)
	end.Store(e)
	c.sizes[hash] = size
	c.used += size
}

// Delete frees the entry with a hash, if there is one.
func (c *Cache[V]) Delete(hash uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.deleteLocked(hash)
}

func (c *Cache[V]) deleteLocked(hash uint64) {
	if e, link := c.find(hash); e != nil {
		link.Store(e.next.Load())
	}
	c.used -= c.sizes[hash]
	delete(c.sizes, hash)
}
