package private

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"github.com/oklog/ulid/v2"
	"github.com/versity/versitygw/backend"
)

// writeConditions are the headers If-Match and If-None-Match of a write.
type writeConditions struct{ ifMatch, ifNoneMatch *string }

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

// publish makes a draft the current version of an object. The draft gets its version ID and its default retention.
func (b *Backend) publish(draft *file, object location, conditions writeConditions) error {
	defer b.writers.lock(object.path())()
	if err := b.checkTarget(object, conditions); err != nil {
		return err
	}
	bucket, err := b.loadSettings(object.bucket)
	if err != nil {
		return err
	}
	return b.publishLocked(draft, object, bucket)
}

// publishLocked removes an earlier version only without enabled versioning, and so never in a bucket with Object Lock.
func (b *Backend) publishLocked(draft *file, object location, bucket settings) error {
	if !bucket.hasHistory {
		return b.place(draft.location, object, object)
	}
	if bucket.isVersioning {
		if err := b.identifyLocked(draft, bucket); err != nil {
			return err
		}
	}
	current, err := b.loadFile(object)
	if err != nil {
		return err
	}
	if current != nil && current.versionID() != draft.versionID() {
		if err := b.retain(current, draft); err != nil {
			return err
		}
	}
	if err := b.place(draft.location, object, object); err != nil || bucket.isVersioning {
		return err
	}
	return b.removeNoncurrent(object, nullVersion)
}

// identifyLocked needs the lock of the object, so that IDs and dates show the order of versions.
func (b *Backend) identifyLocked(draft *file, bucket settings) error {
	id, err := ulid.New(ulid.Timestamp(b.now()), ulid.DefaultEntropy())
	if err != nil {
		return err
	}
	draft.attributes[versionIDAttribute] = []byte(id.String())
	if bucket.isRuleFor(draft) {
		if err := draft.attributes.encode(retentionAttribute, bucket.retentionFrom(draft.modified())); err != nil {
			return err
		}
	}
	return b.storeAttributes(draft.location, draft.attributes.only(versionIDAttribute, retentionAttribute))
}
