package private

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/wait"
)

func TestTheStartRemovesDraftsAndReopensUploads(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.put("a", "old", "")
		u := s.simple.Begin("a").SendAll("new")
		s.stop()

		object := inBucket("a")
		dir := object.uploads().child(u.ID)
		interrupted := dir.with(dir.key + ".0123-1" + inProgressSuffix)
		must(t, os.Rename(dir.path(), interrupted.path()))
		must(t, newFileStore(dirs, nil).renameUpload(dir, interrupted))
		drafts := []string{object.newDraft().path(), dirs.versionsOf(object).newDraft().path(), filepath.Join(lockDir, draftPrefix+"bucket", "x")}
		for _, draft := range drafts {
			must(t, os.MkdirAll(filepath.Dir(draft), 0o700))
			must(t, os.WriteFile(draft, nil, 0o600))
		}

		s = startServer(t, dirs)
		for _, draft := range drafts {
			if exists(draft) {
				t.Errorf("%s remains", draft)
			}
		}
		u.Client = s.simple
		must(t, u.Complete(1))
		s.want("a", "", "new [] map[]")
	})
}

func TestEmptyFoldersOfACrashBlockNothing(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		for _, dir := range []string{"bucket/a/b/c", "bucket/d/e", dirs.versionsOf(inBucket("a")).path()} {
			must(t, os.MkdirAll(dir, 0o700))
		}
		s.put("a", "x", "")
		s.remove("a", "")
		must(t, s.simple.RemoveBucket())
	})
}

// TestACopyOfTheCurrentVersionIsNoVersion starts from a crash between retaining a version and replacing it.
func TestACopyOfTheCurrentVersionIsNoVersion(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startWithBucket(t, dirs)
		s.setVersioning(types.BucketVersioningStatusEnabled)
		s.put("a", "one", "")
		two := s.put("a", "two", "")
		must(t, os.WriteFile(dirs.versionsOf(inBucket("a")).child(two).path(), []byte("two"), 0o600))
		if versions, _ := s.versions("a"); len(versions) != 2 {
			t.Errorf("the versions are %v, want two", versions)
		}
		s.remove("a", two)
		s.want("a", "", "one [] map[]")
		s.want("a", two, "NoSuchVersion")
	})
}

func TestASecondServerWaitsForTheFirst(t *testing.T) {
	dirs := newLayout(t, withoutXattrs)
	first := startServer(t, dirs)
	log, opened := new(servertest.Log), make(chan error, 1)
	var second *Backend
	go func() {
		var err error
		second, err = Open(Config{Objects: dirs.objects, Metadata: dirs.metadata, Log: servertest.NewLogger(log)})
		opened <- err
	}()
	wait.Until(t, "the second server reports that it waits", func() bool { return strings.Contains(log.String(), "waiting for another process") })
	if len(opened) > 0 {
		t.Error("both servers have opened the directory")
	}
	first.stop()
	must(t, <-opened)
	second.Shutdown()
}
