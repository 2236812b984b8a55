package servertest

import (
	"crypto/md5"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

func (s *site) wantProperties(key, want string) {
	s.t.Helper()
	object, content, err := s.Read(key, nil)
	s.must(err)
	tags, err := s.Tags(key, nil)
	s.must(err)
	got := fmt.Sprintf("%s %s [%s] %v [%s]", content, *object.ContentType, aws.ToString(object.CacheControl), object.Metadata, tags)
	if got != want {
		s.t.Errorf("%s is %s, want %s", key, got, want)
	}
}

func testProperties(s *site) {
	ctx, metadata := s.t.Context(), map[string]string{"note": "one"}
	_, err := s.PutObject(ctx, &s3.PutObjectInput{Bucket: s.Bucket, Key: new("a"), Body: strings.NewReader("x"),
		ContentType: new("text/csv"), CacheControl: new("no-store"), Metadata: metadata, Tagging: new("k=v")})
	s.must(err)
	const original = "x text/csv [no-store] map[note:one] [k=v]"
	s.wantProperties("a", original)
	s.must(s.Copy("b", "a"))
	s.wantProperties("b", original)

	started, err := s.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: s.Bucket, Key: new("c"),
		ContentType: new("text/csv"), CacheControl: new("no-store"), Metadata: metadata, Tagging: new("k=v")})
	s.must(err)
	s.must(s.Resume("c", *started.UploadId).SendAll("x").Complete(1))
	s.wantProperties("c", original)

	s.WantCode(s.Copy("a", "a"), "InvalidRequest")
	s.WantCode(s.Copy("a", "missing"), "NoSuchKey")
	_, err = s.CopyObject(ctx, &s3.CopyObjectInput{Bucket: s.Bucket, Key: new("a"), CopySource: new("bucket/a"),
		MetadataDirective: types.MetadataDirectiveReplace, ContentType: new("text/html")})
	s.must(err)
	s.wantProperties("a", "x text/html [] map[] [k=v]")
	_, err = s.CopyObject(ctx, &s3.CopyObjectInput{Bucket: s.Bucket, Key: new("a"), CopySource: new("bucket/b"),
		TaggingDirective: types.TaggingDirectiveReplace, Tagging: new("n=2")})
	s.must(err)
	s.wantProperties("a", "x text/csv [no-store] map[note:one] [n=2]")
	_, err = s.PutObject(ctx, &s3.PutObjectInput{Bucket: s.Bucket, Key: new("a"), Body: strings.NewReader("y"), ContentType: new("text/plain")})
	s.must(err)
	s.wantProperties("a", "y text/plain [] map[] []")
}

func testConditions(s *site) {
	s.retrySlowDowns()
	var ifMatch *string
	for round := range max(4, rounds(10)) {
		var writers sync.WaitGroup
		var winners atomic.Int32
		for i := range 4 {
			in := &s3.PutObjectInput{Bucket: s.Bucket, Key: new("lock"), Body: strings.NewReader(fmt.Sprint(round, i)), IfMatch: ifMatch}
			if ifMatch == nil {
				in.IfNoneMatch = new("*")
			}
			writers.Go(func() {
				if _, err := s.PutObject(s.t.Context(), in); err == nil {
					winners.Add(1)
				} else {
					s.WantCode(err, "PreconditionFailed")
				}
			})
		}
		writers.Wait()
		if winners.Load() != 1 {
			s.t.Errorf("round %d has %d winners", round, winners.Load())
		}
		object, _, err := s.Read("lock", nil)
		s.must(err)
		ifMatch = object.ETag
	}
	_, err := s.DeleteObject(s.t.Context(), &s3.DeleteObjectInput{Bucket: s.Bucket, Key: new("lock"), IfMatch: new(`"other"`)})
	s.WantCode(err, "PreconditionFailed")
	_, err = s.DeleteObject(s.t.Context(), &s3.DeleteObjectInput{Bucket: s.Bucket, Key: new("lock"), IfMatch: ifMatch})
	s.must(err)
	s.Want("lock", "NoSuchKey")
}

func (s *site) wantListing(delimiter, want string) {
	s.t.Helper()
	if got := s.List(delimiter); got != want {
		s.t.Errorf("the bucket lists %q, want %q", got, want)
	}
}

