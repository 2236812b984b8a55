package private

import (
	"cmp"
	"context"
	"os"
	"path/filepath"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"
)

// DeleteObject also syncs the folder of a missing object, whose deletion by another request may not be durable yet.
func (b *Backend) DeleteObject(ctx context.Context, in *s3.DeleteObjectInput) (*s3.DeleteObjectOutput, error) {
	out, err := b.deleteObject(ctx, in)
	if err != nil {
		return nil, explain(err)
	}
	return out, b.disk.SyncNearest(filepath.Dir(filepath.Join(*in.Bucket, *in.Key)))
}

// DeleteObjects syncs each folder once.
func (b *Backend) DeleteObjects(ctx context.Context, in *s3.DeleteObjectsInput) (result s3response.DeleteResult, _ error) {
	changed := map[string]bool{}
	for _, object := range in.Delete.Objects {
		out, err := b.deleteObject(ctx, &s3.DeleteObjectInput{Bucket: in.Bucket, Key: object.Key, VersionId: object.VersionId})
		if err != nil {
			result.Error = append(result.Error, s3err.ObjectDeleteError(object.Key, object.VersionId, explain(err)))
			continue
		}
		deleted := types.DeletedObject{Key: object.Key, VersionId: object.VersionId, DeleteMarker: out.DeleteMarker}
		if aws.ToBool(out.DeleteMarker) {
			deleted.DeleteMarkerVersionId = out.VersionId
		}
		result.Deleted = append(result.Deleted, deleted)
		changed[filepath.Dir(filepath.Join(*in.Bucket, *object.Key))] = true
	}
	for dir := range changed {
		if err := b.disk.SyncNearest(dir); err != nil {
			return result, err
		}
	}
	return result, nil
}

// deleteObject leaves the sync of the object's folder to the caller.
func (b *Backend) deleteObject(ctx context.Context, in *s3.DeleteObjectInput) (*s3.DeleteObjectOutput, error) {
	object, version := location{*in.Bucket, aws.ToString(in.Key)}, aws.ToString(in.VersionId)
	if err := cmp.Or(checkKey(object.key), checkVersionID(version), checkPath(object.path())); err != nil {
		return nil, err
	}
	defer b.writers.lock(object.path())()
	versioning, err := b.versioningOf(ctx, object.bucket)
	if err != nil {
		return nil, err
	}
	out := &s3.DeleteObjectOutput{}
	if versioning != "" && version != "" {
		out.VersionId = &version
	}
	current, target, err := b.findDeleted(object, version)
	if err != nil {
		return nil, err
	}
	if target == nil {
		return out, b.removeImplied(object)
	}
	conditions := backend.ObjectDeletePreconditions{IfMatch: in.IfMatch, IfMatchLastModTime: in.IfMatchLastModifiedTime, IfMatchSize: in.IfMatchSize}
	if err := backend.EvaluateObjectDeletePreconditions(target.etag(), target.info.ModTime(), target.size(), conditions); err != nil {
		return nil, err
	}
	switch {
	case object.isFolder():
		return out, b.deleteFolder(object)
	case versioning == "":
		return out, b.unlink(object, object)
	case version == "":
		return b.addDeleteMarker(ctx, object)
	}
	out.DeleteMarker = new(!target.isObject())
	if target == current {
		return out, b.deleteCurrent(current)
	}
	return out, b.removeNoncurrent(object, version)
}

// findDeleted returns the current version of an object, and the version that a deletion names. Both are nil for a missing object.
func (b *Backend) findDeleted(object location, version string) (current, target *file, err error) {
	current, err = b.loadFile(object)
	if current == nil || version == "" || version == current.versionID() {
		return current, current, err
	}
	target, err = b.loadFile(b.dirs.versionsOf(object).child(version))
	if err == nil && target == nil {
		err = s3err.GetInvalidArgumentErr(s3err.InvalidArgVersionId, version)
	}
	return current, target, err
}

func (b *Backend) addDeleteMarker(ctx context.Context, object location) (*s3.DeleteObjectOutput, error) {
	draft := object.newDraft()
	defer b.discard(draft)
	if err := b.writeDraft(draft, attributes{deleteMarkerAttribute: {}}, func(*os.File) error { return nil }); err != nil {
		return nil, err
	}
	id, err := b.publishLocked(ctx, draft, object)
	return &s3.DeleteObjectOutput{DeleteMarker: new(true), VersionId: new(cmp.Or(id, nullVersion))}, err
}

// deleteCurrent replaces the current version with its predecessor, if there is one.
func (b *Backend) deleteCurrent(current *file) error {
	object := current.location
	if err := b.removeNoncurrent(object, current.versionID()); err != nil { // a leftover would become a version
		return err
	}
	ids, err := b.noncurrentIDs(object, current.versionID())
	if err != nil {
		return err
	}
	if len(ids) == 0 {
		return b.unlink(object, object)
	}
	predecessor, err := b.loadFile(b.dirs.versionsOf(object).child(ids[0]))
	if err != nil || predecessor == nil {
		return cmp.Or(err, os.ErrNotExist)
	}
	if err := b.copyFile(predecessor, object, object); err != nil {
		return err
	}
	return b.removeNoncurrent(object, ids[0])
}
