package private

import (
	"archive/tar"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// legacyArchive is a data directory that release 1bbb8c3f wrote with testdata/write-1bbb8c3f.sh.
var legacyArchive, _ = filepath.Abs("testdata/1bbb8c3f.tar.gz")

func extractLegacyData(t *testing.T, dirs layout, preserveTimes bool) {
	t.Helper()
	extractArchive(t, legacyArchive, dirs, preserveTimes)
}

func setXattrs(t *testing.T, path string, header *tar.Header) {
	for record, value := range header.PAXRecords {
		if name, ok := strings.CutPrefix(record, "SCHILY.xattr.user."); ok {
			must(t, unix.Setxattr(path, xattrPrefix+name, []byte(value), 0))
		}
	}
}

func extractArchive(t *testing.T, name string, dirs layout, preserveTimes bool) {
	t.Helper()
	file, err := os.Open(name)
	must(t, err)
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	must(t, err)
	for archive := tar.NewReader(unzipped); ; {
		header, err := archive.Next()
		if err == io.EOF {
			return
		}
		must(t, err)
		path := filepath.Join(filepath.Dir(dirs.objects), header.Name)
		if header.Typeflag == tar.TypeDir {
			must(t, os.MkdirAll(path, 0o700))
			setXattrs(t, path, header)
			continue
		}
		content, err := io.ReadAll(archive)
		must(t, err)
		must(t, os.WriteFile(path, content, 0o600))
		setXattrs(t, path, header)
		if preserveTimes {
			must(t, os.Chtimes(path, header.ModTime, header.ModTime))
		}
	}
}

// checkLegacyData checks what release 1bbb8c3f itself returned correctly.
func checkLegacyData(s *server) {
	t := s.t
	s.bucket = aws.String("plain")
	s.want("dir/tagged", "", "tagged [public=yes] map[author:alice]")
	s.want("folder/", "", " [] map[]")
	s.want("meta/versioning", "", "collision [] map[]")
	s.want("large", "", fmt.Sprintf("large [%s] map[note:%s]", longTags, strings.Repeat("v", 2000)))
	head, err := s.HeadObject(s.ctx, &s3.HeadObjectInput{Bucket: s.bucket, Key: aws.String("dir/tagged")})
	must(t, err)
	if *head.ContentType != "text/csv" || len(*head.ETag) != 34 {
		t.Errorf("dir/tagged has type %s and ETag %s", *head.ContentType, *head.ETag)
	}
	tagging, err := s.GetBucketTagging(s.ctx, &s3.GetBucketTaggingInput{Bucket: s.bucket})
	must(t, err)
	if len(tagging.TagSet) != 1 || *tagging.TagSet[0].Value != "physics" {
		t.Errorf("bucket tags: %v", tagging.TagSet)
	}

	s.bucket = aws.String("versioned")
	versions := s.sortedVersions("a")
	if len(versions) != 3 {
		t.Fatalf("versions of a: %v, want 3", versions)
	}
	s.want("a", call.NullVersion, "a0 [n=0] map[]")
	s.want("a", versions[0], "a1 [n=1] map[]")
	s.want("a", versions[1], "a2 [n=2] map[]")
	s.want("deleted", "", "NoSuchKey")
	s.want("deleted", s.sortedVersions("deleted")[0], "d1 [] map[]")
}

func TestDataOf1bbb8c3fIsMigrated(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		extractLegacyData(t, dirs, true)
		s := startServer(t, dirs)
		checkLegacyData(s)

		// The release confirmed these uploads, but left the attributes of the replaced objects on them.
		s.want("again", "", "g2 [] map[]")
		if versions, markers := s.versions("again"); len(versions) != 2 || len(markers) != 1 {
			t.Errorf("again has versions %v and delete markers %v, want two and one", versions, markers)
		}
		s.bucket = aws.String("plain")
		s.want("replaced", "", "confidential [] map[]")

		uploads, err := s.ListMultipartUploads(s.ctx, &s3.ListMultipartUploadsInput{Bucket: s.bucket})
		must(t, err)
		upload := uploads.Uploads[0]
		parts, err := s.ListParts(s.ctx, &s3.ListPartsInput{Bucket: s.bucket, Key: upload.Key, UploadId: upload.UploadId})
		must(t, err)
		_, err = s.CompleteMultipartUpload(s.ctx, &s3.CompleteMultipartUploadInput{Bucket: s.bucket, Key: upload.Key, UploadId: upload.UploadId,
			MultipartUpload: &types.CompletedMultipartUpload{Parts: []types.CompletedPart{{PartNumber: aws.Int32(1), ETag: parts.Parts[0].ETag}}}})
		must(t, err)
		s.want("unfinished", "", "unfinished [part=yes] map[]")

		// A second start must not apply the legacy attributes again.
		_, err = s.DeleteObjectTagging(s.ctx, &s3.DeleteObjectTaggingInput{Bucket: s.bucket, Key: aws.String("dir/tagged")})
		must(t, err)
		s.stop()
		s = startServer(t, dirs)
		s.bucket = aws.String("plain")
		s.want("dir/tagged", "", "tagged [] map[author:alice]")
	})
}

func TestMigrationOfACopyWithNewModificationTimes(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		extractLegacyData(t, dirs, false)
		checkLegacyData(startServer(t, dirs))
	})
}

func TestFallbackIsChosenAndReported(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	dirs := newLayout(t, withXattrs)
	must(t, os.MkdirAll(dirs.versions(), 0o700))
	must(t, syscall.Mkfifo(dirs.objects, 0o600)) // Linux allows no user attributes on a FIFO
	var log strings.Builder
	store, err := openAttributes(dirs, nil, servertest.NewLogger(&log))
	must(t, err)
	if _, ok := store.(*fileStore); !ok || !strings.Contains(log.String(), "cannot use extended attributes in "+dirs.objects) {
		t.Errorf("opened %T and logged %q", store, &log)
	}
}

func TestLostExtendedAttributesStopTheStart(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startVersioned(t, dirs)
	s.putAll("a", "a")
	s.stop()
	must(t, unix.Removexattr(dirs.versions(), xattrPrefix+markerAttribute))
	if _, err := openAttributes(dirs, nil, servertest.NewLogger(io.Discard)); err == nil || !strings.Contains(err.Error(), "cp -a") {
		t.Fatalf("got %v, want an error that names the remedy", err)
	}
	must(t, os.RemoveAll(dirs.largeValues()))
	_, err := openAttributes(dirs, nil, servertest.NewLogger(io.Discard))
	must(t, err)
}

func TestObjectsCopiedWithoutExtendedAttributesStopTheStart(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	s := startWithBucket(t, dirs)
	s.put("a", "a", "")
	s.stop()
	copied := layout{objects: t.TempDir(), metadata: dirs.metadata}
	must(t, os.CopyFS(copied.objects, os.DirFS(dirs.objects)))
	if _, err := openAttributes(copied, nil, servertest.NewLogger(io.Discard)); err == nil || !strings.Contains(err.Error(), copied.objects+" has lost") {
		t.Errorf("got %v, want an error that names the copy", err)
	}
}
