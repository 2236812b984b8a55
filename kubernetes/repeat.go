package kubernetes

import (
	"context"
	"log/slog"
	"time"
)

// Repeat calls a function again and again until ctx is done: after a success when the interval has
// passed, after a failure sooner.
func Repeat(ctx context.Context, interval time.Duration, do func() error, log *slog.Logger) error {
	const first, last = time.Second, time.Minute
	retry := first
	for {
		pause := interval
		if err := do(); err != nil {
			log.Error("cannot create or renew a Secret, trying again", "error", err)
			pause, retry = retry, min(2*retry, last)
		} else {
			retry = first
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
