//go:build linux

package shared

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"time"
	"uuid"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/checksum"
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

func (s *server) CreateMultipartUpload(ctx context.Context, in s3response.CreateMultipartUploadInput) (out s3response.InitiateMultipartUploadResult, _ error) {
	r, err := s.beginObject(ctx, *in.Bucket, *in.Key, "")
	if err != nil {
		return out, err
	}
	if r.isForFolder() {
		return out, s3err.GetAPIError(s3err.ErrDirectoryObjectContainsData)
	}
	u := &upload{request: r, id: uuid.NewV4().String(), Key: r.key, UID: r.caller.uid, Initiated: time.Now()}
	p := newProperties(in.ContentType, in.ContentEncoding, in.ContentLanguage, in.ContentDisposition, in.CacheControl, in.Expires, in.WebsiteRedirectLocation, in.Metadata)
	if u.Record, err = newRecord(p, in.Tagging, in.ObjectLockMode, in.ObjectLockLegalHoldStatus); err != nil {
		return out, err
	}
	if in.ChecksumAlgorithm != "" {
		u.Record.Checksum = checksum.Sum{Algorithm: string(in.ChecksumAlgorithm), Type: string(in.ChecksumType)}
	}
	data, err := json.Marshal(u)
	if err := cmp.Or(err, r.asCaller(r.checkCreatable)); err != nil {
		return out, err
	}
	out.Bucket, out.Key, out.UploadId = r.bucket, r.key, u.id
	return out, r.explain(r.writeState(path.Join(u.dir(), uploadFile), data))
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
		return nil, s3err.GetNoSuchUploadErr(id)
	}
	u := &upload{request: r, id: id}
	err := u.read(u.dir())
	if errors.Is(err, fs.ErrNotExist) || err == nil && (r.key != "" && u.Key != r.key || u.UID != r.caller.uid && !r.isMeasuring()) {
		return nil, s3err.GetNoSuchUploadErr(id)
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

func (s *server) openUpload(ctx context.Context, bucket, key, id string) (*upload, error) {
	r, err := s.beginObject(ctx, bucket, key, "")
	if err != nil {
		return nil, err
	}
	return r.loadUpload(id)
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

func (s *server) AbortMultipartUpload(ctx context.Context, in *s3.AbortMultipartUploadInput) error {
	u, err := s.openUpload(ctx, *in.Bucket, *in.Key, *in.UploadId)
	if err != nil {
		return err
	}
	if t := in.IfMatchInitiatedTime; t != nil && t.Unix() != u.Initiated.Unix() {
		return s3err.GetAPIError(s3err.ErrPreconditionFailed)
	}
	return u.abort()
}

func (s *server) ListMultipartUploads(ctx context.Context, in *s3.ListMultipartUploadsInput) (out s3response.ListMultipartUploadsResult, _ error) {
	r, err := s.begin(ctx, *in.Bucket, "")
	if err != nil {
		return out, err
	}
	uploads, err := r.readUploads()
	if err != nil {
		return out, err
	}
	return multipart.List(in, uploads), nil
}

// readUploads returns the caller's uploads.
func (r *request) readUploads() (uploads []s3response.Upload, _ error) {
	entries, err := fs.ReadDir(r.state.FS(), r.uploadsDir())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		u, err := r.loadUpload(e.Name())
		if _, isHidden := err.(s3err.NoSuchUploadError); isHidden {
			continue
		} else if err != nil {
			return nil, err
		}
		uploads = append(uploads, multipart.NewUpload(u.Key, u.id, u.Initiated, u.Record.Checksum))
	}
	return uploads, nil
}
