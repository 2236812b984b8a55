package private

import (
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
