package private

import (
	"context"
	"io/fs"
	"os"
	"strconv"
	"uuid"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/durable"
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
		return nil, s3err.GetNoSuchUploadErr(id)
	}
	u := &upload{location: object.uploads().child(id)}
	var err error
	u.info, err = os.Lstat(u.path())
	if err == nil {
		u.attributes, err = b.store.loadAll(u.location)
	}
	if durable.IsMissing(err) {
		return nil, s3err.GetNoSuchUploadErr(id)
	}
	return u, err
}

func (b *Backend) CreateMultipartUpload(ctx context.Context, in s3response.CreateMultipartUploadInput) (out s3response.InitiateMultipartUploadResult, _ error) {
	object := location{*in.Bucket, aws.ToString(in.Key)}
	if err := checkKey(object.key); err != nil {
		return out, err
	}
	b.folders.RLock()
	defer b.folders.RUnlock()
	if _, err := b.loadSettings(object.bucket); err != nil {
		return out, err
	}
	if err := b.reserve.check(object.bucket, 0); err != nil {
		return out, err
	}
	if err := b.disk.MakeFolders(object.uploads().path()); err != nil {
		return out, explain(err)
	}
	if err := b.storeAttributes(object.uploads(), attributes{keyAttribute: []byte(object.key)}); err != nil { // first, because listings omit an upload without it
		return out, explain(err)
	}
	out, err := b.Posix.CreateMultipartUpload(ctx, in)
	if err != nil {
		return out, explain(err)
	}
	return out, b.disk.SyncPath(object.uploads().path())
}

func (b *Backend) AbortMultipartUpload(_ context.Context, in *s3.AbortMultipartUploadInput) error {
	object := location{*in.Bucket, aws.ToString(in.Key)}
	defer b.writers.lock(object.uploads().child(*in.UploadId).path())()
	u, err := b.loadUpload(object, *in.UploadId)
	if err != nil {
		return err
	}
	if t := in.IfMatchInitiatedTime; t != nil && t.Unix() != u.info.ModTime().Unix() {
		return s3err.GetPreconditionFailedErr(s3err.ConditionIfMatchInitiatedTime)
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
	if err := b.store.DeleteAttributes(dir.bucket, dir.key); err != nil {
		return err
	}
	b.prune(dir)
	return nil
}
