// Package fault has the errors that the file server returns to its clients. Any other error is logged, and becomes an InternalError.
package fault

import (
	"fmt"
	"net/http"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// New returns an error with S3's code and status. details are the names and values of further XML elements.
func New(code iam.Code, status int, message string, details ...string) error {
	e := &sigv4.Error{Code: code, Status: status, Message: message}
	for i := 0; i < len(details); i += 2 {
		e.Fields = append(e.Fields, sigv4.Field{Name: details[i], Value: details[i+1]})
	}
	return e
}

// Code returns the code of an error for the client, and "" for any other error.
func Code(err error) iam.Code {
	if e, ok := err.(*sigv4.Error); ok {
		return e.Code
	}
	return ""
}

// BadRequest returns an error with the status 400.
func BadRequest(code iam.Code, message string, details ...string) error {
	return New(code, http.StatusBadRequest, message, details...)
}

// InvalidRequest rejects a combination of values, or a request that the state of a bucket does not permit.
func InvalidRequest(message string) error { return BadRequest(sigv4.InvalidRequest, message) }

// InvalidArgument rejects the value of a header, a parameter or an element.
func InvalidArgument(name, value, wanted string) error {
	return BadRequest(sigv4.InvalidArgument, fmt.Sprintf("%s is invalid: it must be %s.", name, wanted), "ArgumentName", name, "ArgumentValue", value)
}

// InvalidKey rejects a key that cannot be the path of a file.
func InvalidKey(message string) error { return BadRequest(sigv4.InvalidArgument, message) }

// InvalidVersionID rejects an ID that the server cannot have issued.
func InvalidVersionID(id string) error {
	return InvalidArgument("versionId", id, "an ID as this server returned it")
}

// MalformedXML rejects a document.
func MalformedXML(message string) error { return BadRequest("MalformedXML", message) }

// AccessDenied returns an error with the status 403.
func AccessDenied(message string) error { return New(iam.AccessDenied, http.StatusForbidden, message) }

// NotImplemented returns an error with the status 501.
func NotImplemented(message string) error {
	return New(sigv4.NotImplemented, http.StatusNotImplemented, message)
}

// Internal reports a failure of the server whose cause the client can know.
func Internal(message string) error {
	return New(sigv4.InternalError, http.StatusInternalServerError, message)
}

// SlowDown makes clients repeat a request.
func SlowDown(message string) error {
	return New(sigv4.SlowDown, http.StatusServiceUnavailable, message)
}

// PreconditionFailed names the header whose condition does not hold.
func PreconditionFailed(condition string) error {
	return New("PreconditionFailed", http.StatusPreconditionFailed, "The condition in "+condition+" does not hold.", "Condition", condition)
}

// BucketError is an error that names its bucket.
type BucketError struct {
	Code    iam.Code
	status  int
	message string
}

// For returns the error for a bucket.
func (e BucketError) For(bucket string) error {
	return New(e.Code, e.status, e.message, "BucketName", bucket)
}

// The errors of buckets and their settings.
var (
	InvalidBucketName = BucketError{"InvalidBucketName", http.StatusBadRequest,
		"A bucket's name has 3 to 63 lowercase letters, digits, dots and hyphens, begins and ends with a letter or digit, and is not an IP address."}
	NoSuchBucket       = BucketError{"NoSuchBucket", http.StatusNotFound, "The specified bucket does not exist."}
	BucketExists       = BucketError{"BucketAlreadyExists", http.StatusConflict, "The name is not available. Choose another name for the bucket."}
	BucketAlreadyOwned = BucketError{"BucketAlreadyOwnedByYou", http.StatusConflict, "The bucket already exists."}
	BucketNotEmpty     = BucketError{"BucketNotEmpty", http.StatusConflict, "The bucket is not empty. Delete its objects, versions and delete markers first."}
	NoBucketLock       = BucketError{"ObjectLockConfigurationNotFoundError", http.StatusNotFound, "Object Lock is not enabled for the bucket."}
	NoCORS             = BucketError{"NoSuchCORSConfiguration", http.StatusNotFound, "The bucket has no CORS rules."}
	NoLifecycle        = BucketError{"NoSuchLifecycleConfiguration", http.StatusNotFound, "The bucket has no lifecycle rules."}
	NoOwnership        = BucketError{"OwnershipControlsNotFoundError", http.StatusNotFound, "The bucket has no ownership controls."}
	NoPolicy           = BucketError{"NoSuchBucketPolicy", http.StatusNotFound, "The bucket has no policy."}
	NoTags             = BucketError{"NoSuchTagSet", http.StatusNotFound, "The bucket has no tags."}
	NoWebsite          = BucketError{"NoSuchWebsiteConfiguration", http.StatusNotFound, "The server serves no websites."}
)

// The errors that both modes return for objects.
var (
	ErrNoSuchKey      = New("NoSuchKey", http.StatusNotFound, "The specified key does not exist.")
	ErrCopyOntoItself = InvalidRequest("A copy of an object onto itself must change its metadata: set x-amz-metadata-directive to REPLACE.")
	ErrLockDisabled   = InvalidRequest("Bucket is missing Object Lock Configuration: enable Object Lock for the bucket first.") // clients search for the first words
	ErrNoVersioning   = NotImplemented("A shared file system has no versioning and no Object Lock, because a shell bypasses both. Use the snapshots of the file system.")
	ErrWrongLength    = BadRequest(sigv4.IncompleteBody, "The length of the body differs from the length in the headers.")
	ErrFolderContent  = BadRequest("DirectoryObjectContainsData", "A key that ends with a slash names a folder, which cannot have content.")
	ErrParentIsFile   = New("ObjectParentIsFile", http.StatusConflict, "A file has the name of a folder in the key.")
	ErrKeyIsFolder    = New("ExistingObjectIsDirectory", http.StatusConflict, "A folder has the name of the key.")
	ErrLongSegment    = BadRequest("KeyTooLongError", "A segment of the key is too long for a file name.")
	ErrDiskQuota      = New("QuotaExceeded", http.StatusForbidden, "A disk quota of the file system is exceeded.")
	ErrDiskFull       = New("InsufficientStorage", http.StatusInsufficientStorage, "The disk of the S3 server is full.")
)

// NoSuchUploadCode is the code of [NoSuchUpload].
const NoSuchUploadCode iam.Code = "NoSuchUpload"

// NoSuchUpload reports a missing multipart upload.
func NoSuchUpload(id string) error {
	return New(NoSuchUploadCode, http.StatusNotFound, "The upload does not exist. It may have been completed or aborted, or have expired.", "UploadId", id)
}

// InvalidPart rejects a part in a completion.
func InvalidPart(uploadID string, number int32, etag string) error {
	return BadRequest("InvalidPart", "The part is missing, or has another ETag or checksum than the list names.",
		"UploadId", uploadID, "PartNumber", fmt.Sprint(number), "ETag", etag)
}

// BadDigest rejects content that differs from the checksum of an algorithm.
func BadDigest(algorithm string) error {
	return BadRequest(sigv4.BadDigest, "The "+algorithm+" in the request differs from that of the content.")
}
