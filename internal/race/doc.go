// Package race reports to tests whether the race detector is on. The detector allocates memory and makes sync.Pool drop
// values at random, so limits on allocations apply only without it. Only tests import this package.
package race
