// Package clockguard postpones deletion by age while the wall clock may be wrong.
package clockguard

import (
	"sync"
	"time"
)

const (
	// Delay is the time that NTP or an operator has to correct a clock.
	Delay = time.Hour
	// minJump is the smallest difference between the wall clock and the monotonic clock that counts as a jump.
	minJump = 5 * time.Minute
)

// Guard watches a wall clock. It is safe for concurrent use.
type Guard struct {
	now     func() time.Time
	isWrong func() bool

	mu        sync.Mutex
	wall      time.Time // at the start or the last jump, without a monotonic reading
	monotonic time.Time // the same instant
}

// New starts to watch the clock now. isWrong, if set, reports whether that clock differs from those of other hosts.
func New(now func() time.Time, isWrong func() bool) *Guard {
	return &Guard{now: now, isWrong: isWrong, wall: now().Round(0), monotonic: time.Now()}
}

// AllowsDeletion reports whether the clock has run for [Delay] without a jump, and is not reported as wrong. Read the time that
// decides an age before this call, so that a later jump has no effect. A nil guard always allows deletion.
func (g *Guard) AllowsDeletion() bool {
	return g == nil || g.isSteady() && (g.isWrong == nil || !g.isWrong())
}

func (g *Guard) isSteady() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	wall := g.now().Round(0)
	if expected := g.wall.Add(time.Since(g.monotonic)); wall.Sub(expected).Abs() >= minJump {
		g.wall, g.monotonic = wall, time.Now()
	}
	return time.Since(g.monotonic) >= Delay
}
