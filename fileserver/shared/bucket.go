//go:build linux

package shared

import (
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/internal/printable"
)

func isBucketName(name string) bool {
	return call.IsBucketName(name) && isValidKey(name) && !strings.Contains(name, "/") && name != stateDir
}

// isSubdirectoryBucket reports whether a subdirectory of the served directory is a bucket under its own name.
func (s *server) isSubdirectoryBucket(name string) bool {
	return isBucketName(name) && !s.isMapped(name)
}

func (s *server) checkBucket(bucket string) error {
	if !isBucketName(bucket) {
		return fault.InvalidBucketName.For(bucket)
	}
	if err := s.checkVolume(bucket); err != nil || s.isMapped(bucket) {
		return err
	}
	if s.volumeOf(bucket) == s.topVolume { // otherwise no probe has shown that it responds
		s.top.revalidate("")
	}
	stat, err := s.top.stat(bucket)
	if isMissing(err) || err == nil && !isFolder(&stat) {
		return fault.NoSuchBucket.For(bucket)
	}
	return err
}

// CheckRequest checks only the bucket, because each operation resolves its own paths.
func (s *server) CheckRequest(in *call.Request) error { return s.checkBucket(in.Bucket) }

// ListBuckets includes the buckets that are unavailable, and does not wait for their mounts. While the served directory is
// unavailable, the list has the buckets that it had before, and is marked incomplete.
func (s *server) ListBuckets(in *call.Request) ([]string, error) {
	if err := s.findVolumes(); err != nil {
		return nil, err
	}
	names, err := s.listBucketNames()
	if err == errUnavailable && len(s.mapped) > 0 {
		in.Remarks.IsIncomplete = true
		err = nil
	}
	return names, err
}

// readTop returns the entries of the served directory. With an error, it returns those that it has read last.
func (s *server) readTop() ([]fs.DirEntry, error) {
	entries, err := await(s.topVolume, s.top.readEntries)
	if err == nil {
		s.topEntries.Store(&entries)
	} else if last := s.topEntries.Load(); last != nil {
		entries = *last
	}
	return entries, err
}

// listBucketNames returns the last known names with an error.
func (s *server) listBucketNames() ([]string, error) {
	entries, err := s.readTop()
	names := slices.Collect(maps.Keys(s.mapped))
	for _, e := range entries {
		if e.IsDir() && s.isSubdirectoryBucket(e.Name()) {
			names = append(names, e.Name())
		}
	}
	slices.Sort(names)
	return names, err
}

// ReadCreationTime returns the Unix epoch if the time is unknown.
func (s *server) ReadCreationTime(bucket string) (time.Time, error) {
	if v := s.volumeOf(bucket); v != s.topVolume {
		return v.creationTime(), nil
	}
	created, err := await(s.topVolume, func() (time.Time, error) { return s.top.readCreationTime(bucket, 0) })
	if err != nil && !isMissing(err) {
		return time.Unix(0, 0), nil
	}
	return created, err
}

// manager is the identity that creates and deletes buckets for callers without IDs. It differs from theirs only if the
// server runs as root.
func (s *server) manager() identity { return identity{uid: s.own.uid, gid: s.anonymous.gid} }

// isUnassignedBucket reports whether the bucket still has the owner of [server.manager].
func (r *request) isUnassignedBucket() bool {
	if r.isMapped(r.bucket) {
		return false
	}
	stat, err := r.top.stat(r.bucket)
	return err == nil && r.belongsToManager(&stat)
}

func (s *server) belongsToManager(stat *unix.Stat_t) bool {
	return int(stat.Uid) == s.manager().uid && int(stat.Gid) == s.manager().gid
}

func (s *server) CreateBucket(in *call.Request, bucket call.Bucket) error {
	r, err := s.begin(in, in.Bucket, "")
	if err != nil {
		return err
	}
	if err := r.checkUnreserved(); err != nil {
		return err
	}
	switch err := r.makeBucket(); {
	case err == unix.EEXIST && s.checkBucket(r.bucket) == nil:
		return fault.BucketAlreadyOwned.For(r.bucket)
	case err == unix.EEXIST:
		return fault.BucketExists.For(r.bucket)
	case errors.Is(err, fs.ErrPermission):
		return r.deny("To create the bucket, an administrator assigns it to your account with doorward bucket assign, unless that is the operator's account, and runs: " + r.installCommand())
	case err != nil:
		return r.explain(err)
	}
	if err := r.resetBucket(); err != nil || bucket.Settings[call.Tags] == nil {
		return err
	}
	return s.WriteSetting(in, call.Tags, bucket.Settings[call.Tags])
}

// resetBucket follows the creation or deletion of a bucket. A new bucket can have the state of one that was removed in a shell.
func (r *request) resetBucket() error {
	if err := r.state.removeDurably(bucketState(r.bucket)); err != nil {
		return err
	}
	if err := r.releaseName(); err != nil {
		return err
	}
	if err := r.removeMountMarker(r.bucket); err != nil {
		return err
	}
	return r.syncFolder(r.top)
}

func (r *request) makeBucket() error {
	if r.isMapped(r.bucket) {
		return unix.EEXIST
	}
	if r.caller.uid != r.anonymous.uid || r.caller.uid == r.own.uid {
		return r.as(r.caller, func() error { return unix.Mkdirat(r.top.fd, r.bucket, 0o777) })
	}
	return r.as(r.manager(), func() error { // the caller gets access through the group
		if err := unix.Mkdirat(r.top.fd, r.bucket, 0o700); err != nil {
			return err
		}
		dir, err := r.top.enter(r.bucket, unix.O_RDONLY)
		if err != nil {
			return err
		}
		defer dir.close()
		if stat, err := dir.describe("."); err != nil || !r.belongsToManager(&stat) { // it has inherited another group
			return err
		}
		return unix.Fchmod(dir.fd, 0o770)
	})
}

func (s *server) DeleteBucket(in *call.Request) error {
	bucket := in.Bucket
	r, err := s.begin(in, bucket, "")
	if err != nil {
		return err
	}
	if s.isMapped(bucket) {
		return fault.AccessDenied("The bucket is mapped to a directory, which the file server never removes. An administrator removes its line from the file of the option --buckets.")
	}
	id := r.caller
	if id.uid == s.anonymous.uid && r.isUnassignedBucket() {
		id = s.manager()
	}
	remove := func() error { return unix.Unlinkat(s.top.fd, bucket, unix.AT_REMOVEDIR) }
	err = r.as(id, remove)
	if (err == unix.ENOTEMPTY || err == unix.EEXIST) && r.removeLastUploads() { // the kernel checks the permission first
		err = r.as(id, remove)
	}
	switch {
	case err == unix.ENOTEMPTY, err == unix.EEXIST, err == unix.EBUSY:
		return fault.BucketNotEmpty.For(bucket)
	case isMissing(err):
		return fault.NoSuchBucket.For(bucket)
	case errors.Is(err, fs.ErrPermission):
		return r.deny("To delete the bucket, an administrator runs: rmdir " + printable.ShellWord(s.Dir+"/"+bucket))
	case err != nil:
		return r.explain(err)
	}
	return r.resetBucket()
}
