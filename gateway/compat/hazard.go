package compat

import (
	"slices"
	"strings"
)

// Hazard is a set of ways in which a server departs from S3, so that a request would do more than was authorized. The
// gateway has a guard for each.
type Hazard uint32

const (
	// ConvertsBackslashes means that the server treats a\b as a/b.
	ConvertsBackslashes Hazard = 1 << iota
	// IgnoresTrailingSlash means that some operations on the key a/ reach the object a, and that operations on the
	// tags, ACL or lock of a reach the folder object a/.
	IgnoresTrailingSlash
	// ReplacesFolders means that storing or deleting a replaces or deletes the folder object a/, and that a multipart
	// upload to a/ creates a/a.
	ReplacesFolders
	// UnescapesTwice means that the server decodes the source of UploadPartCopy twice.
	UnescapesTwice
	// JoinsIDsToKeys means that the server stores an upload as KEY.ID and a version as ID_KEY, so that an ID with
	// such a separator names the upload or version of another key.
	JoinsIDsToKeys
	// ListsOutsidePrefix means that the server lists the folder that a start position names, whatever the prefix, or trims the
	// characters of the delimiter from the prefix.
	ListsOutsidePrefix
	// DeletesFullBuckets means that DeleteBucket succeeds although the bucket has objects.
	DeletesFullBuckets
	// CreatesBuckets means that an upload creates a missing bucket.
	CreatesBuckets
	// StoresTruncatedUploads means that the server stores an interrupted upload as complete, unless framing or a checksum
	// reveals the truncation. Such a server also stores aws-chunked as the object's Content-Encoding.
	StoresTruncatedUploads
	// CorruptsUploadKeys means that the server lists some multipart uploads under a wrong key, even with encoding-type=url.
	CorruptsUploadKeys
	// PublishesWebsites means that PutBucketWebsite serves all objects to anonymous users, whatever the policies.
	PublishesWebsites
	// IgnoresMissingVersions means that deleting a version in a bucket without versioning deletes the object.
	IgnoresMissingVersions
	// IgnoresCreateOnly means that some releases overwrite an object despite If-None-Match: *.
	IgnoresCreateOnly
	// IgnoresChecksums means that the server accepts S3 checksums, but may not verify them.
	IgnoresChecksums
	// RequiresLockDigest means that the server rejects an upload with Object Lock that has neither Content-MD5 nor a checksum.
	RequiresLockDigest
	// TrimsLeadingSlashes means that the key /a is the object a, and that the key / is the bucket.
	TrimsLeadingSlashes
	// StoresFoldersAsObjects means that an upload to a/ creates the object a.
	StoresFoldersAsObjects
	// DeletesParents means that deleting the missing key a/b deletes the object a.
	DeletesParents
	// ResolvesBucketIDs means that 64 hexadecimal digits are another name of a bucket.
	ResolvesBucketIDs
	// NeedsPreflightSlash means that some releases apply a bucket's CORS rules to OPTIONS /bucket/, but allow every origin for OPTIONS /bucket.
	NeedsPreflightSlash
	// RetainsUploads means that the multipart uploads of a deleted bucket belong to the next bucket of that name.
	RetainsUploads
	// BypassesLocks means that the server confirms Object Lock, but that some requests delete or replace a locked version.
	BypassesLocks
	// ReadsCurrentVersion means that a read or a copy with any version ID gets the current object.
	ReadsCurrentVersion
)

// untested are the hazards that a server is assumed to have, unless the confinement test runs against it. Their guards reject
// only rare requests.
const untested = ConvertsBackslashes | IgnoresTrailingSlash | UnescapesTwice | ListsOutsidePrefix | DeletesFullBuckets | CreatesBuckets |
	CorruptsUploadKeys | IgnoresMissingVersions | TrimsLeadingSlashes | ResolvesBucketIDs

// profile lists the hazards of a server, and the key segments that it uses for its own data.
type profile struct {
	hazards  Hazard
	segments []string // reserved as any segment
	suffixes []string // reserved at the end of any segment
}

// profiles has a row for every server. A server that is not tested has the hazards of [untested] in addition.
var profiles = map[Product]profile{
	AmazonS3:     {},
	AmazonLike:   {hazards: IgnoresCreateOnly | IgnoresChecksums | StoresFoldersAsObjects | DeletesParents},
	BackblazeB2:  {hazards: RequiresLockDigest},
	BuiltIn:      {segments: []string{".sgwtmp"}},
	Ceph:         {hazards: UnescapesTwice | JoinsIDsToKeys},
	CloudflareR2: {},
	Garage:       {hazards: CorruptsUploadKeys | PublishesWebsites | TrimsLeadingSlashes | DeletesFullBuckets | ResolvesBucketIDs | ReadsCurrentVersion},
	GoogleCloud:  {},
	Middleware:   {hazards: StoresFoldersAsObjects},
	MinIO:        {hazards: IgnoresCreateOnly | RetainsUploads, suffixes: []string{"__XLDIR__"}},
	SeaweedFS: {
		hazards: ConvertsBackslashes | IgnoresTrailingSlash | ReplacesFolders | ListsOutsidePrefix | DeletesFullBuckets | CreatesBuckets | CorruptsUploadKeys |
			IgnoresMissingVersions | NeedsPreflightSlash,
		segments: []string{".uploads"}, suffixes: []string{".versions"},
	},
	SharedFiles: {hazards: CorruptsUploadKeys},
	Versitygw: {
		hazards:  IgnoresTrailingSlash | StoresTruncatedUploads | CorruptsUploadKeys | IgnoresMissingVersions | BypassesLocks,
		segments: []string{".sgwtmp"},
	},
	Wasabi:  {hazards: RequiresLockDigest},
	Unknown: {},
}

// Tested lists the servers against which the confinement test in e2e/backends runs.
var Tested = []Product{BuiltIn, Ceph, Garage, MinIO, SeaweedFS, SharedFiles, Versitygw}

// HasKnownHazards reports whether the server has exactly the hazards of its profile. Any other server only may have its hazards.
func (p Product) HasKnownHazards() bool { return p == AmazonS3 || slices.Contains(Tested, p) }

// ReservedName returns the name in a key under which the server stores its own data, such as old versions or the parts of
// uploads. It returns "" for an ordinary key.
func (p Product) ReservedName(key string) string {
	profile := profiles[p]
	for _, segment := range profile.segments {
		if strings.Contains(key, segment) && strings.Contains("/"+key+"/", "/"+segment+"/") {
			return segment
		}
	}
	for _, suffix := range profile.suffixes {
		if strings.HasSuffix(key, suffix) || strings.Contains(key, suffix+"/") {
			return suffix
		}
	}
	return ""
}
