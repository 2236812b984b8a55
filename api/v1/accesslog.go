package v1

import (
	"strings"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// SearchAccessLog is sent to a gateway. The gateway has the store authorize the call, and then runs the query that the store returns.
var SearchAccessLog = Call[None, AccessLogPage]{route("GET /v1/access-log", "doorward:SearchAccessLog",
	"search the [access log](access-log.md#api) of the caller's account, newest first, paginated. Send this call to a gateway: a node only authorizes it and returns the `query`",
	Marker, MaxItems, OfBucket, OfKey, Prefix, OfUser, OfRole, OfAccessKey, SignedOnly, EventTypes, SinceTime, UntilTime, AfterCursor)}

// Parameters of [SearchAccessLog].
var (
	OfKey       = Text{Name: "key", Audited: true}
	OfAccessKey = Text{Name: "access_key", Audited: true}
	SignedOnly  = Flag{Name: "signed_only", Audited: true} // excludes the credentials that the access key has issued
	EventTypes  = Text{Name: "type", Audited: true}        // comma-separated
	SinceTime   = Text{Name: "since", Audited: true}       // RFC 3339
	UntilTime   = Text{Name: "until", Audited: true}
	AfterCursor = Text{Name: "after"} // [FollowFromNow] or an [AccessLogPage.Cursor]
)

// FollowFromNow is the value of [AfterCursor] with which a client begins to follow the log.
const FollowFromNow = "now"

// The types of access log events.
const (
	EventDelete = "delete"
	EventWrite  = "write"
	EventRead   = "read"
	EventDenied = "denied"
)

// AllEventTypes lists the types of access log events.
var AllEventTypes = []string{EventDelete, EventWrite, EventRead, EventDenied}

// AccessLogBucket is the default name of the access log's bucket.
const AccessLogBucket = "doorward-access-log"

// AccessLogAccounts is the prefix of the ten account numbers that are reserved for the owner of the access log. Only the operator can
// choose a number, and generated numbers never begin with zero, so a tenant cannot obtain the log by creating a bucket of its name.
const AccessLogAccounts = state.AccessLogAccounts

// IsAccessLogAccount reports whether an account is dedicated to the access log.
func IsAccessLogAccount(id iam.AccountID) bool {
	return strings.HasPrefix(string(id), AccessLogAccounts)
}

// AccessLogDisabled is the error code of a search at a gateway that writes no access log.
const AccessLogDisabled iam.Code = "AccessLogDisabled"

// AccessEvent is what one request did to one object or bucket.
type AccessEvent struct {
	Time      string          `json:"time"` // when the request started
	Type      string          `json:"type"`
	Principal iam.ARN         `json:"principal"` // empty if anonymous or unknown
	AccessKey iam.AccessKeyID `json:"access_key"`
	Remote    string          `json:"remote"`
	Method    string          `json:"method"`
	Action    string          `json:"action"`
	Bucket    string          `json:"bucket"`
	Key       string          `json:"key"`
	Status    int             `json:"status"`   // zero if the client disconnected before the response
	ID        string          `json:"id"`       // the request ID, which all events of a request share
	Received  int64           `json:"received"` // only the first event of a request has its bytes
	Sent      int64           `json:"sent"`
	Took      int64           `json:"took_ns"`

	Operation    string        `json:"operation,omitempty"`
	Owner        iam.AccountID `json:"owner,omitempty"`  // the account whose log has the event
	Parent       iam.ARN       `json:"parent,omitempty"` // the role of a role session, or the user who created a federated session
	Session      string        `json:"session,omitempty"`
	Version      string        `json:"version,omitempty"`
	DeleteMarker bool          `json:"delete_marker,omitempty"` // the version is a delete marker
	CopySource   string        `json:"copy_source,omitempty"`
	TLS          string        `json:"tls,omitempty"` // 1.2, 1.3 or unknown; empty for plain HTTP
	UserAgent    string        `json:"user_agent,omitempty"`
	Code         iam.Code      `json:"code,omitempty"`   // the S3 error; it can accompany status 200
	Reason       string        `json:"reason,omitempty"` // why a shared file system denied the request
	Broken       bool          `json:"broken,omitempty"` // the connection was aborted before the end of the response

	// The events of earlier releases can lack the following.
	PrincipalID iam.UniqueID `json:"principal_id,omitempty"` // of the user or role
	Origin      iam.ARN      `json:"origin,omitempty"`       // who started a chain of sessions, or the SSO user who owns the key
	OriginID    iam.UniqueID `json:"origin_id,omitempty"`
	Issuers     string       `json:"issuers,omitempty"`  // the keys and sessions that issued AccessKey, the oldest first, separated by spaces
	Auth        string       `json:"auth,omitempty"`     // how the request was signed; empty if it was not
	Size        int64        `json:"size,omitempty"`     // of the object or part that was uploaded or read; zero if it is unknown
	Deletion    string       `json:"deletion,omitempty"` // the effect of a successful deletion of an object; empty if it is unknown

	SourceIdentity string `json:"source_identity,omitempty"` // aws:SourceIdentity of the caller

	// Prefix and Delimiter select the keys of a listing. Prefix is nil for other requests, and for listings of earlier releases.
	Prefix    *string `json:"prefix,omitempty"`
	Delimiter string  `json:"delimiter,omitempty"`
}

// The ways in which a request is signed.
const (
	AuthHeader    = "header"
	AuthPresigned = "presigned"
	AuthForm      = "form"
	AuthLink      = "link"
)

// The effects of a deletion.
const (
	DeletionMarker        = "marker-added" // the object can be restored
	DeletionMarkerRemoved = "marker-removed"
	DeletionPermanent     = "permanent"
)

// The reasons for a gap in the access log.
const (
	GapDropped     = "dropped"      // the gateway's buffer was full
	GapDenialLimit = "denial-limit" // the account exceeded the number of denials that are recorded
	GapCrashed     = "crashed"      // the gateway was restarted without storing its buffer
	GapSilent      = "silent"       // the gateway is overdue: it has crashed, or cannot write
	GapPending     = "pending"      // another gateway has not stored its newest events yet
	GapUnreadable  = "unreadable"   // an object of the log is corrupt

	GapReadsOff     = "reads-not-logged" // the gateway did not log reads of the bucket
	GapExpired      = "expired"          // a gateway has deleted these days
	GapUnrecorded   = "unrecorded"       // older gateways did not record which reads they logged and which days they deleted
	GapUnattributed = "unattributed"     // events lack the fields that link them to a renamed user or to the issuer of their credential
	GapNamesake     = "namesake"         // events of another user with the same name are omitted
	GapUnnumbered   = "unnumbered"       // a follower does not get the events of an older gateway

	GapReadLimit  = "read-limit" // the account exceeded its budget for reads
	GapRestored   = "restored"   // the log's bucket was replaced by an older copy
	GapUnprefixed = "unprefixed" // listings that an older gateway has logged without their prefix are omitted
)

// AccessLogGap is a period in which events are or may be missing.
type AccessLogGap struct {
	Reason  string `json:"reason"`
	From    string `json:"from"`
	To      string `json:"to,omitempty"`      // empty: until now
	Events  int64  `json:"events,omitempty"`  // the number of missing events; zero if it is unknown
	Type    string `json:"type,omitempty"`    // of the missing events; empty: any
	Gateway string `json:"gateway,omitempty"` // shown only to the operator
}

// AccessLogQuery is a validated and authorized search.
type AccessLogQuery struct {
	Account   iam.AccountID   `json:"account"`
	Operator  bool            `json:"operator,omitempty"` // the caller belongs to the operator's account
	Bucket    string          `json:"bucket,omitempty"`
	Key       string          `json:"key,omitempty"`
	Prefix    string          `json:"prefix,omitempty"`
	User      string          `json:"user,omitempty"`
	Role      string          `json:"role,omitempty"`
	Principal iam.ARN         `json:"principal,omitempty"` // an alternative to User: an ARN that was given, or the role session of an SSO user
	AccessKey iam.AccessKeyID `json:"access_key,omitempty"`
	Types     []string        `json:"types"`
	Since     string          `json:"since"`
	Until     string          `json:"until,omitempty"`
	Limit     int             `json:"limit"`
	Marker    string          `json:"marker,omitempty"`

	// UserID and UserCreated are set if User exists. The name then matches only later events without a unique ID.
	UserID      iam.UniqueID `json:"user_id,omitempty"`
	UserCreated string       `json:"user_created,omitempty"`
	SignedOnly  bool         `json:"signed_only,omitempty"`

	After string `json:"after,omitempty"` // if set, it replaces Since, Until and Marker

	// ReadsSince is when the logging of reads was turned on for Bucket or, without one, last for any bucket of the account. Every
	// gateway that serves at ReadsComplete has received that change. Both are empty if it was never on.
	ReadsSince    string `json:"reads_since,omitempty"`
	ReadsComplete string `json:"reads_complete,omitempty"`
	// ReadsUntil is when it was turned off again: for Bucket or, without one, first for any bucket since the start of the period.
	ReadsUntil string `json:"reads_until,omitempty"`
}

// AccessLogPage is one page of a search. A page with a marker can be short or empty.
type AccessLogPage struct {
	Query    AccessLogQuery `json:"query"`
	Searched bool           `json:"searched"` // false if no gateway has run the query
	Events   []AccessEvent  `json:"events,omitempty"`
	Gaps     []AccessLogGap `json:"gaps,omitempty"`
	// Begins is the time from which the log has events, and Reads reports whether the gateway logs the reads of the query's bucket or,
	// without a bucket, of all buckets. Only the first page has them.
	Begins string `json:"begins,omitempty"`
	Reads  bool   `json:"reads_logged,omitempty"`
	// ReadsSince is when the logging of reads was turned on for the query's bucket, if it is on.
	ReadsSince string `json:"reads_since,omitempty"`
	// Notes are sentences about requests that the search cannot find in any period. Only the first page has them.
	Notes []string `json:"notes"`
	// Cursor continues a query that has After. HasMore is set if the next call need not wait for new events.
	Cursor  string `json:"cursor,omitempty"`
	HasMore bool   `json:"has_more,omitempty"`
	Page
}
