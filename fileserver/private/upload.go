package private

import (
	"io/fs"
	"os"
	"strconv"
	"time"
	"uuid"

	"github.com/doorward/doorward/fileserver/durable"
	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/fault"
)

// upload is the folder of an unfinished multipart upload. It has a file for each part, and the attributes of the object.
type upload struct {
	location
	info       fs.FileInfo // the modification time is that of the last part
	attributes attributes
}

func (u *upload) part(number int32) location { return u.child(strconv.Itoa(int(number))) }

func (b *Backend) loadUpload(object location, id string) (*upload, error) {
	if _, err := uuid.Parse(id); err != nil {
		return nil, fault.NoSuchUpload(id)
	}
	u := &upload{location: object.uploads().child(id)}
	var err error
	u.info, err = os.Lstat(u.path())
	if err == nil {
		u.attributes, err = b.store.loadAll(u.location)
	}
	if durable.IsMissing(err) {
		return nil, fault.NoSuchUpload(id)
	}
	return u, err
}

// CreateUpload implements [fileserver.Backend].
func (b *Backend) CreateUpload(r *call.Request, d call.Description, kind checksum.Sum) (id string, _ error) {
	object := b.dirs.locate(r.Name)
	all, err := encodeDescription(d)
	if err != nil {
		return "", err
	}
	if kind.Algorithm != "" {
		all[checksumsAttribute] = kind.Stored()
	}
	b.folders.RLock()
	defer b.folders.RUnlock()
	if err := b.checkDescription(object, all); err != nil {
		return "", err
	}
	if err := b.reserve.check(object.bucket, 0); err != nil {
		return "", err
	}
	id = uuid.NewV4().String()
	return id, explain(b.makeUploadLocked(object, id, all))
}

// makeUploadLocked renames a draft, so that a crash cannot leave an upload without its lock or its other attributes.
func (b *Backend) makeUploadLocked(object location, id string, all attributes) error {
	dir := object.uploads()
	if err := b.disk.MakeFolders(dir.path()); err != nil {
		return err
	}
	if err := b.store.set(dir, keyAttribute, []byte(object.key)); err != nil { // first, because listings omit an upload without it
		return err
	}
	draft := object.newDraft()
	defer b.discard(draft)
	if err := os.Mkdir(draft.path(), 0o700); err != nil {
		return err
	}
	if err := b.storeAttributes(draft, all); err != nil {
		return err
	}
	// Not observable: ext4 and XFS commit the attributes together with the rename.
	if err := b.disk.SyncPath(draft.path()); err != nil {
		return err
	}
	if err := b.store.move(draft, dir.child(id)); err != nil {
		return err
	}
	return b.disk.SyncPath(dir.path())
}

// AbortUpload implements [fileserver.Backend].
func (b *Backend) AbortUpload(r *call.Request, initiated time.Time) error {
	object := b.dirs.locate(r.Name)
	defer b.writers.lock(object.uploads().child(r.Upload).path())()
	u, err := b.loadUpload(object, r.Upload)
	if err != nil {
		return err
	}
	if err := condition.CheckInitiated(initiated, u.info.ModTime()); err != nil {
		return err
	}
	return b.removeUploadLocked(u.location)
}

// removeUploadLocked first renames the upload, so that a crash leaves all of its parts or none.
func (b *Backend) removeUploadLocked(dir location) error {
	removed := dir.newDraft()
	defer b.discard(removed)
	if err := os.Rename(dir.path(), removed.path()); err != nil {
		return err
	}
	if err := b.disk.SyncNearest(dir.child("..").path()); err != nil {
		return err
	}
	if err := b.store.forget(dir); err != nil {
		return err
	}
	b.prune(dir)
	return nil
}
