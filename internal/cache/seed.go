package cache

import (
	"math/rand/v2"

	"github.com/cespare/xxhash/v2"
)

// Seed selects a hash function, so that names which collide in one process are unlikely to collide in another.
type Seed uint64

// NewSeed returns a random seed.
func NewSeed() Seed { return Seed(rand.Uint64()) }

// Hash returns the XXH64 of a text.
func (s Seed) Hash(text string) uint64 {
	var d xxhash.Digest
	d.ResetWithSeed(uint64(s))
	_, _ = d.WriteString(text) // it cannot fail
	return d.Sum64()
}
