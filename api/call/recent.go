package call

import (
	"hash/maphash"
	"sync/atomic"
)

// hashCache is a direct-mapped cache: the hash of a key selects its only slot. It has a fixed size and is lock-free. The zero value is
// not usable.
type recent[K comparable, V any] struct {
	seed   maphash.Seed
	places [256]atomic.Pointer[worked[K, V]]
}

type worked[K comparable, V any] struct {
	key   K
	value V
}

func NewRecent[K comparable, V any]() *recent[K, V] { return &recent[K, V]{seed: maphash.MakeSeed()} }

// Get returns the cached value for key, or computes it with work.
func (r *recent[K, V]) Get(key K, work func() (V, error)) (V, error) {
	place := &r.places[maphash.Comparable(r.seed, key)%uint64(len(r.places))]
	if known := place.Load(); known != nil && known.key == key {
		return known.value, nil
	}
	value, err := work()
	if err == nil {
		place.Store(&worked[K, V]{key, value})
	}
	return value, err
}
