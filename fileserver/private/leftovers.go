package private

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// inProgressSuffix ends the name that releases up to c7902439 gave an upload during its completion: ID.ETAG.inprogress.
const inProgressSuffix = ".inprogress"

// removeLeftovers repairs what a crash has left, before the first request.
func (b *Backend) removeLeftovers() error {
	b.discardDrafts(location{bucket: b.dirs.objects, key: lockDir})
	for bucket := range b.allBuckets() {
		b.discardDrafts(bucket.with(workDir))
		b.discardDrafts(b.dirs.versionsIn(bucket.bucketName()).with(workDir))
		b.finishIntents(bucket.with(workDir))
	}
	for dir := range b.allUploads() {
		if err := b.reopenUpload(dir); err != nil && !errors.Is(err, syscall.EROFS) {
			return fmt.Errorf("restore the interrupted upload %s: %w", dir.path(), err)
		}
	}
	return nil
}

func (b *Backend) discardDrafts(dir location) {
	for _, e := range entriesOf(dir) {
		if strings.HasPrefix(e.Name(), draftPrefix) {
			b.discard(dir.child(e.Name()))
		}
	}
}

// finishIntents only logs a failure, because no client has received a response for these folder objects.
func (b *Backend) finishIntents(dir location) {
	for intent := range foldersIn(dir) {
		if !strings.HasPrefix(filepath.Base(intent.key), intentPrefix) {
			continue
		}
		if err := b.finishIntent(intent); err != nil {
			b.log.Warn("cannot finish the interrupted upload of a folder object", "bucket", dir.bucketName(), "reason", err)
		}
	}
}

// reopenUpload gives an upload whose completion was interrupted its ID again.
func (b *Backend) reopenUpload(dir location) error {
	if !strings.HasSuffix(dir.key, inProgressSuffix) {
		return nil
	}
	id, _, _ := strings.Cut(filepath.Base(dir.key), ".")
	reopened := dir.child("..").child(id)
	if taken, err := isTaken(reopened.path()); taken || err != nil { // a late part has created the folder again
		return err
	}
	if err := b.store.renameUpload(dir, reopened); err != nil {
		return err
	}
	return os.Rename(dir.path(), reopened.path())
}

// allBuckets yields each folder among the buckets, whatever its name.
func (b *Backend) allBuckets() iter.Seq[location] {
	return func(yield func(location) bool) {
		for dir := range foldersIn(location{bucket: b.dirs.objects}) {
			if !yield(b.dirs.bucket(dir.key)) {
				return
			}
		}
	}
}

// allUploads yields the folder of each unfinished upload. It reads no folder with objects.
func (b *Backend) allUploads() iter.Seq[location] {
	return func(yield func(location) bool) {
		for bucket := range b.allBuckets() {
			for ofKey := range foldersIn(bucket.with(uploadsDir)) {
				for dir := range foldersIn(ofKey) {
					if !yield(dir) {
						return
					}
				}
			}
		}
	}
}

func foldersIn(dir location) iter.Seq[location] {
	return func(yield func(location) bool) {
		for _, e := range entriesOf(dir) {
			if e.IsDir() && !yield(dir.child(e.Name())) {
				return
			}
		}
	}
}

// entriesOf returns nothing for a folder that cannot be read, or whose path in the served directory has a symbolic link.
func entriesOf(dir location) []fs.DirEntry {
	if !dir.isNoncurrent && checkPath(dir) != nil {
		return nil
	}
	entries, _ := os.ReadDir(filepath.Clean(dir.path()))
	return entries
}
