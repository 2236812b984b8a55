package private

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"
	"sync"
)

// sweepResult counts what the sweep of one bucket has done.
type sweepResult struct {
	objects, objectBytes, uploads int64 // expired
	versions, bytes, markers      int64 // removed
	locked, undated, postponed    int64
	failures                      int64
	firstFailure                  string
}

// count takes the outcome of a version's expiration, and returns it if it is a failure.
func (r *sweepResult) count(version *file, err error) error {
	switch {
	case err == errLocked || err == errLockedByRule:
		r.locked++
	case err != nil:
		return err
	case !version.isObject():
		r.markers++
	case version.isNoncurrent:
		r.versions++
		r.bytes += version.size()
	default:
		r.objects++
		r.objectBytes += version.size()
	}
	return nil
}

func (r *sweepResult) recordFailure(key string, err error) {
	if err == nil {
		return
	}
	r.failures++
	r.firstFailure = cmp.Or(r.firstFailure, fmt.Sprintf("%q: %q", key, err))
}

func (r *sweepResult) report(log *slog.Logger, bucket string) {
	log = log.With("bucket", bucket)
	if r.objects+r.uploads > 0 {
		log.Info("expiry has deleted current objects or aborted uploads", "objects", r.objects, "bytes", r.objectBytes, "uploads", r.uploads)
	}
	if r.versions+r.markers+r.locked+r.undated > 0 {
		log.Info("expiry has checked old versions", "removed", r.versions, "bytes", r.bytes, "markers", r.markers, "locked", r.locked, "undated", r.undated)
	}
	if r.postponed > 0 {
		log.Info("expiry waits until the clock has run for an hour without a jump", "postponed", r.postponed)
	}
	if r.failures > 0 {
		log.Error("expiry has failed", "failures", r.failures, "first", r.firstFailure)
	}
}

// failedSweeps has the causes of [fileprotocol.ExpiryFailing]: the places at which the last two sweeps have failed.
type failedSweeps struct {
	mu           sync.Mutex
	last, causes []string
}

func (f *failedSweeps) record(places []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.causes = nil
	for _, place := range places {
		if slices.Contains(f.last, place) {
			f.causes = append(f.causes, "the last two sweeps have failed for "+place)
		}
	}
	f.last = places
}

func (f *failedSweeps) describe() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.causes
}
