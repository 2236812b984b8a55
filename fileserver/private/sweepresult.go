package private

import (
	"cmp"
	"fmt"
	"io"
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

func (r *sweepResult) report(log io.Writer, bucket string) {
	logIf := func(count int64, format string, values ...any) {
		if count > 0 {
			fmt.Fprintf(log, "doorward-s3: expiry in the bucket %s: %s\n", bucket, fmt.Sprintf(format, values...))
		}
	}
	logIf(r.objects+r.uploads, "deleted %d current objects (%d bytes) and aborted %d uploads", r.objects, r.objectBytes, r.uploads)
	logIf(r.versions+r.markers+r.locked+r.undated, "removed %d versions (%d bytes) and %d delete markers; kept %d locked versions and %d of unknown age",
		r.versions, r.bytes, r.markers, r.locked, r.undated)
	logIf(r.postponed, "postponed %d expirations until the clock has run for an hour without a jump", r.postponed)
	logIf(r.failures, "%d failures, the first at %s", r.failures, r.firstFailure)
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
