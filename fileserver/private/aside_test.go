package private

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/listing"
	"github.com/doorward/doorward/internal/tier"
	"github.com/doorward/doorward/internal/wait"
)

// wantNames checks the names at the top of the bucket's directory.
func (s *server) wantNames(want ...string) {
	s.t.Helper()
	var got []string
	for _, e := range entriesOf(inBucket("")) {
		if hidden, _ := isHidden(inBucket(e.Name() + "/")); !hidden {
			got = append(got, e.Name())
		}
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("the directory has %q, want %q", got, want)
	}
}

func TestOnlyACollidingFileGetsAnotherName(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		must(t, os.MkdirAll("bucket/c/leftover", 0o700))
		for _, key := range []string{"a", "a/x", "b/x", "b", "c"} {
			s.put(key, key, "k=v")
		}
		_, err := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: new("c/x"), IfMatch: new(`"other"`)})
		s.simple.WantCode(err, "NoSuchKey")
		s.wantNames("a", "a\xff.doorward", "b", "b\xff.doorward", "c")
		s.wantListing("", "a a/x b b/x c")
		for _, key := range []string{"a", "b"} {
			s.remove(key+"/x", "")
			s.want(key, "", key+" [k=v] map[note:k=v]")
			must(t, s.simple.Put(key+"/", ""))
			s.remove(key+"/", "")
			s.put(key, "overwritten", "")
		}
		s.remove("c", "")
		s.simple.WantCode(s.simple.RemoveBucket(), "BucketNotEmpty")
		s.remove("a", "")
		s.put("a", "new", "")
		s.wantNames("a", "b"+asideSuffix)
	})
}

func TestNoKeyReachesAFileThatWasSetAside(t *testing.T) {
	s := startVersioned(t, newLayout(t, withXattrs))
	id := s.put("a", "secret", "")
	s.put("a/b", "x", "")
	for _, name := range []string{"a%FF.doorward", "a%FF.DOORWARD", "a%FF.doorward/", "a%FF.doorward/b"} {
		key := strings.ReplaceAll(name, "%FF", "\xff")
		_, _, read := s.simple.Read(key, nil)
		_, tags := s.simple.Tags(key, nil)
		_, untag := s.DeleteObjectTagging(s.ctx, &s3.DeleteObjectTaggingInput{Bucket: s.bucket, Key: &key})
		for i, err := range []error{
			read, tags, untag, s.simple.Put(key, ""), s.simple.Delete(key), s.forceRemove(key, id), s.copy(key, "a/b"), s.copy("copy", name),
			s.putMultipart(key, "x", "", ""), s.putMultipart("copy", "", name, ""),
		} {
			if errorCode(err) != "InvalidURI" {
				t.Errorf("%s, request %d: %v", name, i, err)
			}
		}
		if _, err := s.files.OpenObject(requestFor(key)); fault.Code(err) != "InvalidArgument" {
			t.Errorf("the backend itself opens %s: %v", name, err)
		}
		page, err := s.files.listDirectly(listing.Query{Prefix: key, After: key}, afterNull+id)
		if err != nil || len(page.Entries) > 0 {
			t.Errorf("%s lists %v: %v", name, page, err)
		}
	}
	for _, similar := range []string{"a.doorward", "a%FF.doorward", "aÿ.doorward", "a\ufffd.doorward"} {
		s.simple.Want(similar, "NoSuchKey")
		s.put(similar, "other", "")
	}
	s.simple.Want("a", "secret")
}

func TestLocksAndExpiryApplyToAFileThatWasSetAside(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startLocked(t, dirs)
		old, current := s.put("a", "old", ""), s.put("a", "current", "")
		must(t, s.setHold("a", old, types.ObjectLockLegalHoldStatusOn))
		s.put("a/b", "below", "")
		must(t, s.setHold("a", current, types.ObjectLockLegalHoldStatusOn))
		s.wantLocked("a", current)
		s.remove("a", "")
		s.clock.Advance(1000 * day)
		s.expire(day)
		s.wantHistory("current old below", nil)
		for _, id := range []string{old, current} {
			must(t, s.setHold("a", id, types.ObjectLockLegalHoldStatusOff))
		}
		s.expire(day)
		s.wantNames("a")
		if exists(dirs.versionsOf(inBucket("a")).path()) {
			t.Error("the expiry has left versions")
		}
	})
}

func TestFilesOfAReleaseCanBeSetAside(t *testing.T) {
	s, dates := startOnCopiedVersions(t)
	delete(dates, "null")
	s.put("a/b", "x", "")
	s.put("deleted/b", "y", "")
	s.wantHistory("four three null one x deleted y restored", dates)
	s.simple.Want("deleted", "NoSuchKey")
	_, markers := s.versions("deleted")
	s.remove("deleted", markers[0])
	s.simple.Want("deleted", "deleted")
}

func TestAFileFromAShellNeverReplacesOneThatWasSetAside(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	s.put("a", "uploaded", "")
	s.put("a/b", "x", "")
	s.remove("a/b", "")
	must(t, os.WriteFile("bucket/a", nil, 0o600))
	s.wantListing("", "a")
	s.simple.WantCode(s.simple.Put("a/b", "x"), "ObjectParentIsFile")
	must(t, os.Remove("bucket/a"))
	s.simple.Want("a", "uploaded")
}

// utf8Store is on a file system that accepts only UTF-8.
type utf8Store struct{ attributeStore }

func (s utf8Store) move(from, to location) error {
	if strings.Contains(to.key, reservedByte) {
		return syscall.EILSEQ
	}
	return s.attributeStore.move(from, to)
}

