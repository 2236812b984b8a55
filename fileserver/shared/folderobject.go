//go:build linux

package shared

import (
	"errors"
	"io"
	"io/fs"
	"time"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/download"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

// emptyETag is the MD5 of no content.
const emptyETag = `"d41d8cd98f00b204e9800998ecf8427e"`

// applyFolderObjects implements [Config.FolderObjects]. Measurements omit these objects, which no client has stored.
func (r *request) applyFolderObjects(e *entry) {
	if r.FolderObjects && isFolder(&e.stat) && !e.isObject() && !e.isImplied() && !r.isMeasuring() {
		e.record.ETag = emptyETag
		e.record.ContentType = download.FolderType
	}
}

// storeFolder makes a new or existing folder an object. Like mkdir -p, a bare upload also succeeds for a folder that the caller
// cannot change, because Apache Arrow uploads each folder above a data set.
func (r *request) storeFolder(body payload.Body, stored record, conditions condition.Write) (e *entry, _ error) {
	if body.Size != 0 {
		return nil, fault.ErrFolderContent
	}
	if err := stored.receive(body, io.Discard); err != nil {
		return nil, err
	}
	stored.ContentType = download.FolderType
	isBare := stored.isBare() && conditions == condition.Write{}
	replace := func(e *entry) error {
		if isBare && e.stat.Mode&unix.S_ISVTX != 0 && int(e.stat.Uid) != r.caller.uid {
			return unix.EPERM // as the kernel would, but only after the test for write access has changed the folder's time
		}
		old := e.record
		e.record, e.record.Implied = stored, old.Implied
		return conditions.Check(old.ETag, old.ETag != "")
	}
	err := r.asCaller(func() (err error) {
		if conditions.IfMatch == "" {
			created, err := r.openFolder(r.path(), true)
			if err != nil {
				return err
			}
			created.close()
		}
		e, err = r.updateEntry(replace)
		if isBare && (errors.Is(err, fs.ErrPermission) || err == unix.EROFS) {
			stored.Renewed = time.Now().UTC() // for the response to a copy
			e = &entry{record: stored}
			return nil
		}
		return err
	})
	return e, err
}

// deleteFolderObject leaves the folder for its content. With [Config.FolderObjects], the folder becomes implied, because clients
// delete it before its content.
func (r *request) deleteFolderObject(parent folder, name string) error {
	e, err := r.updateRecord(parent, name, func(e *entry) error {
		e.record = record{Implied: e.record.Implied}
		if r.FolderObjects {
			e.record.Implied = permissionsOf(&e.stat)
		}
		return nil
	})
	if err == nil && e.isImplied() {
		_ = r.remove(parent, e) // it succeeds if another request has deleted the content meanwhile
	}
	return err
}
