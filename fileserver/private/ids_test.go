package private

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

func TestAnUploadIDCannotNameAnotherBucket(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withoutXattrs))
	other := *s
	other.bucket = aws.String("other")
	_, err := s.CreateBucket(s.ctx, &s3.CreateBucketInput{Bucket: other.bucket})
	must(t, err)
	other.put("report", "kept", "")

	_, err = s.AbortMultipartUpload(s.ctx, &s3.AbortMultipartUploadInput{Bucket: s.bucket, Key: aws.String("any"), UploadId: aws.String("../../../../other")})
	if errorCode(err) != "InvalidArgument" {
		t.Errorf("AbortMultipartUpload: %v", err)
	}
	other.want("report", "", "kept [] map[]")
}

func TestAVersionIDCannotNameAFile(t *testing.T) {
	dirs := newLayout(t, withoutXattrs)
	s := startWithBucket(t, dirs)
	s.setVersioning(types.BucketVersioningStatusEnabled)
	s.put("key", "one", "")
	s.put("key", "two", "")
	outside := filepath.Join(dirs.metadata, "note.txt")
	must(t, os.WriteFile(outside, []byte("not an object"), 0o600))
	id := strings.Repeat("../", 6) + "note.txt" // as long as a real version ID

	s.want("key", id, "InvalidArgument")
	if err := s.copy("copy", "key?versionId="+id); errorCode(err) != "InvalidArgument" {
		t.Errorf("CopyObject: %v", err)
	}
	if err := s.putMultipart("copy", "", "key?versionId="+url.QueryEscape(id), ""); errorCode(err) != "InvalidArgument" {
		t.Errorf("UploadPartCopy: %v", err)
	}
	_, err := s.DeleteObject(s.ctx, &s3.DeleteObjectInput{Bucket: s.bucket, Key: aws.String("key"), VersionId: &id})
	if errorCode(err) != "InvalidArgument" {
		t.Errorf("DeleteObject: %v", err)
	}
	result, err := s.DeleteObjects(s.ctx, &s3.DeleteObjectsInput{Bucket: s.bucket,
		Delete: &types.Delete{Objects: []types.ObjectIdentifier{{Key: aws.String("key"), VersionId: &id}}}})
	if err == nil && len(result.Deleted) > 0 {
		t.Errorf("DeleteObjects deleted %+v", result.Deleted)
	}
	if !exists(outside) {
		t.Error("the file outside the buckets was deleted")
	}
}
