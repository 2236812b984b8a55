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

// ExpireUploads implements [fileserver.Backend].
func (b *Backend) ExpireUploads(ctx context.Context, cutoff time.Time) {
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
		b.log.Warn("a removal has failed; the server will try again", "reason", err)
	}
}

// withIdleUpload calls do with the locks of an upload, unless a part is arriving, or the upload is being completed.
func (b *Backend) withIdleUpload(dir location, do func(fs.FileInfo) error) error {
	for _, locks := range []*nameLocks{&b.transfers, &b.writers} {
		unlock := locks.tryLock(dir.path())
		if unlock == nil {
			return nil
		}
		defer unlock()
	}
	info, err := os.Lstat(dir.path())
	if err != nil {
		return err
	}
	return do(info)
}

func (b *Backend) expireUpload(dir location, cutoff time.Time) {
	_ = b.withIdleUpload(dir, func(info fs.FileInfo) error { // a failed removal is recorded
		if info.ModTime().Before(cutoff) {
			b.recordRemoval(dir.path(), b.removeExpiredUpload(dir, info))
		}
		return nil
	})
}

func (b *Backend) removeExpiredUpload(dir location, info fs.FileInfo) error {
	key, _ := b.store.get(dir.child(".."), keyAttribute) // only for the log
	if err := b.removeUploadLocked(dir); err != nil {
		return err
	}
	b.log.Info("an upload has expired", "upload", filepath.Base(dir.key), "object", dir.bucketName()+"/"+string(key), "last_part", info.ModTime().UTC())
	return nil
}
