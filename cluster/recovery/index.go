package recovery

import "github.com/doorward/doorward/iam"

const (
	// indexesPerMillisecond exceeds the rate at which any cluster commits entries. It keeps indexes below 2^53, the largest
	// integer that JavaScript represents exactly, until the year 4800.
	indexesPerMillisecond = 100
	// fallbackJump is the distance to the next generation if the clock is behind the start of the current one.
	fallbackJump = 1 << 32
)

// FirstIndex returns the index at which a new generation continues a state that ends at last. It is above every index of earlier
// generations, so gateways and clients that wait for an index of a lost log do not wait forever.
//
// The index is derived from the clock. A fixed distance from last would reuse indexes when one backup is restored twice.
func FirstIndex(last iam.Index, now iam.Time) iam.Index {
	if first := iam.Index(max(now, 0)) * indexesPerMillisecond; first > last {
		return first
	}
	return last + fallbackJump
}
