package servertest

import (
	"sync/atomic"
	"time"
)

// Clock is a time that the test owns. Each reading advances it by a microsecond, so that no two events have the same time.
type Clock struct{ nanoseconds atomic.Int64 }

// Now is the clock of a server.
func (c *Clock) Now() time.Time { return time.Unix(0, c.nanoseconds.Add(int64(time.Microsecond))) }

// Set moves the clock to the middle of a second, where dates that lack a fraction differ from exact ones.
func (c *Clock) Set(t time.Time) {
	c.nanoseconds.Store(t.Truncate(time.Second).Add(time.Second / 2).UnixNano())
}

// Advance lets time pass.
func (c *Clock) Advance(d time.Duration) { c.nanoseconds.Add(int64(d)) }
