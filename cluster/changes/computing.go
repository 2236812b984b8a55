package changes

import "sync/atomic"

// computations counts the goroutines that encode, decode or edit entries in memory.
type computations struct{ running atomic.Int32 }

func (c *computations) begin() { c.running.Add(1) }

func (c *computations) end() { c.running.Add(-1) }

// IsProgressing reports whether a sync has returned since the last call, or the log works in memory, as it does for seconds after a
// large import or a key rotation. That cannot hide a hung disk for long: a hung write holds the lock, without which no further
// computation or sync begins. The log may be nil.
func (l *Log) IsProgressing() bool { return l != nil && (l.progress.HasAdvanced() || l.isComputing()) }

func (l *Log) isComputing() bool { return l.computing.running.Load() > 0 }
