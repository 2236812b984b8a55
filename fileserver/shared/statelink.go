//go:build linux

package shared

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
)

// linkStates fails if the operator has changed the state directory of a bucket, but has not moved its tags, settings and uploads.
//
// In the default state directory, a bucket with another one has a link in place of its folder. No server follows that link, so a
// server with an outdated mapping fails instead of storing a second state. linkStates accesses no other mount.
func (s *server) linkStates() error {
	st := s.defaultState.current.Load()
	entries, err := fs.ReadDir(st.FS(), bucketsDir)
	if err := ignoreMissing(err); err != nil {
		return fmt.Errorf("%s: %w", st.Name(), err)
	}
	var failures []error
	isRecorded := map[string]bool{}
	for _, e := range entries {
		isRecorded[e.Name()] = true
		failures = append(failures, s.checkStateLocation(st, e))
	}
	if err := errors.Join(failures...); err != nil {
		return err
	}
	for _, bucket := range slices.Sorted(maps.Keys(s.mapped)) {
		if isRecorded[bucket] || s.stateOf(bucket) == s.defaultState {
			continue
		}
		if err := st.link(bucketState(bucket), s.locateStateOf(bucket)); err != nil {
			return fmt.Errorf("%s: %w", st.Name(), err)
		}
	}
	return nil
}

// locateStateOf returns the path for a shell of the folder with a bucket's state.
func (s *server) locateStateOf(bucket string) string {
	return path.Join(s.stateOf(bucket).dir, bucketState(bucket))
}

// checkStateLocation compares the mapping with a bucket's entry in the default state directory.
func (s *server) checkStateLocation(st *state, e fs.DirEntry) (err error) {
	bucket := e.Name()
	name := bucketState(bucket)
	stored, wanted := st.locate(name), s.locateStateOf(bucket)
	isLinked := e.Type() == fs.ModeSymlink
	if isLinked {
		stored, err = st.Readlink(name)
	}
	if err != nil || stored == wanted {
		return err
	}
	if isLinked && !s.isServed(bucket) { // a new bucket can have its name
		fmt.Fprintf(s.Log, "doorward-s3: the bucket %s is no longer mapped. Its tags and unfinished uploads remain in %q\n", bucket, stored)
		return st.removeDurably(name)
	}
	command := fmt.Sprintf("%s %s && mv -T %s %s", s.formatInstall(s.stateOf(bucket).dir), quote(path.Dir(wanted)), quote(stored), quote(wanted))
	previous, exception := path.Dir(path.Dir(stored)), ""
	if isLinked { // a bucket has no folder until it needs one
		link := quote(st.locate(name))
		command = fmt.Sprintf("ls -d %s && rm %s && if [ -e %s ]; then %s; fi", quote(previous), link, quote(stored), command)
		exception = "If that directory has never existed, remove the link " + link + ". "
	}
	return fmt.Errorf("the state directory of the bucket %s is no longer %s. %sTo keep the bucket's tags and unfinished uploads, stop all servers of %s, and run: %s",
		bucket, quote(previous), exception, s.Dir, command)
}

// isServed reports whether a bucket may exist.
func (s *server) isServed(bucket string) bool {
	names, err := s.listBucketNames()
	return err != nil || slices.Contains(names, bucket)
}

// link creates a symbolic link, unless another server has just done so.
func (st *state) link(name, target string) error {
	if err := st.makeFolder(path.Dir(name)); err != nil {
		return err
	}
	if err := st.Symlink(target, name); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	// Not observable: the next start creates a lost link again, unless the mapping has changed meanwhile.
	return st.syncFolder(path.Dir(name))
}
