package iam

// AccessSummary is a part of the record of allowed requests, as sidecars report it and nodes store it. It is not replicated by
// Raft. It has no counters, so merging a part twice has no effect.
type AccessSummary struct {
	Since      Time // when a node began to record; zero in a sidecar's report
	Principals []PrincipalAccess
	// Reporters are only in the last part from a node, which has no principals: they are true only together with all rows.
	Reporters []AccessReporter
	// Unreported, in a sidecar's first report, is the start of an earlier process on its host that never reached a node.
	Unreported Time
}

// AccessReporter records up to when a node has the requests of one process. All times are those of nodes.
type AccessReporter struct {
	Kind          ReporterKind
	Name          string
	Host          string // a sidecar's address, without the port
	Instance      uint64 // random for each process
	Started, Seen Time   // the first and the last contact
	Limit         Time   // without further contact, it stops serving by then
	Reported      Time   // all earlier requests are recorded; zero if it has never reported
	Ended         Time   // when it stopped with a last report; void if Seen is later
}

// ReporterKind is the kind of process of an [AccessReporter].
type ReporterKind uint8

// The kinds. The values are part of the wire format.
const (
	ReporterNode ReporterKind = iota + 1
	ReporterSidecar
	ReporterOldSidecar // too old to report
)

// PrincipalAccess holds the rows of one principal.
type PrincipalAccess struct {
	Principal AccessPrincipal
	Dropped   Day // the last day of which requests are missing; zero if none are
	Rows      []AccessRow
}

// AccessPrincipal identifies the callers that policies treat alike. A service account counts as its user.
type AccessPrincipal struct {
	// Ref is a user, a role or a root user. For anonymous requests, it has only the account of the bucket.
	Ref             Ref
	ID              UniqueID // of the user or role, whose name may change
	Traits          AccessTraits
	SessionPolicies string // the ARNs of the managed session policies, one per line
}

// AccessTraits is a set of properties of a principal's credentials.
type AccessTraits uint8

// The traits. The values are part of the wire format.
const (
	// TraitSession marks temporary credentials, whose name and issue time are not recorded.
	TraitSession AccessTraits = 1 << iota
	// TraitTags marks credentials whose principal tags may differ from those of the user or role.
	TraitTags
	// TraitInlinePolicy marks a session with an inline session policy, which is not recorded.
	TraitInlinePolicy
	// TraitFederated marks a federated user.
	TraitFederated
	// TraitLDAP marks a federated user who signed in with an LDAP password.
	TraitLDAP
	// TraitAll marks an entry without rows whose Dropped applies to all principals of its account or, without an account, of
	// all accounts.
	TraitAll
	// TraitDeferred marks requests that no policy in the store allowed or denied, so that a bucket policy in the S3 server decided.
	// Whether that policy allowed them is unknown.
	TraitDeferred
)

// AccessRow stands for the allowed requests of a principal for one action on one path.
type AccessRow struct {
	Action string
	Target AccessTarget
	Bucket string
	Owner  AccountID // of the bucket, at the time of the requests
	// ServerPolicy is set if the S3 server stores bucket policies itself, so that the cluster does not have the bucket's.
	ServerPolicy bool
	Path         string // see [AccessTarget]
	IsPrefix     bool   // the row stands for all paths that begin with Path
	First, Last  Day
	Samples      []AccessSample // at least one for each source
	MoreSources  Day            // the last day on which a source was not recorded; zero if all were
}

// AccessTarget is the kind of resource of an [AccessRow].
type AccessTarget uint8

// The targets. The values are part of the wire format.
const (
	// TargetObject is an object. The path is its key.
	TargetObject AccessTarget = iota + 1
	// TargetBucket is a bucket, in a request without s3:prefix.
	TargetBucket
	// TargetListing is a bucket, in a request with s3:prefix. The path is its value.
	TargetListing
	// TargetAnyListing is a bucket, in a listing whose s3:prefix is unknown.
	TargetAnyListing
	// TargetVisibleBuckets is the list of buckets at an S3 server that filters it. A permission on any bucket allows it.
	TargetVisibleBuckets
	// TargetOther is any other resource. The path is its ARN, or "*".
	TargetOther
)

// AccessSample is one of the requests of a row.
type AccessSample struct {
	Source  AccessSource
	Day     Day
	HasPath bool // false if the path is unknown or too long
	Path    string
}

// AccessSource is the connection of a request.
type AccessSource struct {
	Address   [16]byte // the client's, IPv4 as a mapped address; zero if unknown
	Transport Transport
}

// Transport is the value of aws:SecureTransport. Zero means unknown.
type Transport uint8

// The known transports. The values are part of the wire format.
const (
	TransportPlain Transport = iota + 1
	TransportTLS
)
