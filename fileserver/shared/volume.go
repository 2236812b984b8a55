//go:build linux

package shared

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/listing"
	"github.com/doorward/doorward/fileserver/internal/probe"
)

// defaultProbeTimeout is the time after which a mount counts as hung.
const defaultProbeTimeout = 10 * time.Second

// volume is a directory that can fail on its own: the served directory, a subdirectory with a mount, a mapped directory or
// a state directory.
//
// A system call on a hung mount cannot be canceled, and occupies a thread and a connection. So requests first wait for a
// probe, of which at most one is running, and fail if it takes too long.
type volume struct {
	dir        string
	stat       func() (created time.Time, err error)
	probe      *probe.Probe
	largeReads chan struct{} // a semaphore

	caseProbe probe.Probe              // updates caseRule
	caseRule  atomic.Pointer[caseRule] // nil if it is unknown

	mu      sync.Mutex
	created time.Time // the Unix epoch until a probe has succeeded
}

// newVolume takes a function that opens the directory.
func (s *server) newVolume(dir string, open func() (folder, error)) *volume {
	stat := func() (time.Time, error) {
		opened, err := open()
		if err != nil {
			return time.Time{}, err
		}
		defer opened.close()
		return opened.readCreationTime("", unix.AT_STATX_FORCE_SYNC)
	}
	v := &volume{dir: dir, stat: stat, largeReads: make(chan struct{}, listing.MaxLargeReads), created: time.Unix(0, 0)}
	v.probe = &probe.Probe{Test: v.test, Timeout: s.probeTimeout}
	v.caseProbe.Test = func() error { return s.testCase(v, open) }
	return v
}

func (v *volume) test() error {
	created, err := v.stat()
	switch {
	case err == nil:
		v.mu.Lock()
		defer v.mu.Unlock()
		v.created = created
	case err == unix.ELOOP:
		return errors.New("has a symbolic link in its path: map the path that realpath prints")
	case !errors.Is(err, fs.ErrPermission): // the mount has responded, and callers may have more access than the server
		return fmt.Errorf("cannot be opened: %v", err)
	}
	return nil
}

// check returns why the directory is unavailable, as the predicate of a sentence.
func (v *volume) check() error { return v.probe.Check() }

// await returns the result of read, or [errUnavailable]. It is for work that concerns several mounts, and so must not get stuck on one that
// has hung since its probe.
func await[T any](v *volume, read func() (T, error)) (none T, _ error) {
	if v.check() != nil {
		return none, errUnavailable
	}
	var result T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = read()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-time.After(v.probe.Timeout):
		return none, errUnavailable
	}
}

func (v *volume) creationTime() time.Time {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.created
}

// volumes has the volume of each bucket that is mapped, or is or contains a mount point. A published map is never changed.
type volumes map[string]*volume

// findVolumes updates the volumes from the mount table, and probes the new ones.
func (s *server) findVolumes() error {
	mounts, err := readMountTable()
	if err != nil {
		return err
	}
	found := volumes{}
	add := func(bucket string) {
		found[bucket] = s.loadVolumes()[bucket]
		if found[bucket] == nil {
			found[bucket] = s.newVolume(s.locate(bucket), func() (folder, error) { return s.openVolume(bucket) })
			found[bucket].probe.Start()
		}
	}
	for bucket := range s.mapped {
		add(bucket)
	}
	for _, m := range mounts {
		rest, isInside := cutDir(m.point, s.realDir)
		if name, _, _ := strings.Cut(rest, "/"); isInside && isBucketName(name) && found[name] == nil {
			add(name)
		}
	}
	s.volumes.Store(&found)
	s.markMountPoints(mounts, found)
	return nil
}

// openVolume takes the served directory for a mount point that is no directory, or that a later mount hides.
func (s *server) openVolume(bucket string) (folder, error) {
	dir, err := s.openBucket(bucket)
	if isMissing(err) && !s.isMapped(bucket) {
		return s.top.enter(".", unix.O_PATH)
	}
	return dir, err
}

func (s *server) loadVolumes() volumes {
	if all := s.volumes.Load(); all != nil {
		return *all
	}
	return nil
}

func (s *server) volumeOf(bucket string) *volume {
	if v := s.loadVolumes()[bucket]; v != nil {
		return v
	}
	return s.topVolume
}

var errUnavailable = fault.New("ServiceUnavailable", http.StatusServiceUnavailable,
	"The file system of the bucket is unavailable. An administrator finds the cause with doorward status.")

// checkVolume returns an S3 error if the directory of a bucket is unavailable. The name "" stands for the served directory.
func (s *server) checkVolume(bucket string) error {
	if s.volumeOf(bucket).check() != nil {
		return errUnavailable
	}
	return s.checkMounted(bucket)
}

// openBucket opens the directory of a bucket with O_PATH. It resolves a mapped path for each request and without links, so
// the kernel checks the caller's access to the directories above it, and no user can redirect it.
func (s *server) openBucket(bucket string) (folder, error) {
	dir := s.mapped[bucket].dir
	if dir == "" {
		return s.top.enter(bucket, unix.O_PATH)
	}
	opened, err := openWithoutLinks(dir)
	opened.path = bucket
	return opened, err
}

// openWithoutLinks opens a clean, absolute path with O_PATH.
func openWithoutLinks(dir string) (folder, error) {
	current, err := folder{fd: unix.AT_FDCWD}.enter("/", unix.O_PATH)
	for name := range strings.SplitSeq(dir[1:], "/") {
		if err != nil {
			break
		}
		parent := current
		current, err = parent.enter(name, unix.O_PATH)
		parent.close()
	}
	return current, err
}
