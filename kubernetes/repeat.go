package kubernetes

import (
	"context"
	"log/slog"
	"time"
)

// Repeat calls do until ctx is done: at the interval after a success, and with exponential backoff after a failure.
func Repeat(ctx context.Context, interval time.Duration, do func() error, log *slog.Logger) error {
	const first, last = time.Second, time.Minute
	retry := first
	for {
		pause := interval
		if err := do(); err != nil && ctx.Err() == nil {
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
