package fileserver

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestAnEarlyRunWaitsForTheRestOfTheLastOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, runs, wake := time.Now(), make(chan time.Time), make(chan struct{})
		close(wake)
		go Job{Interval: time.Hour, Rest: 4, Wake: wake, Run: func(ctx context.Context) {
			runs <- time.Now()
			await(ctx, time.Minute, nil)
		}}.repeat(t.Context())
		for _, want := range []time.Duration{0, 5 * time.Minute, 10 * time.Minute} {
			if got := (<-runs).Sub(start); got != want {
				t.Errorf("a run began after %v, want %v", got, want)
			}
		}
	})
}

func TestAJobIsRetriedOnlyWhileItNeedsThat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, runs := time.Now(), make(chan time.Time)
		go Job{Interval: time.Hour, Run: func(context.Context) { runs <- time.Now() }, NeedsRetry: func() bool { return time.Since(start) <= retryInterval }}.repeat(t.Context())
		for _, want := range []time.Duration{0, retryInterval, retryInterval + time.Hour} {
			if got := (<-runs).Sub(start); got != want {
				t.Errorf("a run began after %v, want %v", got, want)
			}
		}
	})
}
