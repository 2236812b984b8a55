package private

// Without its mount, a bucket on a disk of its own would look empty, and would seem to have no versioning, lock or rules. So
// [layout.mounted] has an empty file for each bucket that was last seen as a mount point. The mounted disk has one too, [mountProof],
// which distinguishes the copy of an empty bucket from the folder below the mount.

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

var errUnmounted = fault.New("ServiceUnavailable", http.StatusServiceUnavailable,
	"The disk of this bucket is not mounted. Ask the administrator to check the disks of the S3 server.")

const mountProof = workDir + "/own-mount"

func (l layout) mountMarker(bucket string) string { return filepath.Join(l.mounted(), bucket) }

func (b *Backend) loadMounts() error {
	entries, err := os.ReadDir(b.dirs.mounted())
	for _, e := range entries {
		b.mounted.Store(e.Name(), true)
	}
	return ignoreMissing(err)
}

// recordMounts runs at the start, before each sweep, and at the stop.
func (b *Backend) recordMounts() {
	names, _ := b.dirs.listBucketNames() // the sweep reports errors
	for _, name := range names {
		b.recordMount(b.dirs.bucket(name))
	}
}

// recordMount only logs a failure, because the disk may be read-only or full.
func (b *Backend) recordMount(bucket location) {
	name := bucket.bucketName()
	_, wasMounted := b.mounted.Load(name)
	switch isMounted := isMountPoint(bucket.path()); {
	case isMounted == wasMounted:
	case isMounted:
		if err := errors.Join(b.writeMountMarker(name), b.writeEmptyFile(bucket.with(mountProof).path())); err != nil {
			b.log.Warn("cannot update the file by which the next start detects a missing disk", "file", b.dirs.mountMarker(name), "reason", err)
		}
	case hasContent(bucket): // it was moved or restored to the main disk
		b.forgetMount(name)
		_ = os.Remove(bucket.with(mountProof).path()) // it would hide the absence of a later mount
	}
}

func hasContent(bucket location) bool {
	hasProof, _ := isTaken(bucket.with(mountProof).path())
	return hasProof || fault.Code(checkEmpty(bucket)) != ""
}

func (b *Backend) writeEmptyFile(path string) error {
	if err := b.disk.MakeFolders(filepath.Dir(path)); err != nil {
		return err
	}
	return b.disk.WriteFile(path, nil)
}

func (b *Backend) writeMountMarker(bucket string) error {
	if err := b.writeEmptyFile(b.dirs.mountMarker(bucket)); err != nil {
		return err
	}
	b.mounted.Store(bucket, true)
	return nil
}

func (b *Backend) forgetMount(bucket string) {
	if _, wasMounted := b.mounted.LoadAndDelete(bucket); wasMounted {
		_ = os.Remove(b.dirs.mountMarker(bucket)) // the next start tries again, or reports the file
	}
}

// lacksMount makes no system call for a bucket that has never been a mount point.
func (b *Backend) lacksMount(name string) bool {
	if _, wasMounted := b.mounted.Load(name); !wasMounted {
		return false
	}
	bucket := b.dirs.bucket(name)
	if isThere, _ := isTaken(bucket.path()); !isThere || isMountPoint(bucket.path()) || hasContent(bucket) {
		return false
	}
	if _, err := os.Lstat(b.dirs.mountMarker(name)); durable.IsMissing(err) {
		b.mounted.Delete(name)
		return false
	}
	return true
}

func (b *Backend) diagnoseMount(name string) error {
	if !b.lacksMount(name) {
		return nil
	}
	return fmt.Errorf("the disk of the bucket %s is not mounted at %s. If the bucket no longer has a disk of its own, delete %s",
		name, b.dirs.bucket(name).path(), b.dirs.mountMarker(name))
}

func (b *Backend) describeUnmounted() (causes []string) {
	for name := range b.mounted.Range {
		if err := b.diagnoseMount(name.(string)); err != nil {
			causes = append(causes, err.Error())
		}
	}
	slices.Sort(causes)
	return causes
}
