package private

import (
	"os"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

func (s *server) wantListing(delimiter, want string) {
	s.t.Helper()
	if got := s.simple.List(delimiter); got != want {
		s.t.Errorf("the bucket lists %q, want %q", got, want)
	}
}

func TestAFolderIsListedOnlyWithACurrentObject(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithClock(t, dirs)
		must(t, s.simple.MakeBucket())
		must(t, os.MkdirAll("bucket/empty/deep", 0o700))
		must(t, os.Symlink("../live-1", "bucket/empty/link"))
		s.put("live-1/deep/a", "x", "")
		s.put("marked/deep/", "", "")
		s.wantListing("/", "live-1/ marked/")
		must(t, os.RemoveAll("bucket/empty"))

		s.setVersioning(types.BucketVersioningStatusEnabled)
		for _, key := range []string{"dead-1/deep/a", "live-0/a", "live-1/a", "marked/a", "z/a"} {
			s.put(key, "x", "")
			s.remove(key, "")
		}
		s.wantListing("/", "live-1/ marked/")
		s.wantListing("-", "marked/deep/ live-")
		page, err := s.ListObjects(s.ctx, &s3.ListObjectsInput{Bucket: s.bucket, Delimiter: new("/"), MaxKeys: new(int32(2))})
		must(t, err)
		if len(page.CommonPrefixes) != 2 || *page.IsTruncated {
			t.Errorf("a page has %d folders, and is truncated: %v", len(page.CommonPrefixes), *page.IsTruncated)
		}
		for _, want := range []int{5, 2} { // before and after the expiry
			versions, err := s.ListObjectVersions(s.ctx, &s3.ListObjectVersionsInput{Bucket: s.bucket, Delimiter: new("/")})
			must(t, err)
			if len(versions.CommonPrefixes) != want {
				t.Errorf("the listing of versions has %d folders, want %d", len(versions.CommonPrefixes), want)
			}
			s.clock.Advance(2 * day)
			s.expire(day)
		}
	})
}

func TestUnlistedFoldersAreDeletedOnlyWithTheirBucket(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		must(t, os.MkdirAll("bucket/empty/deep", 0o700))
		must(t, os.Chmod("bucket/empty/deep", 0o755))
		for _, key := range []string{"a/file", "z/file", "a/folder/", "z/folder/"} {
			s.put(key, "", "")
			s.simple.WantCode(s.simple.RemoveBucket(), "BucketNotEmpty")
			s.wantListing("", key)
			if !exists("bucket/empty/deep") {
				t.Fatalf("beside %s, the rejected deletion has removed a folder", key)
			}
			s.remove(key, "")
		}
		must(t, s.simple.RemoveBucket())
		if exists("bucket") {
			t.Error("the bucket's directory remains")
		}
	})
}
