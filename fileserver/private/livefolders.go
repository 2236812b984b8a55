package private

import (
	"errors"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/listing"
)

// searchBatch is small, because the first entry of a folder is usually an object.
const searchBatch = 16

// errFound ends a search.
var errFound = errors.New("the folder has an object")

// visitPrefix adds the common prefix of a folder that has a current object, or that cannot be read and so may have one.
func (w *walker) visitPrefix(key, prefix string) error {
	if !w.hasMarkers {
		if err := w.search(key); err != errFound && !errors.Is(err, fs.ErrPermission) {
			return err
		}
	}
	return w.page.AddPrefix(prefix)
}

// search returns [errFound] at the first object at or below a key.
func (w *walker) search(key string) error {
	at := w.bucket.with(key)
	unlock := w.swaps.share(at)
	f, err := w.loadFile(at, etagAttribute, deleteMarkerAttribute)
	unlock()
	if f.isObject() {
		return errFound
	}
	if err != nil || !at.isFolder() {
		return err
	}
	if err := w.searchEntries(at); err != io.EOF && !durable.IsMissing(err) {
		return err
	}
	return nil
}

func (w *walker) searchEntries(dir location) error {
	defer w.entries.share(dir.path())()
	f, err := durable.OpenFile(dir.path(), os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW)
	if err != nil {
		return err
	}
	defer f.Close()
	for err == nil {
		var entries []fs.DirEntry
		entries, err = f.ReadDir(searchBatch)
		for _, e := range entries {
			key := dir.key + listing.NameOf(e, asideSuffix)
			hidden, err := isHidden(w.bucket.with(key))
			if err == nil && !hidden {
				err = w.search(key)
			}
			if err != nil {
				return err
			}
		}
	}
	return err
}
