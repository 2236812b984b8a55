package private

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/multipart"
)

// ListMultipartUploads replaces versitygw's method, which omits the uploads that it cannot read.
func (b *Backend) ListMultipartUploads(_ context.Context, in *s3.ListMultipartUploadsInput) (s3response.ListMultipartUploadsResult, error) {
	var all []s3response.Upload
	top := location{*in.Bucket, posix.MetaTmpMultipartDir}
	entries, err := os.ReadDir(top.path())
	err = ignoreMissing(err)
	for i := 0; i < len(entries) && err == nil; i++ {
		all, err = b.appendUploads(all, top.child(entries[i].Name()), aws.ToString(in.Prefix))
	}
	return multipart.List(in, all), err
}

// appendUploads adds the uploads in the folder of a key, if that key has a prefix.
func (b *Backend) appendUploads(all []s3response.Upload, dir location, prefix string) ([]s3response.Upload, error) {
	key, err := b.store.RetrieveAttribute(nil, dir.bucket, dir.key, keyAttribute)
	if errors.Is(err, meta.ErrNoSuchKey) { // the folder is being created
		return all, nil
	}
	if err != nil || !strings.HasPrefix(string(key), prefix) {
		return all, ignoreMissing(err)
	}
	entries, err := os.ReadDir(dir.path())
	for _, e := range entries {
		u, err := b.loadUpload(location{dir.bucket, string(key)}, e.Name())
		if err == nil {
			all = append(all, multipart.NewUpload(string(key), e.Name(), u.info.ModTime(), u.attributes.checksum()))
		} else if ignoreRejection(err) != nil {
			return nil, err
		}
	}
	return all, ignoreMissing(err)
}

// ListParts replaces versitygw's method, which omits the parts and ETags that it cannot read. Like that method, it reports a missing
// checksum as null, and takes the limit 0 for none.
func (b *Backend) ListParts(_ context.Context, in *s3.ListPartsInput) (out s3response.ListPartsResult, _ error) {
	u, err := b.loadUpload(location{*in.Bucket, aws.ToString(in.Key)}, *in.UploadId)
	if err != nil {
		return out, err
	}
	kind := u.attributes.checksum()
	kind.Algorithm = cmp.Or(kind.Algorithm, "null")
	kind.Type = cmp.Or(kind.Type, "null")
	in.MaxParts = new(cmp.Or(aws.ToInt32(in.MaxParts), multipart.MaxParts))
	return multipart.ListParts(in, kind, os.DirFS(u.bucket), u.key, func(number int32) (multipart.Content, time.Time, error) {
		f, err := b.loadFile(u.part(number))
		if f == nil {
			return multipart.Content{}, time.Time{}, cmp.Or(err, fs.ErrNotExist)
		}
		return multipart.Content{ETag: f.etag(), Checksum: f.attributes.checksum(), Size: f.size()}, f.info.ModTime(), nil
	})
}
