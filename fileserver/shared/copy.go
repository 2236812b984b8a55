//go:build linux

package shared

import (
	"cmp"
	"context"
	"io"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// maxCopySize is S3's limit for CopyObject and UploadPartCopy.
const maxCopySize = 5 << 30

// openSource opens the source of a copy as the caller.
func (s *server) openSource(ctx context.Context, source string, conditions backend.PreConditions) (*entry, error) {
	bucket, key, version, err := backend.ParseCopySource(source)
	if err != nil {
		return nil, err
	}
	r, err := s.beginObject(ctx, bucket, key, version)
	if err != nil {
		return nil, err
	}
	return r.openObject(conditions)
}

// read returns a range of an open entry as the content of a copy.
func (e *entry) read(start, length int64, algorithm string) (content, error) {
	if length > maxCopySize {
		return content{}, s3err.GetCopySourceObjectTooLargeErr(maxCopySize)
	}
	return content{io.NewSectionReader(e.file, start, length), length, checksum.Sum{Algorithm: algorithm}}, nil
}

func (s *server) CopyObject(ctx context.Context, in s3response.CopyObjectInput) (out s3response.CopyObjectOutput, _ error) {
	r, err := s.beginObject(ctx, *in.Bucket, *in.Key, "")
	if err != nil {
		return out, err
	}
	source, err := s.openSource(ctx, *in.CopySource, backend.PreConditions{IfMatch: in.CopySourceIfMatch, IfNoneMatch: in.CopySourceIfNoneMatch,
		IfModSince: in.CopySourceIfModifiedSince, IfUnmodeSince: in.CopySourceIfUnmodifiedSince})
	if err != nil {
		return out, err
	}
	defer source.file.Close()
	e, err := r.copyFrom(source, &in)
	if err != nil {
		return out, err
	}
	out.CopyObjectResult = &s3response.CopyObjectResult{ETag: &e.record.ETag, LastModified: aws.Time(e.modified()), ChecksumType: types.ChecksumType(e.record.Checksum.Type)}
	e.record.Checksum.CopyTo(out.CopyObjectResult)
	return out, nil
}

func (r *request) copyFrom(source *entry, in *s3response.CopyObjectInput) (*entry, error) {
	p, replaces := source.record.properties, in.MetadataDirective == types.MetadataDirectiveReplace
	if replaces {
		p = newProperties(in.ContentType, in.ContentEncoding, in.ContentLanguage, in.ContentDisposition, in.CacheControl, in.Expires, in.WebsiteRedirectLocation, in.Metadata)
	}
	stored, err := newRecord(p, in.Tagging, in.ObjectLockMode, in.ObjectLockLegalHoldStatus)
	if err != nil {
		return nil, err
	}
	if in.TaggingDirective != types.TaggingDirectiveReplace {
		stored.Tags = source.record.Tags
	}
	algorithm := cmp.Or(string(in.ChecksumAlgorithm), source.record.Checksum.Algorithm, checksum.Default)
	if source.path == r.path() && isFolder(&source.stat) == r.isForFolder() {
		if !replaces {
			return nil, s3err.GetAPIError(s3err.ErrInvalidCopyDest)
		}
		if in.ChecksumAlgorithm == "" || algorithm == source.record.Checksum.Algorithm {
			return r.updateObject(func(old *record) { old.properties, old.Tags = stored.properties, stored.Tags })
		}
	}
	body, err := source.read(0, source.size(), algorithm)
	if err != nil {
		return nil, err
	}
	return r.store(body, stored, writeConditions{})
}

func (s *server) UploadPartCopy(ctx context.Context, in *s3.UploadPartCopyInput) (out s3response.CopyPartResult, _ error) {
	u, err := s.openUpload(ctx, *in.Bucket, *in.Key, *in.UploadId)
	if err != nil {
		return out, err
	}
	source, err := s.openSource(ctx, *in.CopySource, backend.PreConditions{IfMatch: in.CopySourceIfMatch, IfNoneMatch: in.CopySourceIfNoneMatch,
		IfModSince: in.CopySourceIfModifiedSince, IfUnmodeSince: in.CopySourceIfUnmodifiedSince})
	if err != nil {
		return out, err
	}
	defer source.file.Close()
	start, length, err := backend.ParseCopySourceRange(source.size(), aws.ToString(in.CopySourceRange))
	if err != nil {
		return out, err
	}
	body, err := source.read(start, min(length, source.size()-start), u.Record.Checksum.Algorithm)
	if err != nil {
		return out, err
	}
	p, err := u.storePart(*in.PartNumber, body)
	out.ETag, out.LastModified = &p.ETag, p.Modified
	p.Checksum.CopyTo(&out)
	return out, err
}
