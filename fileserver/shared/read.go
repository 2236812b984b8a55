//go:build linux

package shared

import (
	"context"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/versity/versitygw/backend"
	"golang.org/x/sys/unix"

	"github.com/doorward/doorward/fileserver/internal/download"
)

// optional returns nil for "".
var optional = backend.GetPtrFromString

// openObject opens the request's object as the caller.
func (r *request) openObject() (e *entry, err error) {
	err = r.asCaller(func() error {
		parent, name, err := r.openParent(false)
		if err == nil {
			defer parent.close()
			e, err = r.openEntry(parent, name, r.isForFolder())
			if err == unix.ENOENT && !r.isForFolder() {
				e, err = r.openLinked(parent, name)
				if (err == unix.ENOENT || err == unix.ELOOP) && parent.isOnNFS() {
					e, err = r.openAfterOverwrite(parent, name)
				}
			}
			if err == nil {
				err = r.checkOpenedSpelling(parent, name, e)
			}
		}
		if isMissing(err) || err == unix.ELOOP || err == errDangling {
			return errNoSuchKey
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	r.applyFolderObjects(e)
	if !e.isObject() {
		e.file.Close()
		return nil, errNoSuchKey
	}
	return e, nil
}

func (s *server) GetObject(ctx context.Context, in *s3.GetObjectInput) (*s3.GetObjectOutput, error) {
	r, err := s.beginObject(ctx, *in.Bucket, *in.Key, aws.ToString(in.VersionId))
	if err != nil {
		return nil, err
	}
	e, err := r.openObject()
	if err != nil {
		return nil, err
	}
	p := &e.record
	out := &s3.GetObjectOutput{
		ETag: &p.ETag, LastModified: aws.Time(e.modified()), Metadata: p.Metadata,
		ContentType: optional(p.ContentType), ContentEncoding: optional(p.ContentEncoding), ContentLanguage: optional(p.ContentLanguage),
		ContentDisposition: optional(p.ContentDisposition), CacheControl: optional(p.CacheControl), ExpiresString: optional(p.Expires),
		WebsiteRedirectLocation: optional(p.Redirect),
	}
	if len(p.Tags) > 0 {
		out.TagCount = aws.Int32(int32(len(p.Tags)))
	}
	object := download.Object{Description: out, Size: e.size(), Checksum: p.Checksum, File: e.file}
	return object.Respond(ctx, in)
}

func (s *server) GetObjectTagging(ctx context.Context, bucket, key, version string) (map[string]string, error) {
	r, err := s.beginObject(ctx, bucket, key, version)
	if err != nil {
		return nil, err
	}
	e, err := r.openObject()
	if err != nil {
		return nil, err
	}
	return e.record.Tags, e.file.Close()
}
