package private

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// ExpireUploads implements [fileserver.Backend].
func (b *Backend) ExpireUploads(ctx context.Context, cutoff time.Time) {
	if cutoff.IsZero() {
		return
	}
	for dir := range allUploads() {
		if ctx.Err() != nil {
			return
		}
		b.expireUpload(dir, cutoff)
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
	key, _ := b.store.RetrieveAttribute(nil, dir.bucket, filepath.Dir(dir.key), keyAttribute) // only for the log
	name := fmt.Sprintf("upload %s of %q", filepath.Base(dir.key), dir.bucket+"/"+string(key))
	if err := b.removeUploadLocked(dir); err != nil {
		fmt.Fprintf(b.log, "doorward-s3: cannot remove the expired %s: %v\n", name, err)
		return
	}
	fmt.Fprintf(b.log, "doorward-s3: %s has expired: it has received no part since %s\n", name, info.ModTime().UTC().Format(time.RFC3339))
}
