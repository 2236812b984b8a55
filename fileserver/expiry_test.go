package fileserver

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

type expiringBackend struct {
	Backend
	runs chan time.Time
}

func (b expiringBackend) Sweep(context.Context) { b.runs <- time.Now() }

func TestVersionsFirstExpireAnHourAfterTheStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, files := time.Now(), expiringBackend{runs: make(chan time.Time)}
		go newSweepJob(files).repeat(t.Context())
		for _, want := range []time.Duration{time.Hour, 2 * time.Hour} {
			if got := (<-files.runs).Sub(start); got != want {
				t.Errorf("a run began after %v, want %v", got, want)
			}
		}
	})
}

func TestSweepsTakeAtMostATwentiethOfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, files := time.Now(), expiringBackend{runs: make(chan time.Time)}
		go newSweepJob(files).repeat(t.Context())
		time.Sleep(2 * time.Hour) // the first sweep waits for this test
		<-files.runs
		if got := (<-files.runs).Sub(start); got != 21*time.Hour {
			t.Errorf("the second sweep began after %v", got)
		}
	})
}
