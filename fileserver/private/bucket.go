package private

import (
	"context"
	"crypto/rand"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/s3err"
)

// CreateBucket renames a draft, so that a crash cannot leave a bucket without its Object Lock or its other settings.
func (b *Backend) CreateBucket(ctx context.Context, in *s3.CreateBucketInput, acl []byte) error {
	bucket := location{bucket: *in.Bucket}
	defer b.writers.lock(bucket.path())()
	if exists(bucket.path()) {
		return s3err.GetBucketErr(s3err.ErrBucketAlreadyOwnedByYou, bucket.bucket) // the server has one access key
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
