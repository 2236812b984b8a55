package private

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"

	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/checksum"
)

// nullVersion is the version ID of an object that was written without versioning.
const nullVersion = "null"

// file is an object, version, delete marker or part, with all of its attributes.
type file struct {
	location
	info       fs.FileInfo
	attributes attributes
}

// loadFile returns nil if the location has no file, or no folder object if its key ends with a slash.
func (b *Backend) loadFile(at location) (*file, error) {
	info, err := os.Lstat(at.path())
	if durable.IsMissing(err) || err == nil && (info.IsDir() != at.isFolder() || !isFileOrFolder(info.Mode())) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	all, err := b.loadAttributes(at)
	if durable.IsMissing(err) || err == nil && at.isFolder() && all[etagAttribute] == nil {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &file{at, info, all}, nil
}

func (b *Backend) loadAttributes(at location) (attributes, error) {
	names, err := b.store.ListAttributes(at.bucket, at.key)
	if err != nil {
		return nil, err
	}
	all := make(attributes, len(names))
	for _, name := range names {
		value, err := b.store.RetrieveAttribute(nil, at.bucket, at.key, name)
		if err == nil {
			all[name] = value
		} else if !errors.Is(err, meta.ErrNoSuchKey) {
			return nil, err
		}
	}
	return all, nil
}

func (b *Backend) storeAttributes(at location, all attributes) error {
	for name, value := range all {
		if err := b.store.StoreAttribute(nil, at.bucket, at.key, name, value); err != nil {
			return err
		}
	}
	return nil
}

func (b *Backend) removeAttribute(at location, name string) error {
	if err := b.store.DeleteAttribute(at.bucket, at.key, name); !errors.Is(err, meta.ErrNoSuchKey) {
		return err
	}
	return nil
}

func (f *file) size() int64 {
	if f.info.IsDir() {
		return 0
	}
	return f.info.Size()
}

func (f *file) versionID() string {
	if id := f.attributes[versionIDAttribute]; len(id) > 0 {
		return string(id)
	}
	return nullVersion
}

// isObject reports whether f exists and is not a delete marker. The delete markers of earlier releases still have the
// content and the ETag of the deleted object.
func (f *file) isObject() bool {
	if f == nil {
		return false
	}
	_, isMarker := f.attributes[deleteMarkerAttribute]
	return !isMarker
}

func (f *file) etag() string {
	if !f.isObject() {
		return ""
	}
	return string(f.attributes[etagAttribute])
}

// checksum returns the zero value for attributes without a valid checksum.
func (a attributes) checksum() checksum.Sum {
	var stored s3response.Checksum
	if json.Unmarshal(a[checksumsAttribute], &stored) != nil {
		return checksum.Sum{}
	}
	return checksum.FromStored(stored)
}

// only returns the attributes with the given names.
func (a attributes) only(names ...string) attributes {
	selected := attributes{}
	for _, name := range names {
		if value, ok := a[name]; ok {
			selected[name] = value
		}
	}
	return selected
}
