//go:build amd64 || arm64

package private

import (
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestNoFailedCallOfTheWalkLosesAValue(t *testing.T) {
	forEachStore(t, func(t *testing.T, dirs layout) {
		s := startSweepable(t, dirs)
		s.put("dir/a", "one", "")
		old := s.attachValue(inBucket("dir/a"))
		s.put("dir/a", "two", "")
		s.put("dir/b", "one", "")
		current := s.attachValue(inBucket("dir/b"))
		release := func() { s.files.releases.add(filepath.Base(old), filepath.Base(current)) }
		release()
		calls := append([]uint32{unix.SYS_FLISTXATTR, unix.SYS_FGETXATTR}, fileCalls...)
		failEachCall(t, calls, func() error {
			s.files.removeReleasedValues(t.Context())
			return nil
		}, func(n int, _ error) {
			release()
			if !exists(old) || !exists(current) {
				t.Fatalf("a value is removed if call %d fails", n)
			}
		})
	})
}
