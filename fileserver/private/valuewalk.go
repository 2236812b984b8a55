package private

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver"
	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/listing"
)

// The walk searches for the files that name large values. Requests move files meanwhile, so it reads the places in the order in which
// files pass through them: drafts and uploads, then objects, then noncurrent versions. Only a restoration and setting a file aside can
// move it to a place that the walk has read. Both renew the values of that file, and a renewed value stays.

// valueWalk is one such search.
type valueWalk struct {
	*Backend
	unused    map[string]time.Time // the candidates that no visited file names, with their modification times
	disks     map[uint64]string    // a visited folder of each device
	isPruning bool                 // the candidates have not been released
}

// Jobs implements [fileserver.Backend].
func (b *Backend) Jobs() []fileserver.Job {
	return []fileserver.Job{{Run: b.removeReleasedValues, Interval: 24 * time.Hour, Rest: 4, Wake: b.releases.crowded}}
}

// removeReleasedValues removes the large tags, metadata and tables of deleted objects. It removes nothing unless it can read every file.
func (b *Backend) removeReleasedValues(ctx context.Context) {
	b.releases.count.Store(0)
	if err := b.removeUnlessNamed(ctx); err != nil && ctx.Err() == nil {
		b.log.Warn("unused large values remain until the next attempt", "folder", b.store.valueFolder(), "reason", err)
	}
}

func (b *Backend) removeUnlessNamed(ctx context.Context) error {
	w := valueWalk{Backend: b, unused: map[string]time.Time{}}
	marks := location{bucket: b.store.valueFolder(), key: releasedDir}
	released, err := os.ReadDir(marks.path())
	if err != nil {
		return ignoreMissing(err)
	}
	for _, e := range released {
		if info, err := os.Lstat(marks.with(e.Name()).path()); err == nil {
			w.unused[e.Name()] = info.ModTime()
		}
	}
	if err := w.run(ctx); err != nil {
		return err
	}
	for name, modified := range w.unused {
		if err := removeValue(marks.with(name).path(), modified); err != nil {
			return err
		}
	}
	for _, e := range released { // a value that a copy names is released again with that copy
		_ = os.Remove(marks.child(e.Name()).path()) // the next walk tries again
	}
	return nil
}

// run leaves the candidates that no file names, even after a power failure.
func (s *valueWalk) run(ctx context.Context) error {
	if len(s.unused) == 0 {
		return nil
	}
	s.disks = map[uint64]string{}
	if err := s.visitBuckets(ctx); err != nil {
		return err
	}
	if err := s.visitFolder(ctx, s.dirs.versionsIn("")); err != nil {
		return err
	}
	for _, dir := range s.disks {
		// Not observable by the random crash test, but by TestAValueOutlivesADeletionThatAPowerFailureUndoes.
		if err := s.disk.SyncFileSystem(dir); err != nil {
			return err
		}
	}
	return s.checkMounts()
}

// recordDisk retains the first folder of a device, which is the least likely to be removed.
func (s *valueWalk) recordDisk(dir string) error {
	var stat unix.Stat_t
	if err := unix.Stat(dir, &stat); err != nil {
		return ignoreMissing(err)
	}
	if s.disks[uint64(stat.Dev)] == "" {
		s.disks[uint64(stat.Dev)] = dir
	}
	return nil
}

// checkMounts fails if the walk may have read the empty folder below a detached mount.
func (s *valueWalk) checkMounts() error {
	if err := s.checkMounted(); err != nil {
		return err
	}
	if _, err := os.Stat(s.dirs.versions()); err != nil {
		return err
	}
	if _, hasXattrs := s.store.(xattrStore); !hasXattrs {
		return nil
	}
	return checkMarker(s.dirs.versions(), fmt.Errorf("%s has been unmounted or replaced", s.dirs.versions()))
}

// visitBuckets includes the drafts of buckets, and the folders that an operator has renamed.
func (s *valueWalk) visitBuckets(ctx context.Context) error {
	if err := s.recordDisk(s.dirs.objects); err != nil {
		return err
	}
	entries, err := os.ReadDir(s.dirs.objects)
	for _, e := range entries {
		if err == nil && e.IsDir() {
			err = s.visitBucket(ctx, s.dirs.bucket(e.Name()))
		}
	}
	return err
}

func (s *valueWalk) visitBucket(ctx context.Context, bucket location) error {
	name := bucket.bucketName()
	if hidden, err := isHidden(location{bucket: s.dirs.objects, key: name + "/"}); hidden || err != nil {
		return err
	}
	if err := s.visitFolder(ctx, bucket.with(workDir)); err != nil {
		return err
	}
	if s.isPruning && name != lockDir && name != "lost+found" && s.lacksAttributes(bucket) && len(entriesOf(bucket)) == 0 {
		return fmt.Errorf("the bucket %s is empty and has no attributes: mount it, or remove its folder", name)
	}
	return s.visitFolder(ctx, bucket)
}

func (s *valueWalk) visitFolder(ctx context.Context, dir location) error {
	f, err := durable.OpenFile(dir.path(), os.O_RDONLY|unix.O_DIRECTORY)
	if err != nil {
		return ignoreMissing(err)
	}
	defer f.Close()
	err = s.recordDisk(dir.path())
	for err == nil && ctx.Err() == nil {
		var entries []fs.DirEntry
		entries, err = f.ReadDir(sweepBatch)
		for _, e := range entries {
			if err := s.visitEntry(ctx, dir, e); err != nil {
				return err
			}
		}
	}
	if err == io.EOF {
		return s.keepValuesOf(dir)
	}
	return cmp.Or(ctx.Err(), ignoreMissing(err))
}

func (s *valueWalk) visitEntry(ctx context.Context, dir location, e fs.DirEntry) error {
	at := dir.child(e.Name())
	switch {
	case e.IsDir():
		if hidden, err := isHidden(at.with(at.key + "/")); hidden || err != nil {
			return err
		}
		return s.visitFolder(ctx, at)
	case e.Type().IsRegular():
		defer s.writers.lock(dir.child(listing.NameOf(e, asideSuffix)).path())() // no write is halfway through moving the file
		return s.keepValuesOf(at)
	case at.isNoncurrent: // requests follow a link there
		return fmt.Errorf("%s is no file or folder: replace a link with a mount", at.path())
	}
	return nil
}

func (s *valueWalk) keepValuesOf(at location) error {
	names, err := s.store.listValues(at)
	for _, name := range names {
		delete(s.unused, name)
	}
	return ignoreMissing(err)
}
