//go:build linux

package shared

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/internal/printable"
)

// stateDir is the name of the default state directory in the served directory.
const stateDir = ".doorward"

// stateVolume is a state directory, which can fail on its own. Mapped buckets can have their own on their mount, so that they need no
// other mount. All other buckets have the default one.
type stateVolume struct {
	*volume
	current atomic.Pointer[state] // nil until a probe has succeeded
}

// loadState returns an S3 error if the state of a bucket is unavailable. Requests must not get stuck there, because they would take the
// connections of other buckets.
func (s *server) loadState(bucket string) (*state, error) {
	v := s.stateOf(bucket)
	if s.isMoved(bucket) || v.check() != nil {
		return nil, errUnavailable
	}
	return v.current.Load(), nil
}

// stateOf returns the state directory of a bucket.
func (s *server) stateOf(bucket string) *stateVolume {
	return cmp.Or(s.states[s.mapped[bucket].state], s.defaultState)
}

// listStates returns all state directories in the order of their paths.
func (s *server) listStates() (all []*stateVolume) {
	for _, dir := range slices.Sorted(maps.Keys(s.states)) {
		all = append(all, s.states[dir])
	}
	return all
}

// needsState reports whether a request takes a lock or concerns an upload.
func (r *request) needsState() bool {
	return !r.isRead || r.in.Operation == s3.OpListMultipartUploads || r.in.Upload != ""
}

// readState returns the content of a file in the state directory of a bucket.
func (s *server) readState(bucket, name string) ([]byte, error) {
	st, err := s.loadState(bucket)
	if err != nil {
		return nil, err
	}
	return st.ReadFile(name)
}

// openDefaultState creates the default state directory if it is missing. The directory stays open, as the served directory does.
func (s *server) openDefaultState() error {
	dir := cmp.Or(s.State, filepath.Join(s.Dir, stateDir))
	if err := os.Mkdir(dir, 0o700); errors.Is(err, syscall.EROFS) {
		return fmt.Errorf("%w: to serve a read-only directory, specify a writable one for the server's own files with --state", err)
	}
	st, err := s.openState(dir)
	if err != nil {
		return fmt.Errorf("the server needs a private directory for unfinished uploads (%w). %sRun: %s", err, s.explainSquash(), s.formatInstall(dir))
	}
	s.defaultState = &stateVolume{volume: s.newVolume(dir, st.reopen)}
	s.defaultState.current.Store(st)
	return nil
}

// explainSquash returns the sentences that precede the command for a state directory on NFS.
func (s *server) explainSquash() string {
	switch {
	case !s.top.isOnNFS():
		return ""
	case s.own.uid == 0:
		return "If the export has root_squash, the server cannot run as root: install it with `doorward setup --shared DIR`. The following command helps only without root_squash. "
	}
	return "If the export has root_squash, use the following command on the NFS server, with the path that the directory has there. "
}

// checkDefaultState tries locks, hard links and extended attributes.
func (s *server) checkDefaultState() error {
	st := s.defaultState.current.Load()
	if err := st.prepare(); err != nil {
		return fmt.Errorf("the state directory (option --state): %w", err)
	}
	if _, err := unix.Getxattr(st.locate(lockFile), recordAttribute, nil); err == unix.ENOTSUP && s.State == "" {
		s.Log.Warn("the directory has no extended attributes, so ETags, tags and metadata are stored in its state directory. A file that is renamed in a shell loses them", "directory", s.Dir, "state", stateDir)
	}
	return nil
}

// reopen opens the directory for a probe.
func (st *state) reopen() (folder, error) {
	dir, err := st.Open(".")
	if err != nil {
		return folder{}, err
	}
	defer dir.Close()
	return folder{fd: int(dir.Fd())}.enter(".", unix.O_PATH)
}

// formatInstall returns the command that creates a state directory, or a folder in one.
func (s *server) formatInstall(dir string) string {
	return fmt.Sprintf("install -d -o %d -m 700 %s", s.own.uid, printable.ShellWord(dir))
}

// addMappedStates accesses no directory, so a hung mount does not prevent the start.
func (s *server) addMappedStates() {
	s.states = map[string]*stateVolume{s.realState: s.defaultState}
	for _, m := range s.mapped {
		if m.state == "" || s.states[m.state] != nil {
			continue
		}
		v := new(stateVolume)
		v.volume = s.newVolume(m.state, nil)
		v.stat = func() (time.Time, error) { return time.Time{}, s.probeMappedState(v) }
		s.states[m.state] = v
	}
}

// probeMappedState opens the directory at the first time, and again when its file system has been mounted again. It never creates
// the directory, because below an unused mount point that would hide the tags and uploads of its buckets.
func (s *server) probeMappedState(v *stateVolume) error {
	stat, err := statFreshly(v.dir)
	switch {
	case err == unix.ELOOP:
		return err
	case err == unix.ENOENT:
		return fmt.Errorf("it does not exist: mount its file system, or if it is new, run: %s", s.formatInstall(v.dir))
	case err != nil: // a volume would ignore a lack of permission
		return errors.New(err.Error())
	}
	if st := v.current.Load(); st != nil && st.opened.Dev == stat.Dev {
		if st.opened.Ino != stat.Ino { // a user who can rename it must not choose another
			return fmt.Errorf("%v: move it back, or restart the server", errStateReplaced)
		}
		return nil
	}
	st, err := s.openState(v.dir)
	if err != nil {
		return fmt.Errorf("%v. Run: %s", err, s.formatInstall(v.dir))
	}
	if err := st.prepare(); err != nil {
		st.Close()
		return errors.New(err.Error())
	}
	v.current.Store(st) // running requests still use the previous state, so the garbage collector closes that
	return nil
}

// statFreshly describes a directory whose path has no links, after a response of its file system.
func statFreshly(name string) (unix.Stat_t, error) {
	dir, err := openWithoutLinks(name)
	if err != nil {
		return unix.Stat_t{}, err
	}
	defer dir.close()
	if _, err := dir.readCreationTime("", unix.AT_STATX_FORCE_SYNC); err != nil {
		return unix.Stat_t{}, err
	}
	return dir.describe(".")
}
