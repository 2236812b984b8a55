//go:build linux

package shared

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

// endedDir returns where the state of an upload is from its end until its files have been removed.
func (r *request) endedDir(id string) string { return path.Join(r.uploadsDir(), tempPrefix+id) }

// remove ends the upload with one rename, so that a crash leaves all of its parts or none, and then removes its files.
func (u *upload) remove() error {
	r := u.request
	err := r.withLock(u.dir(), func() error { return r.state.Rename(u.dir(), r.endedDir(u.id)) })
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := r.state.syncFolder(r.uploadsDir()); err != nil {
		return err
	}
	r.purge(u.id)
	return nil
}

// purge removes the files of a completed or aborted upload. After a failure, [server.ExpireUploads] tries again.
func (r *request) purge(id string) {
	dir := r.endedDir(id)
	u, err := r.openAsOwner(id, dir)
	if err == nil && u != nil {
		err = u.request.as(u.request.caller, u.removeStaging)
		if err != nil {
			err = fmt.Errorf("%w: as root, remove the folder %q", err, r.locate(u.stagingPath()))
		}
	}
	if err == nil {
		err = r.state.RemoveAll(dir)
	}
	r.recordRemoval(id, dir, err)
}

// recordRemoval reports a failure to the operator, and logs it once. dir has the upload's state.
func (r *request) recordRemoval(id, dir string, err error) {
	if err != nil {
		err = fmt.Errorf("cannot remove the parts of upload %s: %w", id, err)
	}
	if r.failedRemovals.Record(r.state.locate(dir), err) {
		r.Log.Warn("a removal has failed; the server will try again", "reason", err)
	}
}

// removeStaging runs as the caller. It removes only this upload's names, and fails for a folder that has other files or
// another owner.
func (u *upload) removeStaging() error {
	r := u.request
	parent, _, err := r.openParent(false)
	if err == nil {
		defer parent.close()
		err = u.removeStagingIn(parent)
	}
	if err != nil && !isGone(err) {
		return err
	}
	r.pruneFolders()
	// Not observable: no request shows the parts that a power failure would restore without their record.
	if err := r.syncNearest(path.Dir(r.path())); !isGone(err) {
		return err
	}
	return nil
}

// isGone reports whether an error means that a folder or its bucket has been removed or replaced.
func isGone(err error) bool {
	return isMissing(err) || err == unix.ELOOP || fault.Code(err) == fault.NoSuchBucket.Code
}

func (u *upload) removeStagingIn(parent folder) error {
	dir, err := u.openStagingWithout(parent, 0)
	if err == errForeignStaging {
		return errors.New("their folder has another owner")
	}
	if err != nil {
		return err
	}
	defer dir.close()
	names, err := dir.readNames(0)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !strings.HasPrefix(name, u.filePrefix()) {
			continue
		}
		if err := unix.Unlinkat(dir.fd, name, 0); err != nil && err != unix.ENOENT {
			return err
		}
	}
	return unix.Unlinkat(parent.fd, u.stagingName(), unix.AT_REMOVEDIR)
}

// openAsOwner returns an upload with a request of the user who has sent its parts, or nil if it has no staging folder.
// dir has the upload's state.
func (r *request) openAsOwner(id, dir string) (*upload, error) {
	recorded, err := r.readStaging(dir)
	if recorded == nil || err != nil {
		return nil, err
	}
	owner := &request{server: r.server, in: new(call.Request), bucket: r.bucket, state: r.state, caller: r.anonymous}
	u := &upload{request: owner, id: id}
	if err := u.read(dir); errors.Is(err, fs.ErrNotExist) { // the removal of the state was interrupted
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	owner.key = u.Key
	if u.UID == r.anonymous.uid {
		return u, nil
	}
	if !r.allowsUID(u.UID) || !r.allowsGID(recorded.GID) {
		return nil, fmt.Errorf("the server no longer applies the IDs %d:%d: as root, remove the folders %q and %q",
			u.UID, recorded.GID, r.locate(u.stagingPath()), r.state.locate(dir))
	}
	owner.caller, err = r.identify(fmt.Sprint(u.UID, ":", recorded.GID))
	return u, err
}

// removeLastUploads removes the uploads of the bucket if it has nothing but their staging folders. As in S3, uploads do
// not keep a bucket from being deleted. It reports whether it has removed them.
func (r *request) removeLastUploads() bool {
	entries, _ := fs.ReadDir(r.state.FS(), r.uploadsDir())
	var uploads []*upload
	expected := map[string]map[string]bool{} // the names in each folder
	readers := map[string]*request{}
	for _, e := range entries {
		u, err := r.openAsOwner(e.Name(), path.Join(r.uploadsDir(), e.Name()))
		if u == nil || err != nil {
			continue
		}
		uploads = append(uploads, u)
		for name := u.stagingPath(); name != r.bucket; name = path.Dir(name) {
			dir := path.Dir(name)
			if expected[dir] == nil {
				expected[dir] = map[string]bool{}
			}
			expected[dir][path.Base(name)] = true
			readers[dir] = u.request
		}
	}
	hasMore := func(dir string) bool { return !readers[dir].hasOnly(dir, expected[dir]) }
	if len(uploads) == 0 || slices.ContainsFunc(slices.Collect(maps.Keys(expected)), hasMore) {
		return false
	}
	for _, u := range uploads {
		if err := u.abort(); err != nil {
			return false
		}
	}
	return true
}

// hasOnly reports whether a folder has no other names, and would be removed together with them.
func (r *request) hasOnly(dir string, expected map[string]bool) (result bool) {
	err := r.as(r.caller, func() error {
		parent, err := r.top, error(nil)
		if dir != r.bucket {
			parent, err = r.openFolder(path.Dir(dir), false)
			if err != nil {
				return err
			}
			defer parent.close()
		}
		e, err := r.statEntry(parent, path.Base(dir))
		if err != nil || dir != r.bucket && !e.isImplied() {
			return err
		}
		opened, err := parent.enter(path.Base(dir), unix.O_PATH)
		if err != nil {
			return err
		}
		defer opened.close()
		names, err := opened.readNames(len(expected) + 1)
		result = !slices.ContainsFunc(names, func(name string) bool { return !expected[name] })
		return err
	})
	return result && err == nil || err == unix.ENOENT
}
