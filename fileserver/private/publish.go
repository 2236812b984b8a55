package private

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/oklog/ulid/v2"
	"github.com/versity/versitygw/backend"
)

// A noncurrent version with the ID of the current version is a leftover: requests ignore it, and remove or replace it
// before the current version changes. So each change of a versioned object takes effect with one rename or unlink.

// writeConditions are the headers If-Match and If-None-Match of a write.
type writeConditions struct{ ifMatch, ifNoneMatch *string }

// versioningOf returns "" for a bucket that has never had versioning. It fails if the bucket does not exist.
func (b *Backend) versioningOf(ctx context.Context, bucket string) (types.BucketVersioningStatus, error) {
	out, err := b.GetBucketVersioning(ctx, bucket)
	if err != nil || out.Status == nil {
		return "", err
	}
	return *out.Status, nil
}

// checkTarget fails if a write cannot create or replace an object.
func (b *Backend) checkTarget(object location, conditions writeConditions) error {
	info, err := os.Lstat(object.path())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err == nil && info.IsDir() && !object.isFolder() && !b.pruneTree(object) {
		return syscall.EISDIR
	}
	if conditions == (writeConditions{}) {
		return nil
	}
	current, err := b.loadFile(object)
	if err != nil {
		return err
	}
	return backend.EvaluateObjectPutPreconditions(current.etag(), conditions.ifMatch, conditions.ifNoneMatch, current.isObject())
}

// publish makes a draft the current version of an object. It returns the version ID, or "" unless versioning is enabled.
func (b *Backend) publish(ctx context.Context, draft, object location, conditions writeConditions) (string, error) {
	defer b.writers.lock(object.path())()
	if err := b.checkTarget(object, conditions); err != nil {
		return "", err
	}
	return b.publishLocked(ctx, draft, object)
}

func (b *Backend) publishLocked(ctx context.Context, draft, object location) (string, error) {
	versioning, err := b.versioningOf(ctx, object.bucket)
	if err != nil {
		return "", err
	}
	switch versioning {
	case "":
		return "", b.place(draft, object, object)
	case types.BucketVersioningStatusEnabled:
		id := ulid.Make().String() // under the lock, so that IDs show the order of versions
		if err := b.storeAttributes(draft, attributes{versionIDAttribute: []byte(id)}); err != nil {
			return "", err
		}
		return id, b.addVersion(draft, object, id)
	}
	if err := b.removeAttribute(draft, versionIDAttribute); err != nil {
		return "", err
	}
	if err := b.addVersion(draft, object, nullVersion); err != nil {
		return "", err
	}
	return "", b.removeNoncurrent(object, nullVersion)
}

// addVersion retains the current version unless it has the new ID, and then replaces it with a draft.
func (b *Backend) addVersion(draft, object location, id string) error {
	current, err := b.loadFile(object)
	if err != nil {
		return err
	}
	if current != nil && current.versionID() != id {
		if err := b.copyFile(current, b.dirs.versionsOf(object).child(current.versionID()), object); err != nil {
			return err
		}
	}
	return b.place(draft, object, object)
}

// removeNoncurrent removes a noncurrent version, if it exists.
func (b *Backend) removeNoncurrent(object location, id string) error {
	version := b.dirs.versionsOf(object).child(id)
	if !exists(version.path()) {
		return nil
	}
	if err := b.unlink(version, object); err != nil {
		return err
	}
	return b.disk.SyncNearest(filepath.Dir(version.path()))
}
