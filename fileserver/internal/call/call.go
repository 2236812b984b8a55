// Package call has the values that the handler of the file server exchanges with a backend.
package call

import (
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/download"
)

// Name names a bucket, an object or a version.
type Name struct{ Bucket, Key, Version string }

// NullVersion is the version ID of an object that was written without versioning.
const NullVersion = "null"

// Request is an authenticated request.
type Request struct {
	Name
	Operation s3.Operation
	Upload    string // the ID of a multipart upload

	// Owner is the caller's UID:GID in the shared mode. It is empty for a caller without these IDs.
	Owner   string
	Purpose Purpose
	// BypassesGovernance is trusted, because the gateway requires s3:BypassGovernanceRetention for it.
	BypassesGovernance bool

	Remarks Remarks // set by the backend
}

// Purpose is why the gateway lists a shared file system.
type Purpose int

// The purposes. The gateway's own listings include private folders.
const (
	ForClient Purpose = iota
	ForMeasurement
	ForComparison
)

// Remarks are what the response to a request reports about a shared file system.
type Remarks struct {
	IsShared     bool // the response lists objects
	IsIncomplete bool // the listing omits files, or the list of buckets may be outdated
	DeniedUID    *int // to which the file system has denied the request
}

// IsBucketName reports whether a name follows S3's rules for buckets.
func IsBucketName(name string) bool {
	if len(name) < 3 || len(name) > 63 || strings.Trim(name, ".-") != name {
		return false
	}
	if name[0] <= '9' {
		if _, err := netip.ParseAddr(name); err == nil {
			return false
		}
	}
	return !strings.ContainsFunc(name, func(c rune) bool { return c != '.' && c != '-' && (c < '0' || c > '9') && (c < 'a' || c > 'z') })
}

// Bucket describes a new bucket.
type Bucket struct {
	Settings map[Setting][]byte
	HasLock  bool
}

// Setting is a value that a backend stores with a bucket, but does not interpret. Its name is a stored format.
type Setting string

// The settings.
const (
	CORS      Setting = "cors"      // the document of PutBucketCors
	Tags      Setting = "tags"      // a JSON object
	Ownership Setting = "ownership" // one of S3's three words
	Policy    Setting = "policy"    // of 0.22 or earlier; it is not applied
)

// Lifecycle is the lifecycle configuration of a bucket. The zero value means that it has none.
type Lifecycle struct {
	Document          []byte
	TransitionMinimum string // one of S3's two words
}

// Expiration is when a lifecycle rule will delete an object. The zero value means that none will.
type Expiration struct {
	Date time.Time
	Rule string // its ID
}

// OwnerEnforced is the default of [Ownership].
const OwnerEnforced = "BucketOwnerEnforced"

// Properties are the headers and the user metadata that an object stores.
type Properties struct {
	ContentType        string
	ContentEncoding    string
	ContentLanguage    string
	ContentDisposition string
	CacheControl       string
	Expires            string
	Redirect           string
	Metadata           map[string]string
}

// Description is what the headers of a request store with an object.
type Description struct {
	Properties
	Tags      map[string]string
	Retention Retention // the zero value if there is none
	Hold      Hold
}

// Object describes a stored object, version or delete marker.
type Object struct {
	Description
	ETag       string
	Version    string // empty if the response has no version ID
	Size       int64
	Modified   time.Time
	Checksum   checksum.Sum
	IsMarker   bool
	PartEnds   []int64 // the offset at which each part ends; nil for a single part
	Expiration Expiration

	File *os.File // the caller closes it
	// NewVerify returns the verification of a range of the file. It and its result can be nil.
	NewVerify func(start, length int64) download.Verify
}

// Copy is the request for a copy to an object or a part.
type Copy struct {
	Source     Name
	Conditions condition.Read // for the source
	Range      string         // of a part; empty for the whole source

	Description                      // of an object
	ReplacesProperties, ReplacesTags bool
	Algorithm                        string // of its checksum; empty for that of the source
}

// Deletion is the request to delete an object or a version, with its outcome.
type Deletion struct {
	Name
	Conditions condition.Deletion

	Affected string // the ID of the version that was deleted, or of the delete marker that was added
	IsMarker bool   // that version is a delete marker
	Err      error
}
