package servertest

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// putOldObject stores an object that was modified an hour ago, and returns its ETag.
func (s *site) putOldObject(key string) *string {
	s.t.Helper()
	s.must(s.Put(key, "content"))
	s.must(os.Chtimes(filepath.Join(s.folder, key), time.Time{}, time.Now().Add(-time.Hour)))
	object, _, err := s.Read(key, nil)
	s.must(err)
	return object.ETag
}

func testNotModified(s *site) {
	ctx, etag, later := s.t.Context(), s.putOldObject("a"), time.Now().Add(-time.Minute)
	_, get := s.GetObject(ctx, &s3.GetObjectInput{Bucket: s.Bucket, Key: new("a"), IfNoneMatch: etag})
	_, head := s.HeadObject(ctx, &s3.HeadObjectInput{Bucket: s.Bucket, Key: new("a"), IfNoneMatch: etag})
	_, since := s.GetObject(ctx, &s3.GetObjectInput{Bucket: s.Bucket, Key: new("a"), IfModifiedSince: &later})
	for name, err := range map[string]error{"GET": get, "HEAD": head, "If-Modified-Since": since} {
		failure, ok := errors.AsType[*smithyhttp.ResponseError](err)
		if !ok || failure.HTTPStatusCode() != http.StatusNotModified {
			s.t.Fatalf("%s: %v, want 304", name, err)
		}
		if header := failure.Response.Header; header.Get("ETag") != *etag || header.Get("Last-Modified") == "" {
			s.t.Errorf("%s: the headers are %v, want the ETag %s and a time", name, header, *etag)
		}
	}
}

func testCopyConditions(s *site) {
	ctx, etag, later := s.t.Context(), s.putOldObject("a"), time.Now().Add(-time.Minute)
	upload, err := s.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: s.Bucket, Key: new("b")})
	s.must(err)
	for _, in := range []s3.CopyObjectInput{{CopySourceIfNoneMatch: etag}, {CopySourceIfModifiedSince: &later}, {CopySourceIfMatch: new(`"other"`)}} {
		in.Bucket, in.Key, in.CopySource = s.Bucket, new("b"), new("bucket/a")
		_, err := s.CopyObject(ctx, &in)
		s.WantCode(err, "PreconditionFailed")
		_, err = s.UploadPartCopy(ctx, &s3.UploadPartCopyInput{
			Bucket: in.Bucket, Key: in.Key, CopySource: in.CopySource, UploadId: upload.UploadId, PartNumber: new(int32(1)),
			CopySourceIfMatch: in.CopySourceIfMatch, CopySourceIfNoneMatch: in.CopySourceIfNoneMatch, CopySourceIfModifiedSince: in.CopySourceIfModifiedSince,
		})
		s.WantCode(err, "PreconditionFailed")
	}
	s.Want("b", "NoSuchKey")
}

func testEmptyListingElements(s *site) {
	ctx := s.t.Context()
	first, err := s.ListObjects(ctx, &s3.ListObjectsInput{Bucket: s.Bucket})
	s.must(err)
	second, err := s.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: s.Bucket})
	s.must(err)
	versions, err := s.ListObjectVersions(ctx, &s3.ListObjectVersionsInput{Bucket: s.Bucket})
	s.must(err)
	for name, element := range map[string]*string{
		"Prefix": first.Prefix, "Marker": first.Marker, "Prefix of version 2": second.Prefix,
		"Prefix of versions": versions.Prefix, "KeyMarker": versions.KeyMarker, "VersionIdMarker": versions.VersionIdMarker,
	} {
		if element == nil || *element != "" {
			s.t.Errorf("%s is missing or not empty", name)
		}
	}
}

func testQuietDeletion(s *site) {
	for isQuiet, want := range map[bool]int{false: 1, true: 0} {
		s.must(s.Put("a", "x"))
		objects := []types.ObjectIdentifier{{Key: new("a")}, {Key: new("b"), VersionId: new("invalid")}}
		out, err := s.DeleteObjects(s.t.Context(), &s3.DeleteObjectsInput{Bucket: s.Bucket, Delete: &types.Delete{Objects: objects, Quiet: &isQuiet}})
		s.must(err)
		if len(out.Deleted) != want || len(out.Errors) != 1 {
			s.t.Errorf("with Quiet %v, the response has %d deletions and %d errors", isQuiet, len(out.Deleted), len(out.Errors))
		}
		s.Want("a", "NoSuchKey")
	}
}
