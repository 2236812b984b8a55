package call

import (
	"hash/maphash"
	"sync/atomic"
)

// hashCache is a direct-mapped cache: the hash of a key selects its only slot. It has a fixed size and is lock-free. The zero value is
// not usable.
type hashCache[K comparable, V any] struct {
	seed   maphash.Seed
	places [256]atomic.Pointer[cacheEntry[K, V]]
}

type cacheEntry[K comparable, V any] struct {
	key   K
	value V
}

func NewHashCache[K comparable, V any]() *hashCache[K, V] {
	return &hashCache[K, V]{seed: maphash.MakeSeed()}
}

// Get returns the cached value for key, or computes it with work.
func (r *hashCache[K, V]) Get(key K, work func() (V, error)) (V, error) {
	place := &r.places[maphash.Comparable(r.seed, key)%uint64(len(r.places))]
	if known := place.Load(); known != nil && known.key == key {
		return known.value, nil
	}
	value, err := work()
	if err == nil {
		place.Store(&cacheEntry[K, V]{key, value})
	}
	return value, err
}
