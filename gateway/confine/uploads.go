package confine

import (
	"net/http"
	"net/url"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/compat"
)

func errUploadsUnknown(query s3.Operation, status int) error {
	return NewQueryError("that the bucket's multipart uploads are aborted", query, status)
}

// AbortUploads precedes the deletion of a bucket at a server that would pass its uploads to the next bucket of that name. After the
// deletion, the server aborts none. A bucket with objects or versions retains its uploads, because its deletion fails.
func (r *Request) AbortUploads() error {
	if r.Operation != s3.OpDeleteBucket || !r.Dialect.Has(compat.RetainsUploads) {
		return nil
	}
	response, err := r.Server.List(r.Bucket, url.Values{"uploads": {""}, "encoding-type": {"url"}})
	if err != nil || response.IsMissing() { // the deletion reports a missing bucket
		return err
	}
	page, ok := parsePage(response)
	if !ok || page.HasInvalidKey {
		return errUploadsUnknown(s3.OpListMultipartUploads, response.Status)
	}
	if len(page.Upload) == 0 {
		return nil
	}
	if err := r.checkBucketEmpty(); err != nil {
		return err
	}
	for _, upload := range page.Upload {
		response, err := r.Server.Abort(Object{Bucket: r.Bucket, Key: upload.Key, Upload: upload.UploadID})
		if err != nil {
			return err
		}
		if response.Status != http.StatusNoContent && !response.IsMissing() {
			return errUploadsUnknown(s3.OpAbortMultipartUpload, response.Status)
		}
	}
	if page.IsTruncated { // the client's retry aborts the next page
		return errUploadsUnknown(s3.OpListMultipartUploads, response.Status)
	}
	return nil
}
