package fileserver

import (
	"context"
	"time"

	"github.com/doorward/doorward/fileserver/internal/call"
	"github.com/doorward/doorward/fileserver/internal/checksum"
	"github.com/doorward/doorward/fileserver/internal/condition"
	"github.com/doorward/doorward/fileserver/internal/listing"
	"github.com/doorward/doorward/fileserver/internal/multipart"
	"github.com/doorward/doorward/fileserver/internal/payload"
)

// Backend stores buckets and objects. A change that it has acknowledged survives a power failure. No call is canceled when its
// client leaves, because the client's retry waits for a running completion.
type Backend interface {
	Buckets
	Objects
	Uploads
	// VersionsAndRules returns nil if the backend has no versions, no Object Lock and no lifecycle rules.
	VersionsAndRules() VersionsAndRules

	// ExpireUploads removes the multipart uploads that have received no part since cutoff, and logs each. With the
	// zero time, it only finishes removals that were interrupted.
	ExpireUploads(ctx context.Context, cutoff time.Time)
	// Sweep removes the old versions that the backend is configured to expire, applies the lifecycle rules, and logs a summary
	// for each bucket.
	Sweep(context.Context)
	// Jobs returns the further work that the backend needs in the background.
	Jobs() []Job
	// Findings returns the health conditions that hold. It can wait for some seconds for a mount.
	Findings() Findings
	// Space describes the disk as the last call of Findings has seen it. It returns nil if that is unknown.
	Space() *Space
	// Shutdown releases the directory.
	Shutdown()
}

// Buckets is the part of a [Backend] for buckets and their settings.
type Buckets interface {
	// ListBuckets returns the sorted names.
	ListBuckets(*call.Request) ([]string, error)
	ReadCreationTime(bucket string) (time.Time, error)
	CreateBucket(*call.Request, call.Bucket) error
	// CheckRequest precedes every other call for a bucket or an object. It fails if the bucket does not exist.
	CheckRequest(*call.Request) error
	DeleteBucket(*call.Request) error
	// ReadSetting returns nil for a missing setting, and WriteSetting removes one with nil.
	ReadSetting(bucket string, name call.Setting) ([]byte, error)
	WriteSetting(r *call.Request, name call.Setting, value []byte) error
}

// Objects is the part of a [Backend] for objects.
type Objects interface {
	ListObjects(*call.Request, *listing.Page) error
	// OpenObject returns the file for GetObject, and can omit it otherwise. It returns a delete marker together with the error.
	OpenObject(*call.Request) (*call.Object, error)
	PutObject(*call.Request, call.Description, payload.Body, condition.Write) (*call.Object, error)
	CopyObject(*call.Request, *call.Copy) (*call.Object, error)
	// DeleteObjects sets the outcome of each deletion. It fails only if the deletions may not be durable.
	DeleteObjects(*call.Request, []*call.Deletion) error
	ReadTags(*call.Request) (map[string]string, error)
	WriteTags(*call.Request, map[string]string) error
}

// Uploads is the part of a [Backend] for multipart uploads.
type Uploads interface {
	// ListUploads can omit the uploads whose keys lack the prefix.
	ListUploads(r *call.Request, prefix string) ([]multipart.Upload, error)
	CreateUpload(r *call.Request, d call.Description, kind checksum.Sum) (id string, _ error)
	PutPart(r *call.Request, number int32, body payload.Body) (multipart.Content, error)
	CopyPart(r *call.Request, number int32, from *call.Copy) (multipart.Content, error)
	OpenParts(*call.Request) (multipart.Parts, error)
	// CompleteUpload succeeds only if the upload has become the object. A retry waits for the running completion.
	CompleteUpload(*call.Request, *multipart.Completion) (*call.Object, error)
	// AbortUpload fails unless the upload has the time of creation, or that is zero.
	AbortUpload(r *call.Request, initiated time.Time) error
}

// VersionsAndRules has the versions, the Object Lock and the lifecycle rules of a [Backend].
type VersionsAndRules interface {
	ReadProtection(bucket string) (call.Protection, error)
	SetVersioning(bucket string, isEnabled bool) error
	// EnableLock also replaces the default retention. rule can be nil.
	EnableLock(bucket string, rule *call.DefaultRetention) error
	// ListVersions continues after a version of the key [listing.Query.After], or with "" after that key.
	ListVersions(r *call.Request, page *listing.Page, afterVersion string) error
	ReadRetention(*call.Request) (call.Retention, error)
	WriteRetention(*call.Request, call.Retention) error
	ReadHold(*call.Request) (call.Hold, error)
	WriteHold(*call.Request, call.Hold) error
	ReadLifecycle(bucket string) (call.Lifecycle, error)
	// WriteLifecycle returns only when the earlier rules can delete nothing more.
	WriteLifecycle(bucket string, wanted call.Lifecycle) error
}
