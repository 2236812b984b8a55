//go:build linux

package shared

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"time"
	"uuid"

	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/fault"
	"github.com/doorward/doorward/fileserver/internal/multipart"
)

// uploadFile describes a multipart upload. Its folder in the [state] also has a description of each part.
const uploadFile = "upload"

// upload is an unfinished multipart upload. Only the uid that started it can see it: its parts can be copies of private
// files.
type upload struct {
	request *request
	id      string

	Key       string
	UID       int
	Initiated time.Time
	Record    record // of the object, without the values that depend on the content
}

func (r *request) uploadsDir() string { return bucketState(r.bucket) + "/uploads" }

func (u *upload) dir() string { return u.request.uploadsDir() + "/" + u.id }

func (s *server) CreateUpload(in *call.Request, d call.Description, kind checksum.Sum) (id string, _ error) {
	r, err := s.beginObject(in, in.Name)
	if err != nil {
		return "", err
	}
	u := &upload{request: r, id: uuid.NewV4().String(), Key: r.key, UID: r.caller.uid, Initiated: time.Now()}
	if u.Record, err = newRecord(d); err != nil {
		return "", err
	}
	u.Record.Checksum = kind
	data, err := json.Marshal(u)
	if err := cmp.Or(err, r.asCaller(r.checkCreatable)); err != nil {
		return "", err
	}
	return u.id, r.explain(r.writeState(path.Join(u.dir(), uploadFile), data))
}

// checkCreatable fails before the first part, and not after the last, if the caller cannot write the object.
func (r *request) checkCreatable() error {
	r.willCreate = true
	for dir := path.Dir(r.path()); ; dir = path.Dir(dir) {
		existing, err := r.openFolder(dir, false)
		if err == nil {
			defer existing.close()
			return existing.checkWritable()
		} else if err != unix.ENOENT {
			return err
		}
	}
}

// loadUpload returns NoSuchUpload for an upload of another uid, except to a measurement.
func (r *request) loadUpload(id string) (*upload, error) {
	if parsed, err := uuid.Parse(id); err != nil || parsed.String() != id {
		return nil, fault.NoSuchUpload(id)
	}
	u := &upload{request: r, id: id}
	err := u.read(u.dir())
	if errors.Is(err, fs.ErrNotExist) || err == nil && (r.key != "" && u.Key != r.key || u.UID != r.caller.uid && !r.isMeasuring()) {
		return nil, fault.NoSuchUpload(id)
	}
	return u, err
}

// read loads the description from the folder with the upload's state.
func (u *upload) read(dir string) error {
	data, err := u.request.state.ReadFile(path.Join(dir, uploadFile))
	if err != nil {
		return err
	}
	return json.Unmarshal(data, u)
}

func (s *server) openUpload(in *call.Request) (*upload, error) {
	r, err := s.beginObject(in, in.Name)
	if err != nil {
		return nil, err
	}
	return r.loadUpload(in.Upload)
}

// lockEnd waits for a running completion or abort, and fails if that has ended the upload.
func (u *upload) lockEnd() (uploadLocks, error) {
	locks, err := u.openLocks()
	if err != nil {
		return locks, err
	}
	if err := locks.beginEnd(); err != nil {
		locks.Close()
		return locks, err
	}
	if _, err := u.request.loadUpload(u.id); err != nil {
		locks.Close()
		return locks, err
	}
	return locks, nil
}

func (u *upload) abort() error {
	locks, err := u.lockEnd()
	if err != nil {
		return err
	}
	defer locks.Close()
	return u.remove()
}

func (s *server) AbortUpload(in *call.Request, initiated time.Time) error {
	u, err := s.openUpload(in)
	if err != nil {
		return err
	}
	if err := condition.CheckInitiated(initiated, u.Initiated); err != nil {
		return err
	}
	return u.abort()
}

// ListUploads returns the caller's uploads.
func (s *server) ListUploads(in *call.Request, _ string) (uploads []multipart.Upload, _ error) {
	r, err := s.begin(in, in.Bucket, "")
	if err != nil {
		return nil, err
	}
	entries, err := fs.ReadDir(r.state.FS(), r.uploadsDir())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		u, err := r.loadUpload(e.Name())
		if fault.Code(err) == fault.NoSuchUploadCode {
			continue
		} else if err != nil {
			return nil, err
		}
		uploads = append(uploads, multipart.Upload{Key: u.Key, ID: u.id, Initiated: u.Initiated, Kind: u.Record.Checksum})
	}
	return uploads, nil
}
