package confine

import (
	"net/http"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

// checkDeleteMarkers rejects a write that versitygw would serve from the content of a deleted object,
// which it leaves in the delete marker's file. A copy would disclose that content to a caller
// without s3:GetObjectVersion.
func (r *Request) checkDeleteMarkers() error {
	if r.Dialect.Product != compat.Versitygw {
		return nil
	}
	if r.CopySource != "" {
		return r.checkCopySourceExists()
	}
	if !r.Operation.Has(s3.StoresObject) || !r.Fields.Has("If-Match") {
		return nil
	}
	response, err := r.Server.Head(Object{Bucket: r.Bucket, Key: r.Key}, nil)
	if err != nil {
		return err
	}
	return r.checkNotDeleted(r.Bucket, response.Status)
}

func (r *Request) checkCopySourceExists() error {
	source := r.Source()
	response, err := r.Server.Head(source, r.SourceHeader(nil))
	switch {
	case err != nil:
		return err
	case response.Status == http.StatusMethodNotAllowed:
		return newError(s3.InvalidRequest, http.StatusBadRequest, "The source of a copy cannot be a delete marker.")
	case response.Status == http.StatusNotFound && source.Version != "":
		return nil // the server reports the missing version
	}
	return r.checkNotDeleted(source.Bucket, response.Status)
}

// checkNotDeleted interprets the status of a HEAD request for an object in a bucket.
func (r *Request) checkNotDeleted(bucket string, status int) error {
	switch status {
	case http.StatusOK:
		return nil
	case http.StatusNotFound:
	case http.StatusBadRequest:
		return newError(s3.InvalidRequest, http.StatusBadRequest, "The S3 server rejects the object's key or version id.")
	default:
		return errObjectUnknown(s3.OpHeadObject, status)
	}
	if exists, err := BucketExists(r.Server, bucket); err != nil || !exists { // the server reports a missing bucket
		return err
	}
	return ErrNoSuchKey
}
