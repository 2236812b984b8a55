package private

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/internal/wait"
)

// startWithDisk returns a server with a versioned bucket, and a function that replaces its syncs.
func startWithDisk(t *testing.T) (*server, func(durable.Syncer)) {
	var disk atomic.Value
	disk.Store(durable.Syncer(durable.Off))
	s := serve(t, openIn(t, newLayout(t, withXattrs), func(f *os.File) error { return disk.Load().(durable.Syncer)(f) }, t.Output()))
	must(t, s.simple.MakeBucket())
	s.setVersioning(types.BucketVersioningStatusEnabled)
	return s, func(sync durable.Syncer) { disk.Store(sync) }
}

// removeBatch expects a result for each entry, in the order of the request.
func (s *server) removeBatch(entries []types.ObjectIdentifier) {
	s.t.Helper()
	out, err := s.DeleteObjects(s.ctx, &s3.DeleteObjectsInput{Bucket: s.bucket, Delete: &types.Delete{Objects: entries}})
	if err != nil {
		s.t.Error(err)
		return
	}
	isSame := func(got types.DeletedObject, want types.ObjectIdentifier) bool {
		return *got.Key == *want.Key && aws.ToString(got.VersionId) == aws.ToString(want.VersionId)
	}
	if !slices.EqualFunc(out.Deleted, entries, isSame) {
		s.t.Errorf("the %d results are not the %d entries in their order; %d errors", len(out.Deleted), len(entries), len(out.Errors))
	}
}

func TestTheKeysOfABatchWaitForTheDiskTogether(t *testing.T) {
	s, setDisk := startWithDisk(t)
	var entries []types.ObjectIdentifier
	for n := range 2 * maxConcurrentDeletions {
		key := fmt.Sprint("logs/", n)
		s.put(key, "x", "")
		entries = append(entries, types.ObjectIdentifier{Key: &key})
	}
	var waiting atomic.Int32
	commit, done := make(chan struct{}), make(chan struct{})
	setDisk(func(*os.File) error {
		waiting.Add(1)
		<-commit
		return nil
	})
	go func() {
		defer close(done)
		s.removeBatch(entries)
	}()
	func() {
		defer close(commit)
		wait.Until(t, "the deletions wait together", func() bool { return waiting.Load() == maxConcurrentDeletions })
	}()
	<-done
	for _, e := range entries {
		s.want(*e.Key, "", "NoSuchKey")
	}
}

func TestABatchSyncsOnceForEachVersionOfAKey(t *testing.T) {
	s, setDisk := startWithDisk(t)
	for _, key := range []string{"oldest first", "newest first"} {
		var entries []types.ObjectIdentifier
		for range 20 {
			entries = append(entries, types.ObjectIdentifier{Key: &key, VersionId: new(s.put(key, "x", ""))})
		}
		if key == "newest first" {
			slices.Reverse(entries)
		}
		var syncs atomic.Int32
		setDisk(func(*os.File) error {
			syncs.Add(1)
			return nil
		})
		s.removeBatch(entries)
		if left, _ := s.versions(key); len(left) > 0 || int(syncs.Load()) > len(entries) {
			t.Errorf("%s: %d syncs for %d versions, and %q remain", key, syncs.Load(), len(entries), left)
		}
	}
}

// A deletion without a version adds a delete marker only if the key still has a version.
func TestABatchKeepsTheOrderOfEntriesThatDependOnEachOther(t *testing.T) {
	s, _ := startWithDisk(t)
	a, b := s.put("a", "x", ""), s.put("b", "x", "")
	s.put("prepared/file", "x", "")
	inside, _ := s.versions("prepared/file")
	folder := filepath.Join(*s.bucket, "prepared")
	must(t, os.Chmod(folder, 0o750))
	s.removeBatch([]types.ObjectIdentifier{
		{Key: new("a"), VersionId: &a}, {Key: new("b")}, {Key: new("a")}, {Key: new("b"), VersionId: &b},
		{Key: new("prepared/file"), VersionId: &inside[0]}, {Key: new("prepared/")},
	})
	for key, want := range map[string]int{"a": 0, "b": 1} {
		if versions, markers := s.versions(key); len(versions) > 0 || len(markers) != want {
			t.Errorf("%s has the versions %q and the markers %q, want only %d markers", key, versions, markers, want)
		}
	}
	if exists(folder) {
		t.Error("the folder remains")
	}
}

func TestABatchFailsIfOneFolderCannotBeSynced(t *testing.T) {
	s, setDisk := startWithDisk(t)
	var entries []types.ObjectIdentifier
	for _, folder := range []string{"a", "failing", "z"} {
		s.put(folder+"/other", "x", "")
		entries = append(entries, types.ObjectIdentifier{Key: new(folder + "/k"), VersionId: new(s.put(folder+"/k", "x", ""))})
	}
	s.simple.ExpectFaults()
	setDisk(func(f *os.File) error {
		if strings.HasSuffix(f.Name(), "failing") {
			return syscall.EIO
		}
		return nil
	})
	_, err := s.DeleteObjects(s.ctx, &s3.DeleteObjectsInput{Bucket: s.bucket, Delete: &types.Delete{Objects: entries}})
	s.simple.WantCode(err, "InternalError")
}
