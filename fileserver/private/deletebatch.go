package private

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"
)

// maxConcurrentDeletions is the number of keys of one request whose syncs can share a commit of the file system's journal.
const maxConcurrentDeletions = 32

// deletion is an entry of DeleteObjects, with its outcome.
type deletion struct {
	s3.DeleteObjectInput
	out *s3.DeleteObjectOutput
	err error
}

// DeleteObjects syncs each folder once. Its results have the order of the request.
func (b *Backend) DeleteObjects(ctx context.Context, in *s3.DeleteObjectsInput) (result s3response.DeleteResult, _ error) {
	var all []*deletion
	for _, object := range in.Delete.Objects {
		all = append(all, &deletion{DeleteObjectInput: s3.DeleteObjectInput{Bucket: in.Bucket, Key: object.Key, VersionId: object.VersionId}})
	}
	b.markAll(*in.Bucket, all)
	b.deleteAll(all, bypassesGovernance(ctx))
	changed := unsynced{}
	for _, d := range all {
		if d.err != nil {
			result.Error = append(result.Error, s3err.ObjectDeleteError(d.Key, d.VersionId, explain(d.err)))
			continue
		}
		deleted := types.DeletedObject{Key: d.Key, VersionId: d.VersionId, DeleteMarker: d.out.DeleteMarker}
		if aws.ToBool(d.out.DeleteMarker) {
			deleted.DeleteMarkerVersionId = d.out.VersionId
		}
		result.Deleted = append(result.Deleted, deleted)
		changed[filepath.Dir(filepath.Join(*in.Bucket, *d.Key))] = true
	}
	return result, b.flush(changed)
}

// deleteAll deletes different keys concurrently. Folders come last, because only an empty folder can be removed.
func (b *Backend) deleteAll(all []*deletion, bypasses bool) {
	var folders []*deletion
	files := map[string][]*deletion{}
	for _, d := range all {
		if d.out != nil { // it is finished
			continue
		}
		if key := aws.ToString(d.Key); strings.HasSuffix(key, "/") {
			folders = append(folders, d)
		} else {
			files[key] = append(files[key], d)
		}
	}
	deleteInOrder := func(some []*deletion) {
		for _, d := range some {
			d.out, d.err = b.deleteObject(&d.DeleteObjectInput, bypasses)
		}
	}
	forEachKey(files, func(key string) {
		sortOldestFirst(files[key])
		deleteInOrder(files[key])
	})
	deleteInOrder(folders)
}

// sortOldestFirst saves the syncs that would restore a version just before its deletion. It keeps the order if an entry
// names no version, because the effect of that entry depends on those before it.
func sortOldestFirst(ofKey []*deletion) {
	if !slices.ContainsFunc(ofKey, func(d *deletion) bool { return aws.ToString(d.VersionId) == "" }) {
		slices.SortStableFunc(ofKey, func(a, b *deletion) int { return strings.Compare(*a.VersionId, *b.VersionId) })
	}
}

// forEachKey calls do concurrently, and waits for all calls.
func forEachKey[V any](all map[string]V, do func(key string)) {
	var running sync.WaitGroup
	keys := make(chan string, len(all))
	for key := range all {
		keys <- key
	}
	close(keys)
	for range min(len(all), maxConcurrentDeletions) {
		running.Go(func() {
			for key := range keys {
				do(key)
			}
		})
	}
	running.Wait()
}
