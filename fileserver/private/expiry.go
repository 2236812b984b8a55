package private

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// ExpireUploads implements [fileserver.Backend]. It also removes unused large values, because it runs at the start and at least hourly.
func (b *Backend) ExpireUploads(ctx context.Context, cutoff time.Time) {
	defer b.sweepValuesIfDue(ctx)
	for _, name := range b.failedRemovals.Names() {
		if _, err := os.Lstat(name); strings.HasPrefix(filepath.Base(name), draftPrefix) || errors.Is(err, fs.ErrNotExist) {
			b.recordRemoval(name, os.RemoveAll(name))
		}
	}
	if cutoff.IsZero() {
		return
	}
	for dir := range b.allUploads() {
		if ctx.Err() != nil {
			return
		}
		b.expireUpload(dir, cutoff)
	}
}

// recordRemoval reports a failure to the operator, and logs it once.
func (b *Backend) recordRemoval(name string, err error) {
	if err != nil {
		err = fmt.Errorf("cannot remove the unfinished upload %q: %w", name, err)
	}
	if b.failedRemovals.Record(name, err) {
		fmt.Fprintf(b.log, "doorward-s3: %v; the server will try again\n", err)
	}
}

func (b *Backend) expireUpload(dir location, cutoff time.Time) {
	for _, locks := range []*nameLocks{&b.transfers, &b.writers} {
		unlock := locks.tryLock(dir.path())
		if unlock == nil { // a part is arriving, or the upload is being completed
			return
		}
		defer unlock()
	}
	info, err := os.Lstat(dir.path())
	if err != nil || !info.ModTime().Before(cutoff) {
		return
	}
	key, _ := b.store.get(dir.child(".."), keyAttribute) // only for the log
	name := fmt.Sprintf("upload %s of %q", filepath.Base(dir.key), dir.bucketName()+"/"+string(key))
	err = b.removeUploadLocked(dir)
	b.recordRemoval(dir.path(), err)
	if err != nil {
		return
	}
	fmt.Fprintf(b.log, "doorward-s3: %s has expired: it has received no part since %s\n", name, info.ModTime().UTC().Format(time.RFC3339))
}