func TestKeysConflictIfTheFileSystemRejectsTheSuffix(t *testing.T) {
	files := openIn(t, newLayout(t, withXattrs), durable.Off, t.Output())
	files.store = utf8Store{files.store}
	s := serve(t, files)
	must(t, s.simple.MakeBucket())
	s.put("a/b", "x", "")
	s.simple.WantCode(s.simple.Put("a", "x"), "ExistingObjectIsDirectory")
	s.simple.WantCode(s.simple.Put("a/b/c", "x"), "ObjectParentIsFile")
	s.wantListing("", "a/b")
}

func TestAFolderIgnoresThePendingRecordOfAFileWithItsInode(t *testing.T) {
	dirs := newLayout(t, withoutXattrs)
	s := startWithBucket(t, dirs)
	s.put("a/b", "x", "")
	info, err := os.Stat("bucket/a")
	must(t, err)
	pending, _ := s.files.store.(*fileStore).recordsOf(filepath.Join(dirs.objects, "bucket/a"), info)
	must(t, saveRecord(durable.Off, pending, attributes{etagAttribute: []byte("left by a crash")}))
	s.wantListing("", "a/b")
}

func TestWritesOfCollidingKeysOverlap(t *testing.T) {
	tier.CI(t)
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		var clients sync.WaitGroup
		for key, content := range map[string]string{"a": "1", "a/b": "2", "a/b/c": "3", "a/b/d/": ""} {
			clients.Go(func() {
				for range 100 {
					_, err := s.PutObject(s.ctx, &s3.PutObjectInput{Bucket: s.bucket, Key: &key, Body: strings.NewReader(content), Tagging: new("k=v"), IfNoneMatch: new("*")})
					s.simple.WantCode(err, "")
					s.want(key, "", content+" [k=v] map[]")
					s.simple.WantCode(s.simple.Delete(key), "")
					s.simple.Want(key, "NoSuchKey")
				}
			})
		}
		clients.Wait()
		s.wantListing("/", "")
		must(t, s.simple.RemoveBucket())
	})
}

func TestAKeyAndItsFolderObjectAreBothStored(t *testing.T) {
	s := startWithBucket(t, newLayout(t, withXattrs))
	const rounds = 50
	for n := range rounds {
		var clients sync.WaitGroup
		for _, end := range []string{"", "/", "/b"} {
			clients.Go(func() { s.simple.WantCode(s.simple.Put(fmt.Sprint(n, end), ""), "") })
		}
		clients.Wait()
	}
	if keys := s.simple.List(""); len(strings.Fields(keys)) != 3*rounds || strings.Count(keys, "/b") != rounds {
		t.Errorf("the bucket has %s", keys)
	}
}

// pausingStore calls pause before it reads attributes.
type pausingStore struct {
	attributeStore
	pause func(location)
}

func (s pausingStore) loadAll(at location, names ...string) (attributes, error) {
	s.pause(at)
	return s.attributeStore.loadAll(at, names...)
}

func TestTheSearchOfAFolderExcludesRenames(t *testing.T) {
	files := openIn(t, newLayout(t, withXattrs), durable.Off, t.Output())
	var isExcluded atomic.Bool
	files.store = pausingStore{files.store, func(at location) {
		if unlock := files.entries.tryLock(inBucket("dir").path()); unlock != nil {
			unlock()
		} else if at.key == "dir/a"+asideSuffix {
			isExcluded.Store(true)
		}
	}}
	s := serve(t, files)
	must(t, s.simple.MakeBucket())
	s.put("dir/a", "x", "")
	s.put("dir/a/b", "x", "")
	s.remove("dir/a/b", "")
	s.wantListing("/", "dir/")
	if !isExcluded.Load() {
		t.Error("a file could be renamed during the search")
	}
}

func TestNoReadOrListingMissesAFileThatIsBeingSetAside(t *testing.T) {
	tier.CI(t)
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		const count = 150
		keyOf := func(n int32) string { return fmt.Sprintf("%0200d", n) } // the folder takes many system calls to read
		for n := range int32(count) {
			must(t, os.WriteFile("bucket/"+keyOf(n), []byte("x"), 0o600))
		}
		var next atomic.Int32
		var clients sync.WaitGroup
		clients.Go(func() {
			for ; next.Load() < count; next.Add(1) {
				s.simple.WantCode(s.simple.Put(keyOf(next.Load())+"/b", ""), "")
			}
		})
		clients.Go(func() {
			for n := next.Load(); n < count; n = next.Load() {
				s.simple.Want(keyOf(n), "x")
			}
		})
		for n := next.Load(); n < count; n = next.Load() {
			page, err := s.files.listDirectly(listing.Query{Prefix: keyOf(n), Delimiter: "/"})
			if err != nil || len(page.Entries) != 1 {
				t.Errorf("file %d is listed %d times: %v", n, len(page.Entries), err)
			}
		}
		clients.Wait()
	})
}

func TestAFileIsNotSetAsideWhileItIsBeingLocked(t *testing.T) {
	s := startLocked(t, newLayout(t, withXattrs))
	id := s.put("a", "x", "")
	uploaded, writers := make(chan error, 1), &s.files.writers
	must(t, s.files.changeVersion(call.Name{Bucket: "bucket", Key: "a", Version: id}, func(version *file) error {
		go func() { uploaded <- s.simple.Put("a/b", "y") }()
		wait.For(t, func() error {
			writers.mu.Lock()
			defer writers.mu.Unlock()
			if len(uploaded) == 0 && writers.locks[inBucket("a").path()].users == 1 {
				return errors.New("the upload has not reached the file")
			}
			return nil
		})
		return s.files.storeAttributes(version.stored, attributes{holdAttribute: []byte(flagOn)})
	}))
	must(t, <-uploaded)
	s.clock.Advance(1000 * day) // the default retention has expired
	s.wantLocked("a", id)
}
