package private

import (
	"cmp"
	"context"
	"io"
	"maps"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// maxCopySize is S3's limit for CopyObject and UploadPartCopy.
const maxCopySize = 5 << 30

// source is the open source of a copy.
type source struct {
	*file
	content *os.File
	version string // as the request names it
}

func (b *Backend) openSource(ctx context.Context, name string, conditions backend.PreConditions) (*source, error) {
	bucket, key, version, err := backend.ParseCopySource(name)
	if err != nil {
		return nil, err
	}
	if _, err := b.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &bucket}); err != nil {
		return nil, err
	}
	object := location{bucket, key}
	return readVersion(b, object, version, func(string) (*source, error) {
		f, err := b.loadSource(object, version)
		if err != nil {
			return nil, err
		}
		if err := backend.EvaluatePreconditions(f.etag(), f.info.ModTime(), conditions); err != nil {
			return nil, err
		}
		content, err := os.Open(f.path())
		return &source{f, content, version}, err
	})
}

// loadSource rejects a delete marker, whose file can still have the deleted content.
func (b *Backend) loadSource(object location, version string) (*file, error) {
	f, err := b.loadFile(object)
	if f != nil && version != "" && version != f.versionID() {
		f, err = b.loadFile(b.dirs.versionsOf(object).child(version))
	}
	switch {
	case err != nil || f.isObject():
		return f, err
	case version == "":
		return nil, s3err.GetAPIError(s3err.ErrNoSuchKey)
	case f == nil:
		return nil, s3err.GetNoSuchVersionErr(object.key, version)
	}
	return nil, s3err.APIError{Code: "InvalidRequest", HTTPStatusCode: http.StatusBadRequest, Description: "The source of a copy cannot be a delete marker."}
}

func (s *source) section(start, length int64) (io.Reader, error) {
	if length > maxCopySize {
		return nil, s3err.GetCopySourceObjectTooLargeErr(maxCopySize)
	}
	return io.NewSectionReader(s.content, start, length), nil
}

// CopyObject writes a new file also for a copy of an object onto itself, so that all of its metadata changes at once.
func (b *Backend) CopyObject(ctx context.Context, in s3response.CopyObjectInput) (out s3response.CopyObjectOutput, _ error) {
	from, err := b.openSource(ctx, *in.CopySource, backend.PreConditions{IfMatch: in.CopySourceIfMatch, IfNoneMatch: in.CopySourceIfNoneMatch,
		IfModSince: in.CopySourceIfModifiedSince, IfUnmodeSince: in.CopySourceIfUnmodifiedSince})
	if err != nil {
		return out, err
	}
	defer from.content.Close()
	if from.location == (location{*in.Bucket, *in.Key}) && from.version == "" && in.MetadataDirective != types.MetadataDirectiveReplace {
		return out, s3err.GetAPIError(s3err.ErrInvalidCopyDest)
	}
	put, inherited := describeCopy(&in, from.file)
	put.Body, err = from.section(0, from.size())
	if err != nil {
		return out, err
	}
	stored, err := b.put(ctx, put, inherited)
	if err != nil {
		return out, explain(err)
	}
	out.VersionId = &stored.VersionID
	out.CopySourceVersionId = &from.version
	out.CopyObjectResult = &s3response.CopyObjectResult{ETag: &stored.ETag, LastModified: b.modificationTime(location{*in.Bucket, *in.Key}), ChecksumType: stored.ChecksumType}
	checksum.In(&stored).CopyTo(out.CopyObjectResult)
	return out, nil
}

func (b *Backend) modificationTime(object location) *time.Time {
	info, err := os.Lstat(object.path())
	if err != nil { // another request has already deleted the object
		return new(time.Now())
	}
	return new(info.ModTime())
}

// describeCopy returns the upload that a copy stands for, and the attributes that it inherits.
func describeCopy(in *s3response.CopyObjectInput, from *file) (s3response.PutObjectInput, attributes) {
	put := s3response.PutObjectInput{
		Bucket: in.Bucket, Key: in.Key, ContentLength: new(from.size()), WebsiteRedirectLocation: in.WebsiteRedirectLocation,
		ChecksumAlgorithm: cmp.Or(in.ChecksumAlgorithm, types.ChecksumAlgorithm(from.attributes.checksum().Algorithm)),
		ObjectLockMode:    in.ObjectLockMode, ObjectLockRetainUntilDate: in.ObjectLockRetainUntilDate, ObjectLockLegalHoldStatus: in.ObjectLockLegalHoldStatus,
	}
	inherited := attributes{}
	if in.MetadataDirective == types.MetadataDirectiveReplace {
		put.ContentType = in.ContentType
		put.ContentEncoding = in.ContentEncoding
		put.ContentLanguage = in.ContentLanguage
		put.ContentDisposition = in.ContentDisposition
		put.CacheControl = in.CacheControl
		put.Expires = in.Expires
		put.Metadata = in.Metadata
	} else {
		inherited = from.attributes.only(propertyAttributes...)
		if from.isFolder() || strings.HasSuffix(*in.Key, "/") { // the content type shows which objects are folders
			inherited = inherited.only(metadataAttribute)
		}
	}
	if in.TaggingDirective == types.TaggingDirectiveReplace {
		put.Tagging = in.Tagging
	} else {
		maps.Copy(inherited, from.attributes.only(tagsAttribute))
	}
	return put, inherited
}

func (b *Backend) UploadPartCopy(ctx context.Context, in *s3.UploadPartCopyInput) (out s3response.CopyPartResult, _ error) {
	u, err := b.loadUpload(location{*in.Bucket, *in.Key}, *in.UploadId)
	if err != nil {
		return out, err
	}
	from, err := b.openSource(ctx, *in.CopySource, backend.PreConditions{IfMatch: in.CopySourceIfMatch, IfNoneMatch: in.CopySourceIfNoneMatch,
		IfModSince: in.CopySourceIfModifiedSince, IfUnmodeSince: in.CopySourceIfUnmodifiedSince})
	if err != nil {
		return out, err
	}
	defer from.content.Close()
	start, length, err := backend.ParseCopySourceRange(from.size(), aws.ToString(in.CopySourceRange))
	if err != nil {
		return out, err
	}
	length = min(length, from.size()-start)
	body, err := from.section(start, length)
	if err == nil {
		body, err = withChecksum(body, u.attributes.checksum().Algorithm)
	}
	if err != nil {
		return out, err
	}
	part, err := b.UploadPart(ctx, &s3.UploadPartInput{Bucket: in.Bucket, Key: in.Key, UploadId: in.UploadId, PartNumber: in.PartNumber, Body: body, ContentLength: &length})
	if err != nil {
		return out, err
	}
	out = s3response.CopyPartResult{ETag: part.ETag, LastModified: time.Now(), CopySourceVersionId: from.version}
	checksum.In(part).CopyTo(&out)
	return out, nil
}

// trailingChecksum is a body whose checksum versitygw requests after it has read the body.
type trailingChecksum struct{ *utils.HashReader }

func (c trailingChecksum) Algorithm() string { return string(c.Type()) }
func (c trailingChecksum) Checksum() string  { return c.Sum() }

func withChecksum(body io.Reader, algorithm string) (io.Reader, error) {
	if algorithm == "" {
		return body, nil
	}
	hashed, err := utils.NewHashReader(body, "", utils.HashType(strings.ToLower(algorithm)))
	return trailingChecksum{hashed}, err
}
