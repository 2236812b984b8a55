package private

import (
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/doorward/doorward/fileserver/internal/call"
)

// maxConcurrentDeletions is the number of keys of one request whose syncs can share a commit of the file system's journal.
const maxConcurrentDeletions = 32

// DeleteObjects syncs each folder once. That includes the folder of a missing object, whose deletion by another request may not be
// durable yet.
func (b *Backend) DeleteObjects(r *call.Request, all []*call.Deletion) error {
	if len(all) == 1 {
		all[0].Err = b.deleteObject(all[0], r.BypassesGovernance)
	} else {
		b.markAll(b.dirs.bucket(r.Bucket), all)
		b.deleteAll(all, r.BypassesGovernance)
	}
	changed := unsynced{}
	for _, d := range all {
		d.Err = explain(d.Err)
		if d.Err == nil {
			changed[filepath.Dir(b.dirs.locate(d.Name).path())] = true
		}
	}
	return b.flush(changed)
}

// deleteAll deletes different keys concurrently. Folders come last, because only an empty folder can be removed.
func (b *Backend) deleteAll(all []*call.Deletion, bypasses bool) {
	var folders []*call.Deletion
	files := map[string][]*call.Deletion{}
	for _, d := range all {
		if d.IsMarker { // markAll has finished it
			continue
		}
		if strings.HasSuffix(d.Key, "/") {
			folders = append(folders, d)
		} else {
			files[d.Key] = append(files[d.Key], d)
		}
	}
	deleteInOrder := func(some []*call.Deletion) {
		for _, d := range some {
			d.Err = b.deleteObject(d, bypasses)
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
func sortOldestFirst(ofKey []*call.Deletion) {
	if !slices.ContainsFunc(ofKey, func(d *call.Deletion) bool { return d.Version == "" }) {
		slices.SortStableFunc(ofKey, func(a, b *call.Deletion) int { return strings.Compare(a.Version, b.Version) })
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
