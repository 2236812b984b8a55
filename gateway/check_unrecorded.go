package gateway

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar"
)

// creationTimes caches when the S3 server's buckets were created.
type creationTimes struct {
	listing chan struct{} // a semaphore, held while one request lists the buckets
	last    atomic.Pointer[creationList]
}

type creationList struct {
	began      time.Time           // of the listing
	created    map[string]iam.Time // zero if the server reports no valid time
	isOutdated bool                // see [errOutdatedList]
}

// checkUnrecorded denies access to a bucket that may have lost its record in a restore or recovery. Without a record it would
// belong to the operator's account, although a tenant may have created it.
func (x *exchange) checkUnrecorded() error {
	d := &x.decision
	if d.BucketCutoff != 0 {
		if d.Action == "s3:CreateBucket" {
			return x.checkNameAvailable(d.Bucket, d.BucketCutoff)
		}
		if err := x.checkCreatedBefore(d.Bucket, d.BucketCutoff); err != nil {
			return err
		}
	}
	if d.SourceCutoff == 0 {
		return nil
	}
	escaped, _, _ := strings.Cut(strings.TrimPrefix(d.CopySource, "/"), "/")
	source, err := url.PathUnescape(escaped)
	if err != nil {
		return newS3Error(iam.AccessDenied, http.StatusForbidden, "The source bucket of the copy is invalid.")
	}
	return x.checkCreatedBefore(source, d.SourceCutoff)
}

// checkNameAvailable rejects the creation of a closed bucket, which the operator's account would be reported to own already.
func (x *exchange) checkNameAvailable(bucket string, cutoff iam.Time) error {
	if exists, err := x.bucketExists(); err != nil || !exists { // the cache may still have a bucket that was deleted
		return err
	}
	if closed, err := x.isClosed(bucket, cutoff); err != nil || !closed {
		return err
	}
	return newS3Error("BucketAlreadyExists", http.StatusConflict, describeClosed(bucket))
}

func (x *exchange) checkCreatedBefore(bucket string, cutoff iam.Time) error {
	if closed, err := x.isClosed(bucket, cutoff); err != nil || !closed {
		return err
	}
	return newS3Error(iam.AccessDenied, http.StatusForbidden, describeClosed(bucket))
}

func describeClosed(bucket string) string {
	return fmt.Sprintf("The bucket %s has no owner, because it is newer than the state from which the store was restored. The operator must run: doorward bucket assign %[1]s ACCOUNT", bucket)
}

// authorizeBuckets reports for each bucket whether it passes the checks of q and is not closed.
func (x *exchange) authorizeBuckets(q *sidecar.Attested, names []string) ([]bool, error) {
	var d sidecar.Decision
	q.Backend = x.backend.config.Name
	passes := x.seesBuckets(*q, names, &d)
	if len(passes) != len(names) {
		return nil, newDenialError(&d)
	}
	for n, unrecorded := range d.Unrecorded {
		if !unrecorded {
			continue
		}
		closed, err := x.isClosed(names[n], d.BucketCutoff)
		if err != nil {
			return nil, err
		}
		passes[n] = passes[n] && !closed
	}
	return passes, nil
}

// isClosed reports whether a bucket without a record exists and may have been created at or after cutoff.
func (x *exchange) isClosed(bucket string, cutoff iam.Time) (bool, error) {
	created, exists, err := x.backend.findCreationTime(x.in.Context(), bucket, x.began)
	if err != nil {
		return true, newS3Error(iam.ServiceUnavailable, http.StatusServiceUnavailable, "The S3 server did not report when the bucket was created. Please try again.")
	}
	return exists && (created == 0 || created/1000 >= cutoff/1000), nil // some servers report whole seconds
}

// findCreationTime returns when a bucket was created. A bucket counts as absent only if a listing that began after since lacks it.
func (s *backendServer) findCreationTime(ctx context.Context, bucket string, since time.Time) (created iam.Time, exists bool, err error) {
	c := &s.creationTimes
	if last := c.last.Load(); last != nil {
		// The file server reports no time only while a mount is unavailable.
		if created, exists = last.created[bucket]; exists && (created != 0 || !s.config.sharedFiles) {
			return created, true, nil
		}
	}
	select {
	case c.listing <- struct{}{}:
		defer func() { <-c.listing }()
	case <-ctx.Done():
		return 0, false, ctx.Err()
	}
	last := c.last.Load()
	if last == nil || !last.began.After(since) {
		if last, err = s.listCreationTimes(ctx, last); err != nil {
			return 0, false, err
		}
		c.last.Store(last)
	}
	created, exists = last.created[bucket]
	if !exists && last.isOutdated {
		return 0, false, errOutdatedList
	}
	return created, exists, nil
}

// listCreationTimes lists the buckets. Known times are retained, because versitygw reports the last change of a bucket's directory.
func (s *backendServer) listCreationTimes(ctx context.Context, previous *creationList) (*creationList, error) {
	list := &creationList{began: time.Now(), created: map[string]iam.Time{}}
	all, err := s.allBuckets(ctx)
	if err == errOutdatedList {
		list.isOutdated = true
		err = nil
	}
	for _, b := range all {
		list.created[b.Name] = 0
		if previous != nil && previous.created[b.Name] != 0 {
			list.created[b.Name] = previous.created[b.Name]
		} else if at, invalid := time.Parse(time.RFC3339, b.CreationDate); invalid == nil {
			list.created[b.Name] = iam.At(at)
		}
	}
	return list, err
}
