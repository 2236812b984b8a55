package private

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/internal/wait"
)

// fillBatch uploads keys, and returns the entries that delete them, and their version IDs.
func (s *server) fillBatch(keys ...string) (entries []types.ObjectIdentifier, ids []string) {
	for _, key := range keys {
		entries = append(entries, types.ObjectIdentifier{Key: &key})
		ids = append(ids, s.put(key, key, ""))
	}
	return entries, ids
}

func TestABatchSyncsAllVersionsBeforeItsFirstRename(t *testing.T) {
	s, setDisk := startWithDisk(t)
	keys := []string{"logs/a", "logs/b", "logs/c"}
	entries, _ := s.fillBatch(keys...)
	var mu sync.Mutex
	var before, after []string
	setDisk(func(f *os.File) error {
		mu.Lock()
		defer mu.Unlock()
		if slices.ContainsFunc(keys, func(key string) bool { return s.describe(key, "") == "NoSuchKey" }) {
			after = append(after, f.Name())
		} else {
			before = append(before, f.Name())
		}
		return nil
	})
	s.removeBatch(entries)
	for _, key := range keys {
		object := inBucket(key)
		dir := s.files.dirs.versionsOf(object).path()
		for _, name := range []string{object.path(), dir, filepath.Dir(dir)} {
			if !slices.ContainsFunc(before, func(synced string) bool { return strings.HasSuffix(synced, name) }) {
				t.Errorf("%s is not synced before the first rename", name)
			}
		}
	}
	if drafts := strings.Count(fmt.Sprint(before), draftPrefix); drafts != len(keys) {
		t.Errorf("%d markers are synced before the first rename, want %d", drafts, len(keys))
	}
	if after = slices.Compact(after); len(after) != 1 || filepath.Base(after[0]) != "logs" {
		t.Errorf("the syncs after the first rename are %q, want only the folder", after)
	}
}

func TestABatchHoldsNoLockWhileItWaitsForAnother(t *testing.T) {
	s, _ := startWithDisk(t)
	entries, _ := s.fillBatch("a", "busy", "z")
	unlock := sync.OnceFunc(s.files.writers.lock(inBucket("busy").path()))
	var batch sync.WaitGroup
	defer batch.Wait()
	defer unlock()
	batch.Go(func() { s.removeBatch(entries) })
	for _, key := range []string{"a", "z"} {
		wait.Until(t, key+" is deleted", func() bool { return s.describe(key, "") == "NoSuchKey" })
		s.put(key, "again", "")
	}
	s.want("busy", "", "busy [] map[]")
	unlock()
	batch.Wait()
	s.want("busy", "", "NoSuchKey")
}

func TestABatchDeletesNothingIfAVersionCannotBeSynced(t *testing.T) {
	s, setDisk := startWithDisk(t)
	entries, ids := s.fillBatch("a", "b")
	s.simple.ExpectFaults()
	setDisk(func(f *os.File) error {
		if f.Name() == s.files.dirs.versionsOf(inBucket("b")).path() {
			return syscall.EIO
		}
		return nil
	})
	out, err := s.DeleteObjects(s.ctx, &s3.DeleteObjectsInput{Bucket: s.bucket, Delete: &types.Delete{Objects: entries}})
	must(t, err)
	if drafts, _ := filepath.Glob("bucket/*/" + draftPrefix + "*"); len(out.Errors) != 2 || len(drafts) > 0 {
		t.Errorf("%d errors, and the drafts %q", len(out.Errors), drafts)
	}
	s.want("b", "", "b [] map[]")

	setDisk(func(*os.File) error { return nil })
	s.removeBatch(entries) // it finds the links of the first attempt
	for i, key := range []string{"a", "b"} {
		if versions, markers := s.versions(key); !slices.Equal(versions, ids[i:i+1]) || len(markers) != 1 {
			t.Errorf("%s has the versions %q and the markers %q", key, versions, markers)
		}
	}
}

func TestABatchFollowsNoLink(t *testing.T) {
	s, _ := startWithDisk(t)
	outside := t.TempDir()
	must(t, os.WriteFile(outside+"/a", []byte("outside"), 0o600))
	must(t, os.Symlink(outside, "bucket/folder"))
	must(t, os.Symlink(outside+"/a", "bucket/file"))
	entries := []types.ObjectIdentifier{{Key: new("folder/a")}, {Key: new("file")}}
	out, err := s.DeleteObjects(s.ctx, &s3.DeleteObjectsInput{Bucket: s.bucket, Delete: &types.Delete{Objects: entries}})
	must(t, err)
	if content, _ := os.ReadFile(outside + "/a"); len(out.Errors) != 2 || string(content) != "outside" {
		t.Errorf("%d errors, and the file has %q", len(out.Errors), content)
	}
}
