//go:build linux

package shared

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"
	"golang.org/x/sys/unix"
)

// accountOf returns the access key that signed a request.
func accountOf(ctx context.Context) string {
	account, _ := ctx.Value(string(utils.ContextKeyAccount)).(auth.Account)
	return account.Access
}

func isBucketName(name string) bool {
	return utils.IsValidBucketName(name) && isValidKey(name) && !strings.Contains(name, "/") && name != stateDir
}

func (s *server) checkBucket(bucket string) error {
	if !isBucketName(bucket) {
		return s3err.GetBucketErr(s3err.ErrInvalidBucketName, bucket)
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

// ListBuckets omits directories whose names are not valid for buckets, such as lost+found.
func (s *server) ListBuckets(_ context.Context, in s3response.ListBucketsInput) (out s3response.ListAllMyBucketsResult, _ error) {
	names, err := s.top.readNames(0)
	slices.Sort(names)
	out.Owner.ID, out.Prefix = in.Owner, in.Prefix
	for _, name := range names {
		if name <= in.ContinuationToken || !strings.HasPrefix(name, in.Prefix) || !isBucketName(name) {
			continue
		}
		stat, err := s.top.stat(name)
		if err != nil || !isFolder(&stat) {
			continue
		}
		if n := len(out.Buckets.Bucket); n > 0 && n == int(in.MaxBuckets) {
			out.ContinuationToken = out.Buckets.Bucket[n-1].Name
			break
		}
		out.Buckets.Bucket = append(out.Buckets.Bucket, s3response.ListAllMyBucketsEntry{Name: name, CreationDate: s.creationTime(name, &stat)})
	}
	return out, err
}

// creationTime falls back to the modification time on a file system that does not record the creation.
func (s *server) creationTime(bucket string, stat *unix.Stat_t) time.Time {
	var x unix.Statx_t
	if unix.Statx(s.top.fd, bucket, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BTIME, &x) == nil && x.Mask&unix.STATX_BTIME != 0 && x.Btime.Sec != 0 {
		return time.Unix(x.Btime.Sec, int64(x.Btime.Nsec))
	}
	return time.Unix(stat.Mtim.Unix())
}

// manager is the identity that creates and deletes buckets for callers without IDs. It differs from theirs only if the
// server runs as root.
func (s *server) manager() identity { return identity{uid: s.own.uid, gid: s.anonymous.gid} }

// isUnassignedBucket reports whether the bucket still has the owner of [server.manager].
func (r *request) isUnassignedBucket() bool {
	stat, err := r.top.stat(r.bucket)
	return err == nil && int(stat.Uid) == r.manager().uid && int(stat.Gid) == r.manager().gid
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
	if err := r.removeState(bucketState(r.bucket)); err != nil {
		return err
	}
	return r.syncFolder(r.top)
}

func (r *request) makeBucket() error {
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
		if !r.isUnassignedBucket() { // it has inherited another group
			return nil
		}
		return unix.Fchmod(dir.fd, 0o770)
	})
}

func (s *server) DeleteBucket(ctx context.Context, bucket string) error {
	r, err := s.begin(ctx, bucket, "")
	if err != nil {
		return err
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
