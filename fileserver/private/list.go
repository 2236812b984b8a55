package private

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/listing"
)

// listedAttributes are those that a listing needs.
var listedAttributes = []string{etagAttribute, stampAttribute, checksumsAttribute, deleteMarkerAttribute, versionIDAttribute}

// walker visits the current entries of a bucket in the order of their keys.
type walker struct {
	*Backend
	page       *listing.Page
	bucket     location
	hasMarkers bool
	add        func(current *file) error // runs while no write replaces a file of the key
}

// ListObjects implements [fileserver.Backend].
func (b *Backend) ListObjects(r *call.Request, page *listing.Page) error {
	add := func(f *file) error { return page.Add(f.list(f.key)) }
	w := walker{Backend: b, page: page, bucket: b.dirs.bucket(r.Bucket), add: add}
	return w.walk()
}

// list returns the entry of an object or version.
func (f *file) list(key string) listing.Entry {
	return listing.Entry{Key: key, ETag: f.etag(), Size: f.size(), Modified: f.modified(), Checksum: f.attributes.checksum(), IsMarker: !f.isObject()}
}

func (w *walker) walk() error {
	start := w.page.Start()
	if err := checkPath(w.bucket.with(start)); err != nil {
		return err
	}
	if start != "" && checkKey(start) != nil {
		return nil
	}
	if hidden, err := isHidden(w.bucket.with(start[:strings.Index(start, "/")+1])); hidden || err != nil {
		return err
	}
	if err := w.spellings.check(w.bucket.with(start)); err != nil {
		return ignoreRejection(err)
	}
	return w.visitFolder(start)
}

// isHidden reports whether a key is the folder for drafts or for snapshots, or the folder that ext4 reserves for root at the top of a volume.
func isHidden(at location) (bool, error) {
	switch {
	case at.key == "lost+found/":
		f, err := os.Open(at.path())
		f.Close()
		if errors.Is(err, fs.ErrPermission) {
			return true, nil
		}
		return false, ignoreMissing(err)
	case filepath.Base(at.key) == ".zfs":
		info, err := os.Lstat(at.path())
		return err == nil && isZFSControl(info), ignoreMissing(err)
	}
	return at.key == workDir+"/", nil
}

func (w *walker) visitFolder(key string) error {
	dir := &listing.Folder{Key: key, Path: w.bucket.with(key).path(), Suffix: asideSuffix, Cache: &w.names, LargeReads: w.largeReads}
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
	if hidden, err := isHidden(w.bucket.with(key)); hidden || err != nil {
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
	object := w.bucket.with(key)
	defer w.swaps.share(object)()
	current, err := w.loadFile(object, listedAttributes...)
	if errors.Is(err, fs.ErrPermission) { // if the listing omitted the object, a sync would delete its other copy
		w.log.Error("a listing fails, because the server cannot read a file. Give the file and its folder to the server's account with chown and chmod",
			"file", quoteForLog(object.path()))
	}
	if current == nil || !current.isObject() && !w.hasMarkers {
		return err
	}
	return add(current)
}
