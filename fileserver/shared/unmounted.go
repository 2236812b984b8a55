//go:build linux

package shared

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/internal/printable"
)

// mountedDir in the default state directory has an empty folder for each bucket that has been a mount point. Without its mount, such a
// bucket would look empty, and a sync would empty its mirror. [server.mounted] has the same names, so that a mounted bucket does not
// depend on that directory.
const mountedDir = "mounted"

func (s *server) loadMountMarkers() error {
	entries, err := fs.ReadDir(s.defaultState.current.Load().FS(), mountedDir)
	for _, e := range entries {
		s.mounted.Store(e.Name(), true)
	}
	return ignoreMissing(err)
}

func (s *server) isMountPoint(mounts mountTable, bucket string) bool {
	dir := s.mapped[bucket].dir
	if dir == "" {
		dir = path.Join(s.realDir, bucket)
	}
	return slices.ContainsFunc(mounts, func(m mountEntry) bool { return m.point == dir })
}

// markMountPoints records the buckets that have become mount points. After a failure, the next call tries again.
func (s *server) markMountPoints(mounts mountTable, all volumes) {
	for bucket := range all {
		if isSaved, _ := s.mounted.Load(bucket); isSaved == true || !s.isMountPoint(mounts, bucket) {
			continue
		}
		_, err := await(s.defaultState.volume, func() (any, error) {
			return nil, s.defaultState.current.Load().makeFolder(path.Join(mountedDir, bucket))
		})
		s.mounted.Store(bucket, err == nil)
	}
}

func (s *server) removeMountMarker(bucket string) error {
	s.mounted.Delete(bucket)
	return ignoreMissing(s.defaultState.current.Load().Remove(path.Join(mountedDir, bucket)))
}

// checkMounted returns an S3 error if a bucket was a mount point, is none now, and is not known to have content.
func (s *server) checkMounted(bucket string) error {
	isSaved, wasMounted := s.mounted.Load(bucket)
	if !wasMounted || !s.lacksMount(bucket) {
		return nil
	}
	st, marker := s.defaultState.current.Load(), path.Join(mountedDir, bucket)
	_, err := await(s.defaultState.volume, func() (fs.FileInfo, error) { return st.Lstat(marker) })
	if errors.Is(err, fs.ErrNotExist) && isSaved == true {
		s.mounted.Delete(bucket)
		return nil
	}
	return fault.New("ServiceUnavailable", http.StatusServiceUnavailable, fmt.Sprintf("The file system of the bucket %s is not mounted at %s. "+
		"If the bucket no longer has its own mount, an administrator runs: rmdir %s", bucket, s.locate(bucket), printable.ShellWord(st.locate(marker))))
}

func (s *server) lacksMount(bucket string) bool {
	dir, err := s.openBucket(bucket)
	if isMissing(err) {
		return false
	}
	if err == nil {
		defer dir.close()
		var x unix.Statx_t
		if unix.Statx(dir.fd, "", unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, 0, &x) == nil && x.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0 {
			return false
		}
		if names, _ := dir.readNames(1); len(names) > 0 {
			return false
		}
	}
	mounts, _ := readMountTable() // the server's account may be unable to open the bucket
	return !s.isMountPoint(mounts, bucket)
}

// describeUnmounted returns a sentence for each bucket that lacks its mount.
func (s *server) describeUnmounted() (causes []string) {
	buckets := map[string]bool{}
	for bucket := range s.mounted.Range {
		buckets[bucket.(string)] = true
	}
	for _, bucket := range slices.Sorted(maps.Keys(buckets)) {
		if s.volumeOf(bucket).check() == nil && s.checkMounted(bucket) != nil {
			causes = append(causes, fmt.Sprintf("the directory %q of the bucket %s is no longer mounted", s.locate(bucket), bucket))
		}
	}
	return causes
}
