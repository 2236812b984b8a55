package private

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/listing"
)

// The sweep removes the large values that nothing names. Requests move files meanwhile, so it reads the places in the order in which
// files pass through them: drafts and uploads, then objects, then noncurrent versions. Only a restoration and setting a file aside can
// move it to a place that the sweep has read. Both renew the values of that file, as every write does, and a renewed value stays.

const (
	// unusedValueAge exceeds the time for which a request can hold a value that no file names yet.
	unusedValueAge     = 24 * time.Hour
	valueSweepInterval = 24 * time.Hour
)

// valueSweep is one search for the files that name large values.
type valueSweep struct {
	*Backend
	unused map[string]time.Time // the old values that no visited file names, with their modification times
}

// sweepValuesIfDue runs the sweep at its first call, and then daily.
func (b *Backend) sweepValuesIfDue(ctx context.Context) {
	if last := b.valuesSwept.Load(); last == nil || time.Since(*last) >= valueSweepInterval {
		b.valuesSwept.Store(new(time.Now()))
		b.removeUnusedValues(ctx)
	}
}

// removeUnusedValues removes the large tags, metadata and tables of deleted objects. It removes nothing unless it can read every file.
func (b *Backend) removeUnusedValues(ctx context.Context) {
	s := valueSweep{Backend: b, unused: map[string]time.Time{}}
	if err := s.run(ctx); err != nil && ctx.Err() == nil {
		fmt.Fprintf(b.log, "doorward-s3: the unused files in %s remain until the next attempt in a day: %q\n", b.store.valueFolder(), err.Error())
	}
}

func (s *valueSweep) run(ctx context.Context) error {
	if err := s.findOldValues(); err != nil || len(s.unused) == 0 {
		return err
	}
	if err := s.visitBuckets(ctx); err != nil {
		return err
	}
	if err := s.visitFolder(ctx, s.dirs.versionsIn("")); err != nil {
		return err
	}
	if err := s.checkMounts(); err != nil {
		return err
	}
	for name, modified := range s.unused {
		if err := removeValue(filepath.Join(s.store.valueFolder(), name), modified); err != nil {
			return err
		}
	}
	return nil
}

// findOldValues includes the temporary files that a crash has left.
func (s *valueSweep) findOldValues() error {
	entries, err := os.ReadDir(s.store.valueFolder())
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() && time.Since(info.ModTime()) > unusedValueAge {
			s.unused[e.Name()] = info.ModTime()
		}
	}
	return ignoreMissing(err)
}

// checkMounts fails if the sweep may have read the empty folder below a detached mount.
func (s *valueSweep) checkMounts() error {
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
func (s *valueSweep) visitBuckets(ctx context.Context) error {
	entries, err := os.ReadDir(s.dirs.objects)
	for _, e := range entries {
		if err == nil && e.IsDir() {
			err = s.visitBucket(ctx, s.dirs.bucket(e.Name()))
		}
	}
	return err
}

func (s *valueSweep) visitBucket(ctx context.Context, bucket location) error {
	name := bucket.bucketName()
	if hidden, err := isHidden(location{bucket: s.dirs.objects, key: name + "/"}); hidden || err != nil {
		return err
	}
	if err := s.visitFolder(ctx, bucket.with(workDir)); err != nil {
		return err
	}
	if name != lockDir && name != "lost+found" && s.lacksAttributes(bucket) && len(entriesOf(bucket)) == 0 {
		return fmt.Errorf("the bucket %s is empty and has no attributes: mount it, or remove its folder", name)
	}
	return s.visitFolder(ctx, bucket)
}

func (s *valueSweep) visitFolder(ctx context.Context, dir location) error {
	f, err := durable.OpenFile(dir.path(), os.O_RDONLY|unix.O_DIRECTORY)
	if err != nil {
		return ignoreMissing(err)
	}
	defer f.Close()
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

func (s *valueSweep) visitEntry(ctx context.Context, dir location, e fs.DirEntry) error {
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

func (s *valueSweep) keepValuesOf(at location) error {
	names, err := s.store.listValues(at)
	for _, name := range names {
		delete(s.unused, name)
	}
	return ignoreMissing(err)
}
