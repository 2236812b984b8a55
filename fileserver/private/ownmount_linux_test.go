package private

import (
	"os"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/servertest"
	"github.com/doorward/doorward/internal/fileprotocol"
)

// mountBucket gives the bucket a disk of its own, and returns the function that unmounts it.
func mountBucket(t *testing.T, dirs layout, disk string) (unmount func()) {
	must(t, unix.Mount(disk, dirs.bucket("bucket").path(), "", unix.MS_BIND, ""))
	unmount = func() { _ = unix.Unmount(dirs.bucket("bucket").path(), unix.MNT_DETACH) }
	t.Cleanup(unmount)
	return unmount
}

func (s *server) wantUnmounted(want bool) {
	s.t.Helper()
	once := func(o *s3.Options) { o.RetryMaxAttempts = 1 }
	_, listed := s.ListObjectsV2(s.ctx, &s3.ListObjectsV2Input{Bucket: s.bucket}, once)
	_, read := s.GetBucketLifecycleConfiguration(s.ctx, &s3.GetBucketLifecycleConfigurationInput{Bucket: s.bucket}, once)
	for _, err := range []error{listed, read} {
		if (errorCode(err) == "ServiceUnavailable") != want {
			s.t.Errorf("a request returns %v", err)
		}
	}
	finding := ""
	if want {
		finding = "delete " + s.files.dirs.mountMarker("bucket")
	}
	wantFinding(s.t, s.files, fileprotocol.DirectoryUnavailable, finding)
}

func TestABucketWithoutItsMountDoesNotLookEmptyOrWithoutRules(t *testing.T) {
	servertest.RequireRoot(t)
	for name, record := range map[string]func(*server) *server{
		"a start":   func(s *server) *server { s.stop(); return startServer(s.t, s.files.dirs) },
		"a sweep":   func(s *server) *server { s.files.Sweep(s.ctx); return s },
		"a setting": func(s *server) *server { s.setRules(rule("", loneMarkers)); return s },
	} {
		t.Run(name, func(t *testing.T) {
			dirs, disk := newLayout(t, withoutXattrs), t.TempDir()
			s := startWithBucket(t, dirs)
			unmount := mountBucket(t, dirs, disk)
			s = record(s)
			s.wantUnmounted(false)
			unmount()
			s.wantUnmounted(true)
			s.stop()
			s = startServer(t, dirs)
			s.wantUnmounted(true)
			mountBucket(t, dirs, disk)
			s.wantUnmounted(false)
		})
	}
}

func TestABucketCanGiveUpItsMount(t *testing.T) {
	servertest.RequireRoot(t)
	for name, giveUp := range map[string]func(*server){
		"the marker is deleted": func(s *server) { must(s.t, os.Remove(s.files.dirs.mountMarker("bucket"))) },
		"the objects are moved, and later deleted": func(s *server) {
			must(s.t, os.WriteFile("bucket/moved", nil, 0o600))
			s.wantUnmounted(false)
			s.files.Sweep(s.ctx)
			s.remove("moved", "")
		},
		"the name is used again": func(s *server) {
			must(s.t, os.RemoveAll("bucket"))
			wantFinding(s.t, s.files, fileprotocol.DirectoryUnavailable, "")
			must(s.t, s.simple.MakeBucket())
		},
	} {
		t.Run(name, func(t *testing.T) {
			dirs := newLayout(t, withoutXattrs)
			s := startWithBucket(t, dirs)
			unmount := mountBucket(t, dirs, t.TempDir())
			s.files.Sweep(s.ctx)
			unmount()
			s.wantUnmounted(true)
			giveUp(s)
			s.wantUnmounted(false)
			s.stop()
			startServer(t, dirs).wantUnmounted(false)
		})
	}
}
