package private

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/doorward/doorward/fileserver/internal/call"
)

// ErrLostAttributes reports a copy that was made without extended attributes. Its deleted objects would reappear, and a plain
// deletion would destroy a locked version.
var ErrLostAttributes = errors.New("has lost its extended attributes, which hold locks, versions and delete markers")

func newLostAttributesError(subject, evidence string) error {
	return fmt.Errorf("%s %w: copy the data again with `rsync -aX`, `cp -a` or `tar --xattrs`, and then start the server. To continue without them, move %s away",
		subject, ErrLostAttributes, evidence)
}

// markerAttribute is set on the objects and versions directories, and on witnesses. Setting it probes the file
// system, and its absence reveals a copy that dropped extended attributes.
const markerAttribute = "doorward"

// witnessPrefix starts the random name of an empty file in [lockDir]. Existing directories keep their markers when a copy is merged
// into them, but the copy brings its own witness.
const witnessPrefix = "witness-"

// checkMarker returns lost if a file lacks its marker. A failed disk says nothing about the marker, and must not be moved away.
func checkMarker(path string, lost error) error {
	_, err := getXattr(path, markerAttribute)
	switch {
	case err == nil, errors.Is(err, os.ErrPermission), errors.Is(err, os.ErrNotExist):
		return nil
	case errors.Is(err, errNoAttribute), errors.Is(err, errors.ErrUnsupported):
		return lost
	}
	return adviseDiskCheck(err)
}

// listWitnesses returns none if their folder belongs to another user.
func listWitnesses(dirs layout) (paths []string, _ error) {
	dir := filepath.Join(dirs.objects, lockDir)
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), witnessPrefix) {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	if errors.Is(err, os.ErrPermission) {
		return nil, nil
	}
	return paths, ignoreMissing(err)
}

// checkMarkers fails if a witness, or a directory that has been served with extended attributes, lacks its marker.
func checkMarkers(dirs layout, chosen stores) error {
	if chosen.isMarked() && !isBlank(dirs) { // checkVersionsFolder has accepted a blank folder
		if err := checkMarker(dirs.versions(), newLostAttributesError(dirs.versions(), dirs.largeValues())); err != nil {
			return err
		}
	}
	locks := filepath.Join(dirs.objects, lockDir)
	marked, err1 := listWitnesses(dirs)
	isServed, err2 := isTaken(locks)
	if err := errors.Join(err1, err2); err != nil {
		return adviseDiskCheck(err)
	}
	if chosen.isMarked() && isServed {
		marked = append(marked, dirs.objects)
	}
	for _, path := range marked {
		if err := checkMarker(path, newLostAttributesError(dirs.objects, locks)); err != nil {
			return err
		}
	}
	return nil
}

// renewWitness runs at each start and stop, so that even an earlier copy of this directory has another witness. It ignores
// failures, because the disk may be read-only or full.
func (b *Backend) renewWitness() {
	outdated, _ := listWitnesses(b.dirs)
	if _, hasXattrs := b.store.(xattrStore); hasXattrs && b.createWitness() != nil {
		return
	}
	for _, path := range outdated {
		if _, err := getXattr(path, markerAttribute); !errors.Is(err, os.ErrPermission) { // a later start can check it
			_ = os.Remove(path)
		}
	}
}

func (b *Backend) createWitness() error {
	draft := filepath.Join(b.dirs.objects, lockDir, draftPrefix+rand.Text())
	defer os.Remove(draft)
	if err := os.WriteFile(draft, nil, 0o600); err != nil {
		return err
	}
	if err := b.store.set(location{bucket: draft}, markerAttribute, []byte("1")); err != nil {
		return err
	}
	return os.Rename(draft, filepath.Join(b.dirs.objects, lockDir, witnessPrefix+rand.Text()))
}

// checkBuckets detects the copy of a single bucket, which brings no witness.
func (b *Backend) checkBuckets() error {
	names, failed := b.dirs.listBucketNames()
	for _, name := range names {
		failed = errors.Join(failed, b.checkBucket(name))
	}
	return failed
}

// checkBucket reads the attributes of a bucket that has old versions, and those of one version. Missing versioning alone proves
// nothing: a client may have created the bucket again after its folder was lost.
func (b *Backend) checkBucket(name string) error {
	versions := b.dirs.versionsIn(name)
	for version, err := range filesBelow(versions) {
		switch {
		case err != nil: // the requests that need this folder report it
		case b.lacksAttributes(b.dirs.bucket(name)):
			return newLostAttributesError("the bucket "+name+" is not mounted, or", versions.path())
		case !b.lacksAttributes(version):
			return nil
		case hasIssuedID(version):
			return newLostAttributesError(version.path(), versions.path())
		}
	}
	return nil
}

func (b *Backend) lacksAttributes(at location) bool {
	all, err := b.store.loadAll(at)
	if err != nil || len(all) > 0 {
		return false
	}
	_, err = os.Lstat(at.path()) // a running server removes the file before its record
	return err == nil
}

// hasIssuedID reports whether an old version was uploaded. The null version can be a file from a shell.
func hasIssuedID(version location) bool {
	id := filepath.Base(version.key)
	return id != call.NullVersion && checkVersionID(id) == nil
}
