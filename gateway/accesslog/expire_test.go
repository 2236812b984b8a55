package accesslog

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestExpirationWaitsForASteadyClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newAgedWorld(t)
		reader := w.startSet("reader", 0)
		began := time.Now()
		var isWrong atomic.Bool
		config := Config{Bucket: "log", KeepDays: 400, IsClockWrong: isWrong.Load, Now: func() time.Time { return w.pass(0).Add(time.Since(began)) }}
		go New(config, w, slog.New(slog.DiscardHandler)).runExpiration(t.Context())
		wantOldest := func(when string, after time.Duration, want int) {
			time.Sleep(after)
			synctest.Wait()
			if got := findOldestAge(t, reader); got != want {
				t.Errorf("%s: the oldest event is %d, want %d", when, got, want)
			}
		}
		wantOldest("after the start", 59*time.Minute, 500)
		wantOldest("an hour after the start", 10*time.Minute, 100)
		w.pass(330 * oneDay)
		wantOldest("after a jump", expireInterval, 100)
		isWrong.Store(true)
		wantOldest("while the clock is wrong", oneDay, 100)
		isWrong.Store(false)
		wantOldest("when the clock is confirmed", 10*time.Minute, 40)
	})
}
