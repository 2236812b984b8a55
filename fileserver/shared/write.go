//go:build linux

package shared

import (
	"cmp"
	"context"
	"crypto/md5"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/versity/versitygw/backend"
	"github.com/versity/versitygw/s3api/middlewares"
	"github.com/versity/versitygw/s3api/utils"
	"github.com/versity/versitygw/s3err"
	"github.com/versity/versitygw/s3response"

	"github.com/doorward/doorward/fileserver/internal/checksum"
)

var copyBuffers = sync.Pool{New: func() any { return new([256 << 10]byte) }}

// content is the body of an object or part.
type content struct {
	body     io.Reader
	size     int64
	checksum checksum.Sum // the algorithm, and the expected value if the client has sent one
}

// newContent returns the body of the request that input points to. algorithm applies if the request has no checksum.
func newContent(body io.Reader, size *int64, input any, algorithm string) content {
	c := content{body, aws.ToInt64(size), cmp.Or(checksum.In(input), checksum.Sum{Algorithm: algorithm})}
	if trailer := c.trailer(); trailer != nil {
		c.checksum = checksum.Sum{Algorithm: strings.ToUpper(trailer.Algorithm())}
	}
	return c
}

// trailer returns the body if it verifies a trailing checksum itself.
func (c *content) trailer() middlewares.ChecksumReader {
	if reader, ok := c.body.(middlewares.ChecksumReader); ok && reader.Algorithm() != "" {
		return reader
	}
	return nil
}

// writeTo verifies the content while it writes it, and sets the ETag and the checksum in into.
func (c *content) writeTo(w io.Writer, into *record) error {
	body, sum := c.body, func() string { return "" }
	if trailer := c.trailer(); trailer != nil {
		sum = trailer.Checksum
	} else if c.checksum.Algorithm != "" {
		hashed, err := utils.NewHashReader(body, c.checksum.Value, utils.HashType(strings.ToLower(c.checksum.Algorithm)))
		if err != nil {
			return err
		}
		body, sum = hashed, hashed.Sum
	}
	hash, buffer := md5.New(), copyBuffers.Get().(*[256 << 10]byte)
	defer copyBuffers.Put(buffer)
	size, err := io.CopyBuffer(io.MultiWriter(w, hash), struct{ io.Reader }{body}, buffer[:])
	if err == nil && size != c.size || err == io.ErrUnexpectedEOF {
		return s3err.GetAPIError(s3err.ErrContentLengthMismatch)
	}
	into.ETag, into.Checksum = backend.GenerateEtag(hash), (checksum.Sum{})
	if sum() != "" {
		into.Checksum = checksum.Sum{Algorithm: c.checksum.Algorithm, Type: string(types.ChecksumTypeFullObject), Value: sum()}
	}
	return err
}

func newProperties(contentType, encoding, language, disposition, cache, expires, redirect *string, metadata map[string]string) properties {
	text := aws.ToString
	stored := strings.TrimPrefix(strings.TrimPrefix(text(encoding), "aws-chunked"), ",") // that coding applies only to the transfer
	return properties{text(contentType), stored, text(language), text(disposition), text(cache), text(expires), text(redirect), metadata}
}

// newRecord returns the record for a new object, without its ETag.
func newRecord(p properties, tagging *string, lock types.ObjectLockMode, hold types.ObjectLockLegalHoldStatus) (r record, err error) {
	if lock != "" || hold != "" {
		return r, errNoVersions
	}
	if r.properties = p; !r.isValid() {
		return r, apiError("InvalidArgument", http.StatusBadRequest, "A header or the user metadata contains a control character.")
	}
	r.Tags, err = backend.ParseObjectTags(aws.ToString(tagging))
	return r, err
}

func (s *server) PutObject(ctx context.Context, in s3response.PutObjectInput) (out s3response.PutObjectOutput, _ error) {
	r, err := s.beginObject(ctx, *in.Bucket, *in.Key, "")
	if err != nil {
		return out, err
	}
	p := newProperties(in.ContentType, in.ContentEncoding, in.ContentLanguage, in.ContentDisposition, in.CacheControl, in.Expires, in.WebsiteRedirectLocation, in.Metadata)
	stored, err := newRecord(p, in.Tagging, in.ObjectLockMode, in.ObjectLockLegalHoldStatus)
	if err != nil {
		return out, err
	}
	body := newContent(in.Body, in.ContentLength, &in, cmp.Or(string(in.ChecksumAlgorithm), checksum.Default))
	e, err := r.store(body, stored, writeConditions{in.IfMatch, in.IfNoneMatch})
	if err != nil {
		return out, err
	}
	out.ETag, out.Size, out.ChecksumType = e.record.ETag, &body.size, types.ChecksumType(e.record.Checksum.Type)
	e.record.Checksum.CopyTo(&out)
	return out, nil
}

// store creates or replaces the request's object.
func (r *request) store(body content, stored record, conditions writeConditions) (*entry, error) {
	if r.isForFolder() {
		return r.storeFolder(body, stored, conditions)
	}
	return r.publish(conditions, func(f *os.File) (record, error) {
		err := body.writeTo(watchedWriter{r, f}, &stored)
		return stored, err
	})
}

// storeFolder makes a new or existing folder an object.
func (r *request) storeFolder(body content, stored record, conditions writeConditions) (*entry, error) {
	if body.size != 0 {
		return nil, s3err.GetAPIError(s3err.ErrDirectoryObjectContainsData)
	}
	if err := body.writeTo(io.Discard, &stored); err != nil {
		return nil, err
	}
	stored.ContentType = backend.DirContentType
	if conditions.ifMatch == nil {
		err := r.asCaller(func() error {
			created, err := r.openFolder(r.path(), true)
			if err == nil {
				created.close()
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return r.updateEntry(func(e *entry) error {
		old := e.record
		e.record, e.record.Implied = stored, old.Implied
		return backend.EvaluateObjectPutPreconditions(old.ETag, conditions.ifMatch, conditions.ifNoneMatch, old.ETag != "")
	})
}

// updateObject changes the record of the request's object in place, so the file keeps its owner.
func (r *request) updateObject(change func(*record)) (*entry, error) {
	return r.updateEntry(func(e *entry) error {
		if !e.isObject() {
			return errNoSuchKey
		}
		change(&e.record)
		return nil
	})
}

func (r *request) updateEntry(change func(*entry) error) (e *entry, _ error) {
	err := r.asCaller(func() error {
		parent, name, err := r.openParent(false)
		if err == nil {
			defer parent.close()
			err = r.state.locks.during(r.path(), func() (err error) {
				e, err = r.updateRecord(parent, name, change)
				return err
			})
		}
		if isMissing(err) {
			return errNoSuchKey
		}
		return err
	})
	return e, err
}

func (s *server) PutObjectTagging(ctx context.Context, bucket, key, version string, tags map[string]string) error {
	r, err := s.beginObject(ctx, bucket, key, version)
	if err == nil {
		_, err = r.updateObject(func(stored *record) { stored.Tags = tags })
	}
	return err
}

func (s *server) DeleteObjectTagging(ctx context.Context, bucket, key, version string) error {
	return s.PutObjectTagging(ctx, bucket, key, version, nil)
}
