package private

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/s3response"
)

// version is one entry of a listing of versions: a version, a delete marker or a common prefix.
type version struct {
	s3response.ObjectVersion
	isDeleteMarker, isPrefix bool
}

// ListObjectVersions replaces versitygw's listing, which ends early if the version at the marker has been deleted, repeats
// the entry at the marker, and does not visit keys in order.
func (b *Backend) ListObjectVersions(ctx context.Context, input *s3.ListObjectVersionsInput) (s3response.ListVersionsResult, error) {
	if _, err := b.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: input.Bucket}); err != nil {
		return s3response.ListVersionsResult{}, err
	}
	limit := int(aws.ToInt32(input.MaxKeys))
	entries, err := b.listVersions(ctx, input, limit+1)
	result := s3response.ListVersionsResult{
		Name: input.Bucket, Prefix: input.Prefix, Delimiter: input.Delimiter, MaxKeys: input.MaxKeys,
		KeyMarker: input.KeyMarker, VersionIdMarker: input.VersionIdMarker, IsTruncated: aws.Bool(limit > 0 && len(entries) > limit),
	}
	if *result.IsTruncated {
		result.NextKeyMarker, result.NextVersionIdMarker = entries[limit-1].Key, entries[limit-1].VersionId
	}
	for _, v := range entries[:min(limit, len(entries))] {
		switch {
		case v.isPrefix:
			result.CommonPrefixes = append(result.CommonPrefixes, types.CommonPrefix{Prefix: v.Key})
		case v.isDeleteMarker:
			result.DeleteMarkers = append(result.DeleteMarkers, types.DeleteMarkerEntry{Key: v.Key, VersionId: v.VersionId, IsLatest: v.IsLatest, LastModified: v.LastModified})
		default:
			result.Versions = append(result.Versions, v.ObjectVersion)
		}
	}
	return result, err
}

// listVersions returns the entries after the markers in order: at least count, unless there are fewer.
func (b *Backend) listVersions(ctx context.Context, input *s3.ListObjectVersionsInput, count int) (entries []version, err error) {
	bucket, prefix, marker := aws.ToString(input.Bucket), aws.ToString(input.Prefix), aws.ToString(input.KeyMarker)
	if id := aws.ToString(input.VersionIdMarker); id != "" && strings.HasPrefix(marker, prefix) && filepath.IsLocal(marker) && cmp.Or(checkKey(marker), checkPath(bucket+"/"+marker)) == nil {
		if entries, err = b.readVersions(bucket, marker); err != nil {
			return nil, err
		}
		entries = versionsAfter(entries, id)
	}
	found, err := backend.Walk(ctx, os.DirFS(bucket), prefix, aws.ToString(input.Delimiter), marker, int32(count), b.toKey(bucket), []string{posix.MetaTmpDir})
	if err != nil {
		return nil, err
	}
	for _, p := range found.CommonPrefixes {
		entries = append(entries, version{ObjectVersion: s3response.ObjectVersion{Key: p.Prefix}, isPrefix: true})
	}
	for _, o := range found.Objects {
		versions, err := b.readVersions(bucket, *o.Key)
		if err != nil {
			return nil, err
		}
		entries = append(entries, versions...)
	}
	slices.SortStableFunc(entries, func(a, b version) int { return cmp.Compare(*a.Key, *b.Key) })
	return entries, nil
}

// toKey selects the files of a bucket, including delete markers, and the directories that are folder objects.
func (b *Backend) toKey(bucket string) backend.GetObjFunc {
	return func(key string, entry fs.DirEntry) (s3response.Object, error) {
		if !isFileOrFolder(entry.Type()) || entry.IsDir() && b.attribute(bucket, key, etagAttribute) == nil {
			return s3response.Object{}, backend.ErrSkipObj
		}
		return s3response.Object{Key: &key}, nil
	}
}

// versionsAfter returns the versions that are older than the one with the given ID. If that one has been deleted, IDs
// still show the order. The null version is then always included, so that it may be repeated but is never skipped.
func versionsAfter(versions []version, id string) []version {
	if at := slices.IndexFunc(versions, func(v version) bool { return *v.VersionId == id }); at >= 0 {
		return versions[at+1:]
	}
	return slices.DeleteFunc(versions, func(v version) bool { return *v.VersionId != nullVersion && *v.VersionId > id })
}

// currentVersion returns the version ID of the current object or delete marker, or "" if there is none.
func (b *Backend) currentVersion(object location) string {
	id, err := b.store.RetrieveAttribute(nil, object.bucket, object.key, versionIDAttribute)
	if errors.Is(err, meta.ErrNoSuchKey) {
		return nullVersion
	}
	return string(id)
}

// noncurrentIDs returns the IDs of an object's noncurrent versions, the newest first.
func (b *Backend) noncurrentIDs(object location, currentID string) (ids []string, _ error) {
	dir := b.dirs.versionsOf(object)
	files, err := os.ReadDir(dir.path())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, f := range slices.Backward(files) { // IDs ascend with time, and null sorts last
		if f.Name() != currentID && checkVersionID(f.Name()) == nil {
			ids = append(ids, f.Name())
		}
	}
	for i := 0; i+1 < len(ids) && ids[i] == nullVersion && !isNewer(dir.child(ids[i]), dir.child(ids[i+1])); i++ {
		ids[i], ids[i+1] = ids[i+1], ids[i]
	}
	return ids, nil
}

func isNewer(a, b location) bool {
	first, err1 := os.Stat(a.path())
	second, err2 := os.Stat(b.path())
	return err1 != nil || err2 != nil || first.ModTime().After(second.ModTime())
}

// readVersions returns the versions of a key, the newest first.
func (b *Backend) readVersions(bucket, key string) ([]version, error) {
	object := location{bucket, key}
	swap := b.swaps.of(object)
	swap.RLock()
	defer swap.RUnlock()
	current, err := b.loadFile(object)
	if current == nil {
		return nil, err
	}
	ids, err := b.noncurrentIDs(object, current.versionID())
	if err != nil {
		return nil, err
	}
	versions := []version{describeVersion(current, key, current.versionID())}
	versions[0].IsLatest = aws.Bool(true)
	for _, id := range ids {
		f, err := b.loadFile(b.dirs.versionsOf(object).child(id))
		if err != nil {
			return nil, err
		}
		if f != nil {
			versions = append(versions, describeVersion(f, key, id))
		}
	}
	return versions, nil
}

func describeVersion(f *file, key, id string) version {
	v := version{isDeleteMarker: !f.isObject(), ObjectVersion: s3response.ObjectVersion{
		Key: &key, VersionId: &id, IsLatest: aws.Bool(false), LastModified: aws.Time(f.info.ModTime()), Size: aws.Int64(f.size()),
		ETag: aws.String(f.etag()), StorageClass: types.ObjectVersionStorageClassStandard,
	}}
	if sum := f.attributes.checksum(); sum.Algorithm != "" {
		v.ChecksumAlgorithm, v.ChecksumType = []types.ChecksumAlgorithm{types.ChecksumAlgorithm(sum.Algorithm)}, types.ChecksumType(sum.Type)
	}
	return v
}

// attribute returns the value of an attribute, or nil if it cannot be read.
func (b *Backend) attribute(dir, name, attribute string) *string {
	value, err := b.store.RetrieveAttribute(nil, dir, name, attribute)
	if err != nil {
		return nil
	}
	return aws.String(string(value))
}
