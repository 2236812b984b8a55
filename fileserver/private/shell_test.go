package private

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

func (s *server) etag(key string) string {
	s.t.Helper()
	out, err := s.HeadObject(s.ctx, &s3.HeadObjectInput{Bucket: s.bucket, Key: &key})
	must(s.t, err)
	return aws.ToString(out.ETag)
}

func TestFilesFromAShellHaveCurrentETags(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.setVersioning(types.BucketVersioningStatusEnabled)
		version := s.put("edited", "one", "k=v")
		uploaded := s.etag("edited")
		for _, key := range []string{"edited", "created"} {
			must(t, os.WriteFile(filepath.Join(dirs.objects, "bucket", key), []byte("from a shell"), 0o600))
			if etag := s.etag(key); etag == "" || etag == uploaded {
				t.Errorf("%s has the ETag %q", key, etag)
			}
			_, err := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: &key, Body: strings.NewReader("x"), IfNoneMatch: aws.String("*")})
			if errorCode(err) != "PreconditionFailed" {
				t.Errorf("If-None-Match on %s: %v", key, err)
			}
		}
		edited := s.etag("edited")
		s.want("edited", "", "from a shell [k=v] map[note:k=v]")
		newer := s.put("edited", "two", "")
		s.want("edited", version, "from a shell [k=v] map[note:k=v]")
		s.remove("edited", newer)
		if etag := s.etag("edited"); etag != edited {
			t.Errorf("the restored version has the ETag %s, want %s", etag, edited)
		}

		version = s.put("restored", "one", "")
		s.remove("restored", s.put("restored", "two", ""))
		if etag := s.etag("restored"); etag != uploaded {
			t.Errorf("version %s has the ETag %s after its restoration, want %s", version, etag, uploaded)
		}
	})
}

func TestLinksAndFIFOsAreNotObjects(t *testing.T) {
	dirs := newLayout(t, withoutXattrs)
	s := startWithBucket(t, dirs)
	bucket, outside := filepath.Join(dirs.objects, "bucket"), t.TempDir()
	must(t, os.WriteFile(outside+"/note", []byte("outside"), 0o600))
	must(t, os.Symlink(outside, bucket+"/folder"))
	must(t, os.Symlink(outside+"/note", bucket+"/file"))
	must(t, syscall.Mkfifo(bucket+"/pipe", 0o600))
	for _, key := range []string{"file", "folder/note", "folder/new", "pipe"} {
		_, put := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: &key})
		_, remove := s.DeleteObject(s.ctx, &s3.DeleteObjectInput{Bucket: s.bucket, Key: &key})
		many, err := s.DeleteObjects(s.ctx, &s3.DeleteObjectsInput{Bucket: s.bucket, Delete: &types.Delete{Objects: []types.ObjectIdentifier{{Key: &key}}}})
		must(t, err)
		for i, code := range []string{s.describe(key, ""), errorCode(put), errorCode(remove), errorCode(s.copy("copy", key)), errorCode(s.putMultipart("copy", "", key, ""))} {
			if code != "AccessDenied" || len(many.Errors) != 1 {
				t.Errorf("%s, request %d: %s; DeleteObjects has %d errors", key, i, code, len(many.Errors))
			}
		}
	}
	if _, err := s.ListObjectsV2(s.ctx, &s3.ListObjectsV2Input{Bucket: s.bucket, Prefix: aws.String("folder/")}); errorCode(err) != "AccessDenied" {
		t.Errorf("listing through a link: %v", err)
	}
	list, err := s.ListObjectsV2(s.ctx, &s3.ListObjectsV2Input{Bucket: s.bucket})
	must(t, err)
	if versions, _ := s.versions("file"); len(list.Contents)+len(versions) > 0 {
		t.Errorf("%d objects and %d versions are listed", len(list.Contents), len(versions))
	}
	if entries, _ := os.ReadDir(outside); len(entries) != 1 {
		t.Errorf("outside the bucket: %v", entries)
	}
}

func TestDeletionKeepsPreparedFolders(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		inbox := filepath.Join(dirs.objects, "bucket", "inbox")
		must(t, os.Mkdir(inbox, 0o700))
		must(t, os.Chmod(inbox, os.ModeSetgid|0o770))
		for _, key := range []string{"inbox/implied/job", "implied/job"} {
			s.put(key, "x", "")
			s.remove(key, "")
		}
		if !exists(inbox) || exists(inbox+"/implied") || exists(inbox+"/../implied") {
			t.Errorf("the prepared folder exists: %v; the implied ones: %v, %v", exists(inbox), exists(inbox+"/implied"), exists(inbox+"/../implied"))
		}
		s.want("inbox", "", "NoSuchKey")
		s.want("inbox/", "", "NoSuchKey")
	})
}

// makeZFSControl creates a folder with a file, which the server takes for the snapshots of ZFS.
func makeZFSControl(t *testing.T, control string) {
	must(t, os.MkdirAll(control, 0o700))
	must(t, os.WriteFile(control+"/a", []byte("old"), 0o600))
	var stat syscall.Stat_t
	must(t, syscall.Stat(control, &stat))
	inode := zfsControlInode
	t.Cleanup(func() { zfsControlInode = inode })
	zfsControlInode = stat.Ino
}

func TestOnlyTheRealSnapshotFolderOfZFSIsNotServed(t *testing.T) {
	dirs := newLayout(t, withXattrs)
	makeZFSControl(t, filepath.Join(dirs.objects, "bucket", ".zfs"))
	s := startWithClock(t, dirs).simple
	must(t, s.Put("copy/.zfs/a", "stored"))
	s.Want("copy/.zfs/a", "stored")
	s.Want(".zfs/a", "AccessDenied")
	for _, err := range []error{s.Put(".zfs/new/", ""), s.Delete(".zfs/a"), s.Copy("b", ".zfs/a")} {
		s.WantCode(err, "AccessDenied")
	}
	if got := s.List("") + " " + s.List("/"); got != "copy/.zfs/a copy/" {
		t.Errorf("the bucket lists %q", got)
	}
}
