package private

import (
	"cmp"
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/s3response"
)

// readVersion runs a call that reads the attributes of a version or opens its file, while no write replaces the file.
func readVersion[T any](b *Backend, object location, version string, read func(version string) (T, error)) (none T, _ error) {
	if err := cmp.Or(checkKey(object.key), checkVersionID(version)); err != nil {
		return none, err
	}
	swap := b.swaps.of(object)
	swap.RLock()
	defer swap.RUnlock()
	return read(b.resolveVersion(object, version))
}

// resolveVersion returns "" if the null version is requested and current. Most calls of versitygw would look for that
// version among the noncurrent ones.
func (b *Backend) resolveVersion(object location, version string) string {
	if version == nullVersion && b.currentVersion(object) == nullVersion {
		return ""
	}
	return version
}

func (b *Backend) GetObject(ctx context.Context, in *s3.GetObjectInput) (*s3.GetObjectOutput, error) {
	return readVersion(b, location{*in.Bucket, aws.ToString(in.Key)}, aws.ToString(in.VersionId), func(string) (*s3.GetObjectOutput, error) {
		return b.Posix.GetObject(ctx, in) // it finds the null version itself
	})
}

func (b *Backend) HeadObject(ctx context.Context, in *s3.HeadObjectInput) (*s3.HeadObjectOutput, error) {
	return readVersion(b, location{*in.Bucket, aws.ToString(in.Key)}, aws.ToString(in.VersionId), func(version string) (*s3.HeadObjectOutput, error) {
		in.VersionId = &version
		return b.Posix.HeadObject(ctx, in)
	})
}

func (b *Backend) GetObjectAttributes(ctx context.Context, in *s3.GetObjectAttributesInput) (s3response.GetObjectAttributesResponse, error) {
	return readVersion(b, location{*in.Bucket, aws.ToString(in.Key)}, aws.ToString(in.VersionId), func(version string) (s3response.GetObjectAttributesResponse, error) {
		in.VersionId = &version
		return b.Posix.GetObjectAttributes(ctx, in)
	})
}

func (b *Backend) GetObjectTagging(ctx context.Context, bucket, key, version string) (map[string]string, error) {
	return readVersion(b, location{bucket, key}, version, func(version string) (map[string]string, error) {
		return b.Posix.GetObjectTagging(ctx, bucket, key, version)
	})
}

func (b *Backend) GetObjectRetention(ctx context.Context, bucket, key, version string) ([]byte, error) {
	return readVersion(b, location{bucket, key}, version, func(version string) ([]byte, error) {
		return b.Posix.GetObjectRetention(ctx, bucket, key, version)
	})
}

func (b *Backend) GetObjectLegalHold(ctx context.Context, bucket, key, version string) (*bool, error) {
	return readVersion(b, location{bucket, key}, version, func(version string) (*bool, error) {
		return b.Posix.GetObjectLegalHold(ctx, bucket, key, version)
	})
}