func testFolders(s *site) {
	for _, key := range []string{"implied/deep/a", "marked/", "marked/a", "file"} {
		s.must(s.Put(key, ""))
	}
	s.wantListing("", "file implied/deep/a marked/ marked/a")
	for key, code := range map[string]string{"marked": "ExistingObjectIsDirectory", "file/": "ObjectParentIsFile"} {
		if s.storesTwins {
			code = ""
		}
		s.WantCode(s.Put(key, ""), code)
		if code == "" {
			s.must(s.Delete(key))
		}
	}
	s.WantCode(s.Put("new/"+strings.Repeat("n", 256), "x"), "KeyTooLongError")
	for range 2 {
		s.must(s.Put(strings.Repeat("n", 255), "x"))
	}
	for _, key := range []string{"implied", "file/", "file/a", "missing/a", "implied/deep/a", "marked/a", strings.Repeat("n", 255)} {
		s.must(s.Delete(key))
	}
	s.wantListing("/", "file marked/")
	s.WantCode(s.RemoveBucket(), "BucketNotEmpty")
	_, err := s.DeleteObjects(s.t.Context(), &s3.DeleteObjectsInput{Bucket: s.Bucket, Delete: &types.Delete{Objects: []types.ObjectIdentifier{{Key: new("file")}, {Key: new("marked/")}}}})
	s.must(err)
	s.must(s.RemoveBucket())
	s.WantCode(s.Put("a", "x"), "NoSuchBucket")
}

func testRejectedUploads(s *site) {
	s.must(s.Put("a", "old"))
	for _, key := range []string{"a", "new/folder/a"} {
		_, err := s.PutObject(s.t.Context(), &s3.PutObjectInput{Bucket: s.Bucket, Key: &key, Body: strings.NewReader(Random(1, 1<<20)), ChecksumCRC32: new("AAAAAA==")})
		s.WantCode(err, "BadDigest")
	}
	s.WantCode(s.Put("dir//a", "x"), "InvalidArgument") // it would be another name of dir/a
	s.Want("a", "old")
	s.wantListing("/", "a")
	s.wantNoParts()
}

func etagOf(content string) string { return fmt.Sprintf(`"%x"`, md5.Sum([]byte(content))) }

// repeatDuring calls background in several goroutines until foreground has returned.
func repeatDuring(foreground func(), background func(worker, n int)) {
	var isDone atomic.Bool
	var workers sync.WaitGroup
	defer workers.Wait()
	defer isDone.Store(true)
	for worker := range 3 {
		workers.Go(func() {
			for n := 0; !isDone.Load(); n++ {
				background(worker, n)
			}
		})
	}
	foreground()
}

func testReadsDuringOverwrites(s *site) {
	s.retrySlowDowns()
	write := func(n int) error {
		content := Random(uint64(n), 1+n%7)
		_, err := s.PutObject(s.t.Context(), &s3.PutObjectInput{Bucket: s.Bucket, Key: new("a"), Body: strings.NewReader(content),
			Metadata: map[string]string{"etag": etagOf(content)}})
		return err
	}
	s.must(write(0))
	repeatDuring(func() {
		for n := range rounds(600) {
			s.must(write(n))
		}
	}, func(int, int) {
		object, content, err := s.Read("a", nil)
		if s.isCutOff(err) {
			return
		}
		if err != nil {
			s.t.Error(err)
		} else if want := etagOf(content); *object.ETag != want || object.Metadata["etag"] != want {
			s.t.Errorf("content with the MD5 %s has the ETag %s and the metadata of %s", want, *object.ETag, object.Metadata["etag"])
		}
	})
}

func testUploadsDuringDeletions(s *site) {
	s.retrySlowDowns()
	churn := func(worker, n int) {
		key := fmt.Sprintf("table/a/b/c/%d/%d", worker, n)
		if err := errors.Join(s.Put(key, "x"), s.Delete(key)); err != nil {
			s.t.Error(err)
		}
	}
	repeatDuring(func() {
		for n := range rounds(150) {
			churn(-1, n)
		}
	}, churn)
	s.wantEmptied()
}

