package fileserver

import (
	"cmp"
	"context"
	"time"

	"github.com/doorward/doorward/internal/fileprotocol"
)

const (
	maxExpiryInterval = time.Hour
	// retryInterval applies while parts cannot be removed, so that status follows the remedy.
	retryInterval = time.Minute
)

// expireUploads runs at the start, and then ten times within expiry, but at least every hour.
func expireUploads(ctx context.Context, files Backend, expiry time.Duration) {
	interval := min(cmp.Or(expiry/10, maxExpiryInterval), maxExpiryInterval)
	for ctx.Err() == nil {
		var cutoff time.Time
		if expiry > 0 {
			cutoff = time.Now().Add(-expiry)
		}
		files.ExpireUploads(ctx, cutoff)
		awaitExpiry(ctx, files, interval)
	}
}

// awaitExpiry returns after interval, or earlier if a removal must be repeated.
func awaitExpiry(ctx context.Context, files Backend, interval time.Duration) {
	due, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	for {
		select {
		case <-due.Done():
			return
		case <-time.After(retryInterval):
		}
		if len(files.Findings()[fileprotocol.PartsNotRemoved]) > 0 {
			return
		}
	}
}

// sweepHourly runs every hour, but not at the start, so that an operator who has restored an old copy can still turn it off. It
// spends at most 5% of its time on that, because it reads every key.
func sweepHourly(ctx context.Context, files Backend) {
	for pause := maxExpiryInterval; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		began := time.Now()
		files.Sweep(ctx)
		pause = max(maxExpiryInterval, 19*time.Since(began))
	}
}
