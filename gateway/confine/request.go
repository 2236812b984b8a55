// Package confine keeps an authorized request within its authorization at S3 servers that depart from S3: servers that
// resolve a name to another object, ignore a header, or do more than a request asks. Package compat lists these hazards
// for each server, and this package has a guard for each.
//
// A guard that needs the server's state sends a HEAD or a listing first. If that query fails, or its response has an
// unexpected status or document, the guard fails with status 503. A failure never counts as "absent" or "empty".
package confine

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/gateway/compat"
	"github.com/doorward/doorward/gateway/fields"
	"github.com/doorward/doorward/iam"
)

// Request is an authorized request, and the S3 server that is to receive it. Its methods return the client's error.
type Request struct {
	Operation   s3.Operation
	Bucket, Key string
	CopySource  string // escaped, as the decision has it
	URI         string // as the client sent it
	Fields      fields.Set
	Entries     []Entry // the objects of a DeleteObjects request, which the guards can reject one by one

	Dialect *Dialect
	Server  Server
}

// Entry is one object of a DeleteObjects request.
type Entry struct {
	Key           string
	Version       string
	IsConditional bool         // it has an ETag, a size or a time to compare
	IsAbsent      bool         // the object does not exist, and its deletion is not forwarded
	Denial        *sigv4.Error // nil if allowed
}

// Object identifies an object, and optionally one of its versions or multipart uploads. Without a key, it identifies a bucket.
type Object struct{ Bucket, Key, Version, Upload string }

// Target returns the object in the request's path.
func (r *Request) Target() Object {
	return Object{r.Bucket, r.Key, r.Fields.Parameter("versionId"), r.Fields.Parameter("uploadId")}
}

// Source returns the object that a copy reads.
func (r *Request) Source() Object {
	path, version, _ := strings.Cut(r.CopySource, "?versionId=")
	path, _ = url.PathUnescape(path) // the sidecar escaped both
	version, _ = url.PathUnescape(version)
	bucket, key, _ := strings.Cut(path, "/")
	return Object{Bucket: bucket, Key: key, Version: version}
}

// IsPart reports whether the request belongs to a multipart upload.
func (r *Request) IsPart() bool { return r.Fields.Parameter("uploadId") != "" }

// Dialect describes how an S3 server departs from S3.
type Dialect struct {
	Product compat.Product
	// Release is the version of a server that reports it: 19 for Ceph squid, 397 for SeaweedFS 3.97. Zero is the oldest.
	Release int
	// ExactKeys reports that the server treats a//b and x/../b as different keys from a/b and b.
	ExactKeys bool
	// HonorsConditions reports that the operator has declared that the server honors all preconditions.
	HonorsConditions bool
	Hazards          compat.Hazard
	// Capabilities are what the server supports beyond the core operations.
	Capabilities compat.Set
}

// Has reports whether the server has a hazard, or may have it if it is not identified.
func (d *Dialect) Has(h compat.Hazard) bool { return d.Hazards&h != 0 }

// Routes reports whether the server distinguishes the operation from others.
func (d *Dialect) Routes(operation s3.Operation) bool {
	return d.Capabilities.Has(operation, compat.Routing)
}

// advise returns a sentence on how the operator declares a feature under a condition, or "" if that cannot help.
func (d *Dialect) advise(condition, name string) string {
	if d.Product.IsFileServer() { // no setting adds a feature to it
		return ""
	}
	return " If " + condition + ", the operator can " + d.Product.DescribeRemedy(name) + "."
}

// The errors of S3 for what does not exist.
var (
	ErrNoSuchBucket = newError("NoSuchBucket", http.StatusNotFound, "The specified bucket does not exist.")
	ErrNoSuchKey    = newError("NoSuchKey", http.StatusNotFound, "The specified key does not exist.")
)

func newError(code iam.Code, status int, message string) *sigv4.Error {
	return &sigv4.Error{Code: code, Status: status, Message: message}
}

func errInvalid(message string) error {
	return newError(sigv4.InvalidArgument, http.StatusBadRequest, message)
}
