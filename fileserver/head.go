package fileserver

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// describeObject is GetObject without the body.
func (b s3Responses) describeObject(ctx context.Context, in *s3.GetObjectInput) (*s3.GetObjectOutput, error) {
	out, err := b.GetObject(ctx, in)
	if err == nil && out.Body != nil {
		_ = out.Body.Close() // nothing was written to it
	}
	return out, err
}

// HeadObject returns the description of a delete marker together with the error.
func (b s3Responses) HeadObject(ctx context.Context, in *s3.HeadObjectInput) (*s3.HeadObjectOutput, error) {
	o, err := b.describeObject(ctx, &s3.GetObjectInput{
		Bucket: in.Bucket, Key: in.Key, VersionId: in.VersionId, Range: in.Range, PartNumber: in.PartNumber, ChecksumMode: in.ChecksumMode,
		IfMatch: in.IfMatch, IfNoneMatch: in.IfNoneMatch, IfModifiedSince: in.IfModifiedSince, IfUnmodifiedSince: in.IfUnmodifiedSince,
	})
	if o == nil {
		return nil, err
	}
	out := &s3.HeadObjectOutput{
		ContentLength: o.ContentLength, ContentRange: o.ContentRange, AcceptRanges: o.AcceptRanges, PartsCount: o.PartsCount,
		ETag: o.ETag, LastModified: o.LastModified, VersionId: o.VersionId, DeleteMarker: o.DeleteMarker,
		StorageClass: o.StorageClass, Metadata: o.Metadata, TagCount: o.TagCount, ChecksumType: o.ChecksumType,
		ContentType: o.ContentType, ContentEncoding: o.ContentEncoding, ContentLanguage: o.ContentLanguage, ContentDisposition: o.ContentDisposition,
		CacheControl: o.CacheControl, ExpiresString: o.ExpiresString, WebsiteRedirectLocation: o.WebsiteRedirectLocation,
		ObjectLockMode: o.ObjectLockMode, ObjectLockRetainUntilDate: o.ObjectLockRetainUntilDate, ObjectLockLegalHoldStatus: o.ObjectLockLegalHoldStatus,
	}
	if in.ChecksumMode != "" {
		checksum.In(o).CopyTo(out)
	}
	return out, err
}

func (b s3Responses) GetObjectAttributes(ctx context.Context, in *s3.GetObjectAttributesInput) (out s3response.GetObjectAttributesResponse, _ error) {
	o, err := b.describeObject(ctx, &s3.GetObjectInput{Bucket: in.Bucket, Key: in.Key, VersionId: in.VersionId, ChecksumMode: types.ChecksumModeEnabled})
	if o == nil {
		return out, err
	}
	if err != nil {
		return s3response.GetObjectAttributesResponse{DeleteMarker: o.DeleteMarker}, s3err.GetAPIError(s3err.ErrNoSuchKey)
	}
	out = s3response.GetObjectAttributesResponse{
		ETag: backend.TrimEtag(o.ETag), ObjectSize: o.ContentLength, LastModified: o.LastModified, VersionId: o.VersionId,
		StorageClass: o.StorageClass, Checksum: &types.Checksum{ChecksumType: o.ChecksumType},
	}
	checksum.In(o).CopyTo(out.Checksum)
	return out, nil
}
