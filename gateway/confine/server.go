package confine

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/gateway/s3list"
	"github.com/doorward/doorward/iam"
)

// Server sends the guards' queries to an S3 server. It returns an error for the client if it gets no complete response.
type Server interface {
	// Head sends a HEAD request for an object or a bucket, with additional headers.
	Head(o Object, header http.Header) (Response, error)
	// List sends a GET request for a bucket: for its keys, its versions, its uploads, or its versioning status.
	List(bucket string, query url.Values) (Response, error)
	// Abort aborts a multipart upload.
	Abort(o Object) (Response, error)
}

// Response is the response of an S3 server, with any status.
type Response struct {
	Status int
	Header http.Header
	Body   []byte
}

// Code returns the code of an S3 error document, or "".
func (r Response) Code() iam.Code {
	var cause struct {
		XMLName xml.Name `xml:"Error"`
		Code    iam.Code
	}
	if xml.Unmarshal(r.Body, &cause) != nil {
		return ""
	}
	return cause.Code
}

// NewQueryError returns the error for a query whose response, with the given status, does not report a fact.
func NewQueryError(fact string, query s3.Operation, status int) error {
	remedy := "Please try again."
	if status == http.StatusNotImplemented || status == http.StatusMethodNotAllowed {
		remedy = "The server must implement that operation."
	}
	message := fmt.Sprintf("The S3 server did not report %s: its response to %s had the status %d. %s", fact, query.Name(), status, remedy)
	return newError(iam.ServiceUnavailable, http.StatusServiceUnavailable, message)
}

func errObjectUnknown(query s3.Operation, status int) error {
	return NewQueryError("whether the object exists", query, status)
}

// objectStatuses are the statuses of a HEAD response that describe the object or its name. Any other status is a failure.
var objectStatuses = []int{
	http.StatusOK, http.StatusNotModified, http.StatusPreconditionFailed, http.StatusNotFound,
	http.StatusBadRequest,       // the object needs an SSE-C key, or its name is invalid
	http.StatusMethodNotAllowed, // the version is a delete marker
	http.StatusConflict,         // a file has the name of one of the key's folders
}

// headObject returns a response with one of [objectStatuses], or an error.
func (r *Request) headObject(o Object, header http.Header) (Response, error) {
	response, err := r.Server.Head(o, header)
	if err == nil && !slices.Contains(objectStatuses, response.Status) {
		err = errObjectUnknown(s3.OpHeadObject, response.Status)
	}
	return response, err
}

// SourceHeader returns the headers for a HEAD of the copy source: the client's SSE-C key, and the given conditions.
func (r *Request) SourceHeader(conditions http.Header) http.Header {
	const ofSource, ofObject = "X-Amz-Copy-Source-Server-Side-Encryption-Customer-", "X-Amz-Server-Side-Encryption-Customer-"
	header := http.Header{}
	maps.Copy(header, conditions)
	for _, name := range []string{"Algorithm", "Key", "Key-Md5"} {
		if given := r.Fields.Values(ofSource + name); len(given) > 0 {
			header[ofObject+name] = given[:1]
		}
	}
	return header
}

// BucketExists reports whether the server has a bucket, even in another account or region.
func BucketExists(server Server, bucket string) (bool, error) {
	response, err := server.Head(Object{Bucket: bucket}, nil)
	if err != nil {
		return false, err
	}
	switch response.Status {
	case http.StatusOK, http.StatusNoContent, http.StatusMovedPermanently, http.StatusTemporaryRedirect, http.StatusForbidden:
		return true, nil
	case http.StatusNotFound:
		return false, nil
	case http.StatusBadRequest:
		return false, newError(s3.InvalidBucketName, http.StatusBadRequest, "The S3 server does not accept this bucket name.")
	}
	return false, NewQueryError("whether the bucket exists", s3.OpHeadBucket, response.Status)
}

// parsePage returns the listing in a response. It reports false for a failure, such as an error document with status 200, or
// a page without entries that is not the last.
func parsePage(response Response) (p s3list.Page, ok bool) {
	if response.Status != http.StatusOK || s3list.Decode(bytes.NewReader(response.Body), &p) != nil {
		return s3list.Page{}, false
	}
	return p, p.HasObjects() || len(p.Upload) > 0 || !p.IsTruncated
}

// unimplementedCodes are the errors with status 400 by which servers reject a subresource that they do not have.
var unimplementedCodes = []iam.Code{s3.InvalidArgument, s3.InvalidRequest, s3.NotImplemented, "UnsupportedOperation", "VersioningNotConfigured"}

// isUnimplemented reports whether a server has rejected a subresource that it does not have.
func isUnimplemented(r Response) bool {
	return r.Status == http.StatusMethodNotAllowed || r.Status == http.StatusNotImplemented ||
		r.Status == http.StatusBadRequest && slices.Contains(unimplementedCodes, r.Code())
}

// IsMissing reports whether the server itself has reported that something does not exist. A proxy without a route to the
// server returns 404 too.
func (r Response) IsMissing() bool {
	return r.Status == http.StatusNotFound && strings.HasPrefix(string(r.Code()), "NoSuch")
}
