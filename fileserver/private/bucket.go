package private

import (
	"cmp"
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/listing"
)

// ListBuckets replaces versitygw's method, which omits a bucket after a failed stat.
func (b *Backend) ListBuckets(_ context.Context, in s3response.ListBucketsInput) (out s3response.ListAllMyBucketsResult, _ error) {
	names, err := listBucketNames()
	if err != nil {
		return out, err
	}
	return listing.Buckets(in, names, func(name string) (time.Time, error) {
		info, err := os.Lstat(name)
		if err != nil {
			return time.Time{}, err
		}
		return info.ModTime(), nil
	})
}

func listBucketNames() (names []string, _ error) {
	entries, err := os.ReadDir(".")
	for _, e := range entries {
		if e.IsDir() && utils.IsValidBucketName(e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// CreateBucket renames a draft, so that a crash cannot leave a bucket without its Object Lock or its other settings.
func (b *Backend) CreateBucket(ctx context.Context, in *s3.CreateBucketInput, acl []byte) error {
	bucket := location{bucket: *in.Bucket}
	defer b.writers.lock(bucket.path())()
	if taken, err := isTaken(bucket.path()); taken || err != nil {
		return cmp.Or[error](err, s3err.GetBucketErr(s3err.ErrBucketAlreadyOwnedByYou, bucket.bucket)) // the server has one access key
	}
	draft := location{bucket: filepath.Join(lockDir, draftPrefix+rand.Text())}
	defer b.discard(draft)
	in.Bucket = &draft.bucket
	if err := b.Posix.CreateBucket(ctx, in, acl); err != nil {
		return explain(err)
	}
	if err := b.store.move(draft, bucket); err != nil {
		return explain(err)
	}
	return b.disk.SyncPath(".")
}

func (b *Backend) DeleteBucket(ctx context.Context, name string) error {
	bucket := location{bucket: name}
	unlock := b.transfers.tryLock(bucket.path())
	if unlock == nil { // an upload would lose its draft
		return s3err.GetBucketErr(s3err.ErrBucketNotEmpty, name)
	}
	defer unlock()
	defer b.writers.lock(bucket.path())()
	if _, err := b.loadSettings(name); err != nil {
		return err
	}
	b.removeUnlistedFolders(bucket)
	b.pruneContent(location{bucket: filepath.Join(b.dirs.versions(), name)})
	b.folders.Lock() // versitygw would remove an object that arrives after its check
	err := b.Posix.DeleteBucket(ctx, name)
	b.folders.Unlock()
	if err != nil {
		return err
	}
	return b.disk.SyncPath(".")
}
