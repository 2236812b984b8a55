package private

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/s3response"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/listing"
)

// listedAttributes are those that a listing needs.
var listedAttributes = []string{etagAttribute, stampAttribute, checksumsAttribute, deleteMarkerAttribute, versionIDAttribute}

// walker visits the current entries of a bucket in the order of their keys.
type walker struct {
	*Backend
	page       *listing.Page
	bucket     string
	hasMarkers bool
	add        func(current *file) error // runs while no write replaces a file of the key
}

func (b *Backend) ListObjects(ctx context.Context, in *s3.ListObjectsInput) (s3response.ListObjectsResult, error) {
	return b.newWalk(*in.Bucket).ListObjects(ctx, in)
}

func (b *Backend) ListObjectsV2(ctx context.Context, in *s3.ListObjectsV2Input) (s3response.ListObjectsV2Result, error) {
	return b.newWalk(*in.Bucket).ListObjectsV2(ctx, in)
}

func (b *Backend) newWalk(bucket string) listing.Walk {
	return func(page *listing.Page) error {
		add := func(f *file) error {
			return page.AddObject(f.key, f.etag(), f.size(), f.modified(), f.attributes.checksumKind())
		}
		w := walker{Backend: b, page: page, bucket: bucket, add: add}
		return w.walk()
	}
}

func (w *walker) walk() error {
	start := w.page.Start()
	if start != "" && checkKey(start) != nil {
		return nil
	}
	if hidden, err := isHidden(w.bucket, start[:strings.Index(start, "/")+1]); hidden || err != nil {
		return err
	}
	if err := w.spellings.check(location{w.bucket, start}); err != nil {
		return ignoreRejection(err)
	}
	return w.visitFolder(start)
}

// isHidden reports whether a key is the folder for drafts or for snapshots, or the folder that ext4 reserves for root at the top of a volume.
func isHidden(bucket, key string) (bool, error) {
	switch {
	case key == "lost+found/":
		f, err := os.Open(filepath.Join(bucket, key))
		f.Close()
		if errors.Is(err, fs.ErrPermission) {
			return true, nil
		}
		return false, ignoreMissing(err)
	case filepath.Base(key) == ".zfs":
		info, err := os.Lstat(filepath.Join(bucket, key))
		return err == nil && isZFSControl(info), ignoreMissing(err)
	}
	return key == posix.MetaTmpDir+"/", nil
}

func (w *walker) visitFolder(key string) error {
	dir := &listing.Folder{Key: key, Path: filepath.Join(w.bucket, key), Suffix: asideSuffix, Cache: &w.names, LargeReads: w.largeReads}
	dir.Lock = func() func() { return w.entries.share(dir.Path) }
	dir.Open = func() (*os.File, error) { return durable.OpenFile(dir.Path, os.O_RDONLY|unix.O_DIRECTORY) }
	err := unix.Lstat(dir.Path, &dir.Stat)
	if err == nil && dir.Stat.Mode&unix.S_IFMT == unix.S_IFDIR {
		err = w.page.Visit(dir, func(visited string) error {
			if visited == key {
				return w.visitObject(key, w.add)
			}
			return w.visitEntry(visited)
		})
	}
	return ignoreMissing(err)
}

func (w *walker) visitEntry(key string) error {
	if hidden, err := isHidden(w.bucket, key); hidden || err != nil {
		return err
	}
	switch prefix, isFolder := w.page.CommonPrefix(key), strings.HasSuffix(key, "/"); {
	case isFolder && prefix != "":
		return w.visitPrefix(key, prefix)
	case isFolder:
		return w.visitFolder(key)
	case prefix != "":
		return w.visitObject(key, func(*file) error { return w.page.AddPrefix(prefix) })
	}
	return w.visitObject(key, w.add)
}

func (w *walker) visitObject(key string, add func(*file) error) error {
	object := location{w.bucket, key}
	defer w.swaps.share(object)()
	current, err := w.loadFile(object, listedAttributes...)
	if errors.Is(err, fs.ErrPermission) { // if the listing omitted the object, a sync would delete its other copy
		fmt.Fprintf(w.log, "doorward-s3: a listing fails, because the server cannot read %s. Give the file and its folder to the server's account with chown and chmod\n",
			quotePath(filepath.Join(w.dirs.objects, object.path())))
	}
	if current == nil || !current.isObject() && !w.hasMarkers {
		return err
	}
	return add(current)
}
