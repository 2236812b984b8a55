package private

import (
	"errors"
	"os"
	"strings"
	"time"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/multipart"
)

// ListUploads fails if it cannot read an upload.
func (b *Backend) ListUploads(r *call.Request, prefix string) (all []multipart.Upload, _ error) {
	top := b.dirs.bucket(r.Bucket).with(uploadsDir)
	entries, err := os.ReadDir(top.path())
	err = ignoreMissing(err)
	for i := 0; i < len(entries) && err == nil; i++ {
		all, err = b.appendUploads(all, top.child(entries[i].Name()), prefix)
	}
	return all, err
}

// appendUploads adds the uploads in the folder of a key, if that key has a prefix.
func (b *Backend) appendUploads(all []multipart.Upload, dir location, prefix string) ([]multipart.Upload, error) {
	key, err := b.store.get(dir, keyAttribute)
	if errors.Is(err, errNoAttribute) { // the folder is being created
		return all, nil
	}
	if err != nil || !strings.HasPrefix(string(key), prefix) {
		return all, ignoreMissing(err)
	}
	entries, err := os.ReadDir(dir.path())
	for _, e := range entries {
		u, err := b.loadUpload(dir.with(string(key)), e.Name())
		if err == nil {
			all = append(all, multipart.Upload{Key: string(key), ID: e.Name(), Initiated: u.info.ModTime(), Kind: u.attributes.checksum()})
		} else if ignoreRejection(err) != nil {
			return nil, err
		}
	}
	return all, ignoreMissing(err)
}

// OpenParts implements [fileserver.Backend].
func (b *Backend) OpenParts(r *call.Request) (multipart.Parts, error) {
	u, err := b.loadUpload(b.dirs.locate(r.Name), r.Upload)
	if err != nil {
		return multipart.Parts{}, err
	}
	load := func(number int32) (multipart.Content, time.Time, error) {
		f, err := b.loadPart(u.part(number))
		if err != nil {
			return multipart.Content{}, time.Time{}, err
		}
		return multipart.Content{ETag: f.etag(), Checksum: f.attributes.checksum(), Size: f.size()}, f.info.ModTime(), nil
	}
	return multipart.Parts{Kind: u.attributes.checksum(), Files: os.DirFS(u.bucket), Dir: u.key, Load: load}, nil
}