func testLinks(s *site) {
	outside := s.t.TempDir()
	s.must(os.WriteFile(filepath.Join(outside, "note"), []byte("secret"), 0o644))
	s.must(os.Symlink(outside, filepath.Join(s.folder, "folder")))
	s.must(os.Symlink(filepath.Join(outside, "note"), filepath.Join(s.folder, "file")))
	s.must(syscall.Mkfifo(filepath.Join(s.folder, "pipe"), 0o666))
	for _, key := range []string{"file", "folder/note", "folder/new", "pipe"} {
		_, _, read := s.Read(key, nil)
		_, tags := s.Tags(key, nil)
		for i, err := range []error{read, tags, s.Put(key, "x"), s.Copy("copy", key), s.uploadInOnePart(key)} {
			if code := Code(err); code != "AccessDenied" && code != "NoSuchKey" {
				s.t.Errorf("%s, request %d: %v", key, i, err)
			}
		}
		_ = s.Delete(key) // the files below show its effect
	}
	s.wantListing("", "")
	entries, err := os.ReadDir(outside)
	s.must(err)
	if content, _ := os.ReadFile(filepath.Join(outside, "note")); len(entries) != 1 || string(content) != "secret" {
		s.t.Errorf("outside the bucket are %v, and the note is %q", entries, content)
	}
}

func (s *site) uploadInOnePart(key string) error {
	started, err := s.CreateMultipartUpload(s.t.Context(), &s3.CreateMultipartUploadInput{Bucket: s.Bucket, Key: &key})
	if err != nil {
		return err
	}
	u := s.Resume(key, *started.UploadId)
	if err := u.Send(1, "new"); err != nil {
		return err
	}
	return u.Complete(1)
}

// testFailedSyncs fails each sync of each change in turn.
func testFailedSyncs(s *site) {
	ctx, tags := s.t.Context(), &types.Tagging{TagSet: []types.Tag{{Key: new("k"), Value: new("v")}}}
	for name, change := range map[string]func(key string) error{
		"upload":        func(key string) error { return s.Put(key, "new") },
		"new folder":    func(key string) error { return s.Put(key+"-folder/a", "new") },
		"folder object": func(key string) error { return s.Put(key+"-folder/", "") },
		"copy":          func(key string) error { return s.Copy(key+"-copy", key) },
		"deletion":      s.Delete,
		"bucket":        func(key string) error { return s.In(key).MakeBucket() },
		"tags": func(key string) error {
			_, err := s.PutObjectTagging(ctx, &s3.PutObjectTaggingInput{Bucket: s.Bucket, Key: &key, Tagging: tags})
			return err
		},
		"setting": func(string) error {
			_, err := s.PutBucketTagging(ctx, &s3.PutBucketTaggingInput{Bucket: s.Bucket, Tagging: tags})
			return err
		},
	} {
		for failing := int32(1); ; failing++ {
			key := fmt.Sprint(strings.ReplaceAll(name, " ", "-"), failing)
			s.must(s.Put(key, "old"))
			var count atomic.Int32
			s.onSync.Store(new(func() error {
				if count.Add(1) == failing {
					return syscall.EIO
				}
				return nil
			}))
			err := change(key)
			s.onSync.Store(nil)
			if count.Load() < failing {
				if err != nil || failing == 1 {
					s.t.Errorf("%s: %d syncs, and the result %v", name, count.Load(), err)
				}
				break
			}
			s.WantCode(err, "InternalError")
		}
	}
}

// testOverlappingUploads ends uploads while others to their bucket continue, and sends requests that reuse their buffers.
func testOverlappingUploads(s *site) {
	other, content := s.In("others"), Random(1, 2<<20)
	s.must(other.MakeBucket())
	for range rounds(5) {
		finish := s.StallPut("slow", content)
		finishLast := s.StallPut("slower", content)
		s.must(finish())
		s.must(other.Put("quick", "x"))
		s.must(finishLast())
	}
	s.Want("slower", content)
}

func testFormContent(s *site) {
	const kind = "multipart/form-data; boundary=b"
	for _, content := range []string{"no form", "--b\r\nContent-Disposition: form-data; name=a\r\n\r\n1\r\n--b--\r\n"} {
		_, err := s.PutObject(s.t.Context(), &s3.PutObjectInput{Bucket: s.Bucket, Key: new("form"), ContentType: new(kind), Body: strings.NewReader(content)})
		s.must(err)
		object, got, err := s.Read("form", nil)
		s.must(err)
		if got != content || *object.ContentType != kind {
			s.t.Errorf("got %q with the type %s, want %q", got, *object.ContentType, content)
		}
	}
}
