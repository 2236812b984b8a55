package clockguard

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestDeletionWaitsForASteadyClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var offset time.Duration
		var isWrong bool
		g := New(func() time.Time { return time.Now().Add(offset) }, func() bool { return isWrong })
		for _, step := range []struct {
			name          string
			pass, jump    time.Duration
			isWrong, want bool
		}{
			{name: "at the start"},
			{name: "before the first hour is over", pass: 59 * time.Minute},
			{name: "after the first hour", pass: time.Minute, want: true},
			{name: "after a small correction", jump: 4 * time.Minute, want: true},
			{name: "when small corrections add up", jump: time.Minute},
			{name: "an hour later", pass: time.Hour, want: true},
			{name: "after a jump at an unknown time", pass: 6 * time.Hour, jump: 1000 * time.Hour},
			{name: "while the clock is reported as wrong", pass: 48 * time.Hour, isWrong: true},
			{name: "after the jump back", jump: -1000 * time.Hour},
			{name: "an hour after that", pass: time.Hour, want: true},
		} {
			time.Sleep(step.pass)
			offset += step.jump
			isWrong = step.isWrong
			if got := g.AllowsDeletion(); got != step.want {
				t.Errorf("%s: deletion is allowed: %v", step.name, got)
			}
		}
	})
}
