//go:build linux

package shared

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/valyala/fasthttp"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/listing"
)

func isBucketName(name string) bool {
	return utils.IsValidBucketName(name) && isValidKey(name) && !strings.Contains(name, "/") && name != stateDir
}

// isSubdirectoryBucket reports whether a subdirectory of the served directory is a bucket under its own name.
func (s *server) isSubdirectoryBucket(name string) bool {
	return isBucketName(name) && !s.isMapped(name)
}

func (s *server) checkBucket(bucket string) error {
	if !isBucketName(bucket) {
		return s3err.GetBucketErr(s3err.ErrInvalidBucketName, bucket)
	}
	if err := s.checkVolume(bucket); err != nil || s.isMapped(bucket) {
		return err
	}
	if s.volumeOf(bucket) == s.topVolume { // otherwise no probe has shown that it responds
		s.top.revalidate("")
	}
	stat, err := s.top.stat(bucket)
	if isMissing(err) || err == nil && !isFolder(&stat) {
		return s3err.GetBucketErr(s3err.ErrNoSuchBucket, bucket)
	}
	return err
}

func (s *server) HeadBucket(_ context.Context, in *s3.HeadBucketInput) (*s3.HeadBucketOutput, error) {
	return &s3.HeadBucketOutput{}, s.checkBucket(*in.Bucket)
}

// ListBuckets includes the buckets that are unavailable, and does not wait for their mounts. While the served directory is
// unavailable, the list has the buckets that it had before, and is marked incomplete.
func (s *server) ListBuckets(ctx context.Context, in s3response.ListBucketsInput) (out s3response.ListAllMyBucketsResult, _ error) {
	if err := s.findVolumes(); err != nil {
		return out, err
	}
	names, err := s.listBucketNames()
	if err == errUnavailable && len(s.mapped) > 0 {
		ctx.(*fasthttp.RequestCtx).Response.Header.Set(incompleteHeader, "true")
		err = nil
	}
	if err != nil {
		return out, err
	}
	return listing.Buckets(in, names, s.readCreationTime)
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

// readCreationTime returns the Unix epoch if the time is unknown.
func (s *server) readCreationTime(bucket string) (time.Time, error) {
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

func (s *server) CreateBucket(ctx context.Context, in *s3.CreateBucketInput, _ []byte) error {
	r, err := s.begin(ctx, *in.Bucket, "")
	if err != nil {
		return err
	}
	if aws.ToBool(in.ObjectLockEnabledForBucket) {
		return errNoVersions
	}
	tags, err := backend.ParseCreateBucketTags(in.CreateBucketConfiguration.Tags)
	if err != nil {
		return err
	}
	if err := r.checkUnreserved(); err != nil {
		return err
	}
	switch err := r.makeBucket(); {
	case err == unix.EEXIST && s.checkBucket(r.bucket) == nil:
		return s3err.GetBucketErr(s3err.ErrBucketAlreadyOwnedByYou, r.bucket)
	case err == unix.EEXIST:
		return s3err.GetBucketErr(s3err.ErrBucketAlreadyExists, r.bucket)
	case errors.Is(err, fs.ErrPermission):
		return r.deny("To create the bucket, an administrator assigns it to your account with doorward bucket assign, unless that is the operator's account, and runs: " + r.installCommand())
	case err != nil:
		return r.explain(err)
	}
	if err := r.resetBucket(); err != nil || len(tags) == 0 {
		return err
	}
	return s.PutBucketTagging(ctx, r.bucket, tags)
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

func (s *server) DeleteBucket(ctx context.Context, bucket string) error {
	r, err := s.begin(ctx, bucket, "")
	if err != nil {
		return err
	}
	if s.isMapped(bucket) {
		return accessDenied("The bucket is mapped to a directory, which the file server never removes. An administrator removes its line from the file of the option --buckets.")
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
		return s3err.GetBucketErr(s3err.ErrBucketNotEmpty, bucket)
	case isMissing(err):
		return s3err.GetBucketErr(s3err.ErrNoSuchBucket, bucket)
	case errors.Is(err, fs.ErrPermission):
		return r.deny("To delete the bucket, an administrator runs: rmdir " + quote(s.Dir+"/"+bucket))
	case err != nil:
		return r.explain(err)
	}
	return r.resetBucket()
}
