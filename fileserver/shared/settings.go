//go:build linux

package shared

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"
)

// setSetting stores a setting of a bucket, or removes it if data is nil. Only policies protect these settings.
func (s *server) setSetting(ctx context.Context, bucket, name string, data []byte) error {
	r, err := s.begin(ctx, bucket, "")
	if err != nil {
		return err
	}
	name = path.Join(bucketState(bucket), name)
	if data == nil {
		return r.state.removeDurably(name)
	}
	return r.writeState(name, data)
}

func (s *server) getSetting(bucket, name string, missing s3err.ErrorCode) ([]byte, error) {
	if err := s.checkBucket(bucket); err != nil {
		return nil, err
	}
	data, err := s.readState(bucket, path.Join(bucketState(bucket), name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, s3err.GetBucketErr(missing, bucket)
	}
	return data, err
}

func (s *server) GetBucketCors(_ context.Context, bucket string) ([]byte, error) {
	return s.getSetting(bucket, "cors", s3err.ErrNoSuchCORSConfiguration)
}

func (s *server) PutBucketCors(ctx context.Context, bucket string, rules []byte) error {
	return s.setSetting(ctx, bucket, "cors", rules)
}

func (s *server) DeleteBucketCors(ctx context.Context, bucket string) error {
	return s.setSetting(ctx, bucket, "cors", nil)
}

func (s *server) GetBucketTagging(_ context.Context, bucket string) (tags map[string]string, _ error) {
	data, err := s.getSetting(bucket, "tags", s3err.ErrBucketTaggingNotFound)
	if err == nil {
		err = json.Unmarshal(data, &tags)
	}
	return tags, err
}

func (s *server) PutBucketTagging(ctx context.Context, bucket string, tags map[string]string) error {
	data, err := json.Marshal(tags)
	if err != nil {
		return err
	}
	return s.setSetting(ctx, bucket, "tags", data)
}

func (s *server) DeleteBucketTagging(ctx context.Context, bucket string) error {
	return s.setSetting(ctx, bucket, "tags", nil)
}

// GetBucketAcl returns the default ACL. versitygw calls it for every request, which thereby checks that the bucket exists.
func (s *server) GetBucketAcl(_ context.Context, in *s3.GetBucketAclInput) ([]byte, error) {
	return nil, s.checkBucket(*in.Bucket)
}

func (s *server) GetBucketOwnershipControls(context.Context, string) (types.ObjectOwnership, error) {
	return types.ObjectOwnershipBucketOwnerEnforced, nil
}

func (s *server) GetBucketPolicy(_ context.Context, bucket string) ([]byte, error) {
	return nil, s3err.GetBucketErr(s3err.ErrNoSuchBucketPolicy, bucket)
}

func (s *server) GetBucketVersioning(context.Context, string) (s3response.GetBucketVersioningOutput, error) {
	return s3response.GetBucketVersioningOutput{}, nil
}

func (s *server) PutBucketVersioning(context.Context, string, types.BucketVersioningStatus) error {
	return errNoVersions
}

func (s *server) GetObjectLockConfiguration(_ context.Context, bucket string) ([]byte, error) {
	return nil, s3err.GetBucketErr(s3err.ErrObjectLockConfigurationNotFound, bucket)
}

func (s *server) PutObjectLockConfiguration(context.Context, string, []byte) error {
	return errNoVersions
}

func (s *server) GetObjectRetention(context.Context, string, string, string) ([]byte, error) {
	return nil, s3err.GetAPIError(s3err.ErrMissingObjectLockConfiguration)
}

func (s *server) PutObjectRetention(context.Context, string, string, string, []byte) error {
	return errNoVersions
}

func (s *server) GetObjectLegalHold(context.Context, string, string, string) (*bool, error) {
	return nil, s3err.GetAPIError(s3err.ErrMissingObjectLockConfiguration)
}

func (s *server) PutObjectLegalHold(context.Context, string, string, string, bool) error {
	return errNoVersions
}
