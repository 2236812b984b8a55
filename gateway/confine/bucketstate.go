package confine

import (
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

// existenceCacheTime is how long a bucket counts as existing after the server has confirmed it. For that long after
// another gateway deletes the bucket, an upload can create it again.
const existenceCacheTime = time.Second

// ExistingBuckets caches when one server last confirmed that a bucket exists. The zero value is empty.
type ExistingBuckets struct{ confirmed sync.Map }

func (b *ExistingBuckets) has(bucket string, now time.Time) bool {
	at, found := b.confirmed.Load(bucket)
	return found && now.Sub(at.(time.Time)) < existenceCacheTime
}

// Remove forgets a bucket that was deleted.
func (b *ExistingBuckets) Remove(bucket string) { b.confirmed.Delete(bucket) }

// CheckBucket rejects a request that would create a missing bucket, or delete a bucket together with its objects.
func (r *Request) CheckBucket(cache *ExistingBuckets, now time.Time) error {
	switch {
	case r.Key != "" && r.Operation.Has(s3.Stores|s3.Configures) && r.Dialect.Has(compat.CreatesBuckets):
		return r.checkBucketExists(cache, now)
	case r.Operation == s3.OpDeleteBucket && r.Dialect.Has(compat.DeletesFullBuckets):
		return r.checkBucketEmpty()
	}
	return nil
}

// checkBucketExists rejects an upload to a missing bucket, which the server would create without s3:CreateBucket and
// without an owner.
func (r *Request) checkBucketExists(cache *ExistingBuckets, now time.Time) error {
	if cache.has(r.Bucket, now) {
		return nil
	}
	exists, err := BucketExists(r.Server, r.Bucket)
	if err != nil {
		return err
	}
	if !exists {
		cache.Remove(r.Bucket)
		return ErrNoSuchBucket
	}
	cache.confirmed.Store(r.Bucket, now)
	return nil
}

// checkBucketEmpty rejects the deletion of a bucket with objects or versions, which the server would delete without
// s3:DeleteObject. An object that is uploaded between this check and the deletion is not detected.
func (r *Request) checkBucketEmpty() error {
	versions, err := r.Server.List(r.Bucket, url.Values{"max-keys": {"1"}, "encoding-type": {"url"}, "versions": {""}})
	if err != nil {
		return err
	}
	if r.Dialect.Routes(s3.OpListObjectVersions) || !isUnimplemented(versions) {
		if err := checkListingEmpty(s3.OpListObjectVersions, versions); err != nil {
			return err
		}
	}
	objects, err := r.Server.List(r.Bucket, url.Values{"max-keys": {"1"}, "encoding-type": {"url"}})
	if err != nil {
		return err
	}
	return checkListingEmpty(s3.OpListObjects, objects)
}

func checkListingEmpty(query s3.Operation, response Response) error {
	switch p, ok := parsePage(response); {
	case response.IsMissing(): // the deletion reports it
		return nil
	case !ok:
		return NewQueryError("whether the bucket is empty", query, response.Status)
	case p.HasObjects():
		return newError("BucketNotEmpty", http.StatusConflict, "The bucket that you tried to delete is not empty. Delete its objects and their versions first.")
	}
	return nil
}
