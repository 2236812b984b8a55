package private

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/s3err"

	"github.com/doorward/doorward/fileserver/durable"
)

// settings are the versioning and the Object Lock of a bucket.
type settings struct {
	hasHistory   bool // versioning is enabled or suspended
	isVersioning bool
	lock         auth.BucketLockConfig
}

// loadSettings fails if the bucket does not exist.
func (b *Backend) loadSettings(bucket string) (s settings, _ error) {
	if bucket == lockDir {
		return s, s3err.GetBucketErr(s3err.ErrInvalidBucketName, bucket)
	}
	all, err := b.store.loadAll(location{bucket: bucket}, versioningAttribute, lockAttribute)
	if durable.IsMissing(err) {
		return s, s3err.GetBucketErr(s3err.ErrNoSuchBucket, bucket)
	}
	if err != nil {
		return s, err
	}
	if err := all.decode(lockAttribute, &s.lock); err != nil {
		return s, err
	}
	s.isVersioning = string(all[versioningAttribute]) == flagOn || s.lock.Enabled // in earlier releases, a suspension could race with the lock
	s.hasHistory = s.isVersioning || all[versioningAttribute] != nil
	return s, nil
}

func (b *Backend) PutBucketVersioning(ctx context.Context, bucket string, status types.BucketVersioningStatus) error {
	defer b.writers.lock(bucket)()
	err := b.Posix.PutBucketVersioning(ctx, bucket, status)
	if conflict := s3err.GetAPIError(s3err.ErrSuspendedVersioningNotAllowed); errors.Is(err, conflict) {
		conflict.HTTPStatusCode = http.StatusConflict // as at S3
		return conflict
	}
	return err
}

// PutObjectLockConfiguration rejects a rule that would protect nothing.
func (b *Backend) PutObjectLockConfiguration(ctx context.Context, bucket string, document []byte) error {
	var lock auth.BucketLockConfig
	if err := json.Unmarshal(document, &lock); err != nil {
		return err
	}
	if rule := lock.DefaultRetention; rule != nil && rule.Days == nil && rule.Years == nil {
		return s3err.APIError{Code: "MalformedXML", HTTPStatusCode: http.StatusBadRequest, Description: "A default retention needs Days or Years."}
	}
	lock.CreatedAt = new(b.now())
	document, err := json.Marshal(lock)
	if err != nil {
		return err
	}
	defer b.writers.lock(bucket)() // versioning must stay enabled meanwhile
	return b.Posix.PutObjectLockConfiguration(ctx, bucket, document)
}
