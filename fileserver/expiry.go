package fileserver

import (
	"cmp"
	"context"
	"time"

	"github.com/doorward/doorward/internal/fileprotocol"
)

const maxExpiryInterval = time.Hour

// newUploadJob runs at the start, and then ten times within expiry, but at least every hour. It is retried while parts cannot be
// removed, so that status follows the remedy.
func newUploadJob(files Backend, expiry time.Duration) Job {
	return Job{
		Interval:   min(cmp.Or(expiry/10, maxExpiryInterval), maxExpiryInterval),
		NeedsRetry: func() bool { return len(files.Findings()[fileprotocol.PartsNotRemoved]) > 0 },
		Run: func(ctx context.Context) {
			var cutoff time.Time
			if expiry > 0 {
				cutoff = time.Now().Add(-expiry)
			}
			files.ExpireUploads(ctx, cutoff)
		},
	}
}

// newSweepJob runs every hour, but not at the start, so that an operator who has restored an old copy can still turn it off. It
// spends at most 5% of its time on that, because it reads every key.
func newSweepJob(files Backend) Job {
	return Job{Run: files.Sweep, Delay: maxExpiryInterval, Interval: maxExpiryInterval, Rest: 19}
}
