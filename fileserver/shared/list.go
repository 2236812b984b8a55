//go:build linux

package shared

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/internal/listing"
)

// nullVersion is the version ID of every object.
const nullVersion = "null"

func (s *server) newWalk(ctx context.Context, bucket string) listing.Walk {
	return func(entries *listing.Page) error {
		r, err := s.begin(ctx, bucket, "")
		if err != nil {
			return err
		}
		p := page{r, entries, fileserver.EncodesKeys(ctx)}
		return p.read()
	}
}

func (s *server) ListObjects(ctx context.Context, in *s3.ListObjectsInput) (s3response.ListObjectsResult, error) {
	return s.newWalk(ctx, *in.Bucket).ListObjects(ctx, in)
}

func (s *server) ListObjectsV2(ctx context.Context, in *s3.ListObjectsV2Input) (s3response.ListObjectsV2Result, error) {
	return s.newWalk(ctx, *in.Bucket).ListObjectsV2(ctx, in)
}

// ListObjectVersions lists each object as its null version.
func (s *server) ListObjectVersions(ctx context.Context, in *s3.ListObjectVersionsInput) (s3response.ListVersionsResult, error) {
	out, p, err := s.newWalk(ctx, *in.Bucket).ListObjectVersions(in)
	for _, o := range p.Objects {
		out.Versions = append(out.Versions, s3response.ObjectVersion{Key: o.Key, ETag: o.ETag, Size: o.Size, LastModified: o.LastModified,
			VersionId: aws.String(nullVersion), IsLatest: aws.Bool(true), StorageClass: types.ObjectVersionStorageClassStandard})
	}
	if *out.IsTruncated {
		out.NextVersionIdMarker = aws.String(nullVersion)
	}
	return out, err
}
