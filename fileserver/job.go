package fileserver

import (
	"context"
	"time"
)

// Job is work that [Maintain] repeats in the background.
type Job struct {
	Run func(context.Context)
	// Delay precedes the first run, and Interval each later one.
	Delay, Interval time.Duration
	// Rest is the minimum time between two runs, as a multiple of the duration of the first of them.
	Rest int
	// Wake, if set, shortens the interval.
	Wake <-chan struct{}
	// NeedsRetry, if set, is called at each retryInterval, and ends the interval with true.
	NeedsRetry func() bool
}

const retryInterval = time.Minute

// repeat runs the job until ctx is done.
func (j Job) repeat(ctx context.Context) {
	for j.awaitTurn(ctx) {
		began := time.Now()
		j.Run(ctx)
		rest := time.Duration(j.Rest) * time.Since(began)
		await(ctx, rest, nil)
		j.Delay = j.Interval - rest
	}
}

// awaitTurn returns false if ctx is done.
func (j *Job) awaitTurn(ctx context.Context) bool {
	due := time.Now().Add(j.Delay)
	for j.NeedsRetry != nil && time.Until(due) > retryInterval {
		if !await(ctx, retryInterval, nil) || j.NeedsRetry() {
			return ctx.Err() == nil
		}
	}
	return await(ctx, time.Until(due), j.Wake)
}

// await returns false if ctx is done.
func await(ctx context.Context, delay time.Duration, wake <-chan struct{}) bool {
	select {
	case <-ctx.Done():
	case <-time.After(delay):
	case <-wake:
	}
	return ctx.Err() == nil
}
