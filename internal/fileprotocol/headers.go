// Package fileprotocol has what the gateway and the file server exchange besides S3: private headers, and the codes of health
// conditions. The two can be of different releases, so the names and values never change.
package fileprotocol

// The headers of requests. The gateway signs them, and forwards none from a client.
const (
	// HealthHeader makes ListBuckets return [FindingsHeader] and [SpaceHeader] instead of buckets.
	HealthHeader = "X-Amz-Doorward-Health"
	// AuthorizedHeader is "true" if the gateway has authorized the deletions of lifecycle rules. The file server stores no rules
	// without it, because a gateway can be set to forward them unchecked.
	AuthorizedHeader = "X-Amz-Doorward-Lifecycle-Authorized"
	// OwnerHeader has the caller's UID:GID, for the shared mode.
	OwnerHeader = "X-Amz-Doorward-Owner"
	// MeasureHeader marks the gateway's own listings of a shared file system, which include private folders. They measure storage
	// usage or, with the value [Compare], verify a copy.
	MeasureHeader = "X-Amz-Doorward-Measure"
)

// Compare is a value of [MeasureHeader].
const Compare = "compare"

// The headers of responses to ListBuckets.
const (
	// LengthHeader is always "true". The gateway recognizes the file server by it.
	LengthHeader = "X-Doorward-Verifies-Length"
	// OfferedHeader is "true" if the file server applies lifecycle rules.
	// Until the floor is 21: a gateway of 0.23 rejects lifecycle rules without it.
	OfferedHeader = "X-Doorward-Lifecycle"
	// FindingsHeader is a query string: "checked", and CODE=CAUSE for each finding.
	FindingsHeader = "X-Doorward-Findings"
	// SpaceHeader is a query string: free=BYTES&used=BYTES.
	SpaceHeader = "X-Doorward-Space"
)

// The headers of responses in the shared mode.
const (
	// DeniedHeader has the uid for which the file system has denied the request.
	DeniedHeader = "X-Doorward-Denied-Uid"
	// IncompleteHeader marks a listing that omits unreadable folders, links, or files whose names are not valid keys. It also
	// marks a list of buckets that may be outdated.
	IncompleteHeader = "X-Doorward-Incomplete"
	// SharedHeader marks each listing of objects, so that the console can warn that a copy has another owner.
	SharedHeader = "X-Doorward-Shared-Files"
)
