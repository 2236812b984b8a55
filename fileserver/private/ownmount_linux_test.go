package private

import (
	"fmt"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/servertest"
)

// mountBucket gives the bucket a disk of its own, and returns the function that unmounts it.
func mountBucket(t *testing.T, dirs layout, disk string) (unmount func()) {
	must(t, unix.Mount(disk, dirs.bucket("bucket").path(), "", unix.MS_BIND, ""))
	unmount = func() { _ = unix.Unmount(dirs.bucket("bucket").path(), unix.MNT_DETACH) }
	t.Cleanup(unmount)
	return unmount
}

func TestABucketWithoutItsMountDoesNotLookEmptyOrWithoutRules(t *testing.T) {
	servertest.RequireRoot(t)
	for name, record := range map[string]func(*server) *server{
		"a start":   func(s *server) *server { s.stop(); return startServer(s.t, s.files.dirs) },
		"a stop":    func(s *server) *server { s.files.Shutdown(); return s },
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

func TestVerifyingAndPruningTellAMissingMountFromTheCopyOfAnEmptyOne(t *testing.T) {
	servertest.RequireRoot(t)
	dirs, disk := newLayout(t, withoutXattrs), t.TempDir()
	s := startWithBucket(t, dirs)
	unmount := mountBucket(t, dirs, disk)
	s.files.Sweep(s.ctx)
	s.stop()
	wantVerdicts(t, dirs, 0)
	unmount()
	_, err := prune(t, dirs, false)
	wantLog(t, fmt.Sprint(err), "is not mounted")
	if v, _, err := verify(t, dirs); err != nil || v.Counts[Damaged].Load() != 1 {
		t.Errorf("verifying returns %v, and finds %d damaged", err, v.Counts[Damaged].Load())
	}

	must(t, os.CopyFS(dirs.bucket("bucket").path(), os.DirFS(disk)))
	wantVerdicts(t, dirs, 0)
	s = startServer(t, dirs)
	s.wantUnmounted(false)
	unmount = mountBucket(t, dirs, t.TempDir())
	s.files.Sweep(s.ctx)
	unmount()
	s.wantUnmounted(true)
}
