package v1

import (
	"encoding/json"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

var (
	GetCaller = Call[None, Caller]{route("GET /v1/caller", "",
		"show the caller: who signed the request, the administrative actions that the caller may perform on every resource (`permissions`) or on some (`partial`), whether the caller is the store's `operator`, whether these credentials can manage the caller's own `service_accounts`, the access key id of a user's secret key (`secret_key_id`), the `account_name`, and the node's configured `s3_endpoints` and `s3_url`")}
	ListCallerBuckets = Call[None, OwnBuckets]{route("GET /v1/caller/buckets", "",
		"list the caller's access to buckets, in the format of `GET /v1/users/{name}/buckets`", Marker, MaxItems)}
	GetCallerAccess = Call[None, CallerAccess]{route("GET /v1/caller/access", "",
		"show the caller's access to the bucket or folder `resource`, such as `s3://photos/2026/`, and to any object in it; `named` lists the folders and objects in it that the caller's policies name and allow", Resource)}
	ListCallerRefused = Call[None, OwnRefused]{route("GET /v1/caller/refused-requests", "",
		"list the caller's newest requests that the sidecars denied, at most `limit`, with the reason. For a user, the list covers all of the user's credentials; for a session with a policy and for other callers, only the current credentials. `complete` is false if a node or sidecar did not respond", Limit)}
	ExplainCaller = Call[Inquiry, Explanation]{question("POST /v1/caller/explain", "",
		"explain the decision for a request by the caller: `action`, `resource`, and in `context` the condition keys that describe the request")}
	Explain = Call[Question, Explanation]{question("POST /v1/explain", "iam:SimulatePrincipalPolicy",
		"explain the decision for a request: `user`, `group`, `role` or `access_key_id`, and `action`, `resource`, `context`. `policies` count as attached, and `bucket_policy` replaces the stored one")}
	ListAccess = Call[None, Access]{list("GET /v1/access", "iam:SimulatePrincipalPolicy",
		"list who can read, write, delete, list and administer `resource`: `s3://BUCKET`, `s3://BUCKET/PREFIX/` or one object. Each entry has `reach` (`all`, `part`, `conditional`, `no`), `allowed_by`, `denied_by` or `limited_by`, and the deciding condition keys. `sources` lists everything that grants the access: the items of an access review, and the bucket policy, each with its own `access` and `places`; `grant` marks the sources that `DELETE /v1/grants` revokes. Links have the `kind` `link` and lead to `resource`; `kind=` lists only one kind. `show=direct` omits the users who have access only through groups, with their service accounts, and the principals that have only public access; groups then have their first `members` and a `member_count`; accepts `search`, which also matches the user of a service account", Resource, KindOfHolder, ShowHolders)}
	ListPastAccess = Call[None, PastAccess]{route("GET /v1/past-access", "doorward:ReadAccountAudit",
		"list who had access to `resource` at any moment from `since` to `until` (default now), with the [periods](review-tools.md#past-access). Each is a time or an inclusive day in UTC. The call fails if the history does not cover the period, and names the earliest time that it does. Rows of the `kind` `unknown`, and `notes`, say what the list lacks. A Deny of `iam:SimulatePrincipalPolicy` also denies the call", Resource, PastSince, UntilTime)}
	ReviewAccess = Call[None, Review]{route("GET /v1/access-review", "iam:GetAccountAuthorizationDetails",
		"list the policies and groups of each identity, with grant date, grantor, expiration and [last use](../review-access.md#access-reviews); `days` lists only access that expires within that many days", Marker, MaxItems, EndsWithin)}
	ListUnusedAccess = Call[None, Unused]{list("GET /v1/unused-access", "doorward:ListUnusedAccess",
		"list the policies with holders in the account, including built-in policies, that have permissions which were not used in `days` (default 90), or only one `policy`; an inline policy names its `user`, `group` or `role`. Each entry has the unused `actions`, and `document`, the policy without them. `complete` reports whether all usage in that period is known; accepts `search`", UnusedFor, OfPolicy)}
	ListRefused = Call[None, Refused]{route("GET /v1/refused-requests", "doorward:ListRefusedRequests",
		"list the newest requests that the sidecars denied, at most `limit`, optionally filtered by `user`, `bucket`, `id` and `search`. Each entry has `explain`, the body for `POST /v1/explain`, and `allow`, a policy that allows only its first permission; `further` lists the other permissions that it lacked, and `omitted` counts those that are not recorded; `allowed_now` marks requests that would now be allowed with their recorded `conditions`, and `undetermined` lists what is not recorded if the result depends on it. After the time `complete_since`, the list has every request by the account's own users that a connected sidecar denied. If that field is absent, completeness is unknown. For a key of the caller's account, `credential` has its `kind`, `owner` and present `state`, and `denied_by_own_policy` marks a denial by the policy of the service account or session. `by_hour` counts the denied requests of the last 24 hours", Limit, Marker, Search, OfUser, OfBucket, OfID)}
	DraftPolicies = Call[DeniedIDs, Drafts]{question("POST /v1/refused-requests/drafts", "doorward:ListRefusedRequests",
		"draft policies that allow the denied requests `ids`, which have one action and bucket. `exact` allows their first action, and `s3:PutObjectTagging` if they lacked it, on only the recorded objects and versions. It is absent if it would exceed the size limit of a policy. `wider` has a policy for each enclosing folder and for the bucket. `parts` has a statement for each recorded permission, and `complete` reports whether all are recorded. Each draft is verified against each request; nothing is stored")}
)

// Caller describes the caller and the administrative actions that it is allowed to perform.
type Caller struct {
	ARN         iam.ARN         `json:"arn"`
	Account     iam.AccountID   `json:"account"`
	AccountName string          `json:"account_name,omitempty"`
	Operator    bool            `json:"operator,omitempty"` // the caller belongs to the store's first account, even while it acts in another
	Kind        string          `json:"kind"`               // root, user, role, service account or directory user
	User        string          `json:"user,omitempty"`
	SecretKeyID iam.AccessKeyID `json:"secret_key_id,omitempty"` // the access key id for the user's secret key
	Permissions []string        `json:"permissions"`             // on every resource
	Partial     []string        `json:"partial,omitempty"`       // on some resources
	Endpoints   []string        `json:"s3_endpoints,omitempty"`  // host names of the S3 servers, if configured
	S3          string          `json:"s3_url,omitempty"`        // the URL at which users reach the S3 servers, if configured
	S3Region    string          `json:"s3_region,omitempty"`     // the region for which clients of the S3 servers sign
	Manages     bool            `json:"service_accounts"`        // the caller can manage its own service accounts with these credentials

	CanRequest  bool     `json:"access_requests,omitempty"` // the caller can request access with these credentials
	POSIX       *POSIX   `json:"posix,omitempty"`           // the owner of the files that the caller writes
	HomeFolder  string   `json:"home_folder,omitempty"`     // the value of doorward:HomeFolder
	HomeFolders []string `json:"home_folders,omitempty"`    // as BUCKET/FOLDER/, from the caller's policies that name that key

	// FederatedUser is the user that represents the caller of an SSO or LDAP session.
	FederatedUser string `json:"federated_user,omitempty"`
	// SecretExpires is true if the signing key expires because of key_max_age, so that a new secret extends it. It is nil for a session,
	// and from nodes before 0.19.
	SecretExpires *bool `json:"secret_expires,omitempty"`
	// IsShortLived is true if the signing key has an expiration of its own that is less than a week after its creation.
	IsShortLived bool `json:"short_lived,omitempty"`
}

// Accessor is a principal that a policy allows, or would allow, to access a bucket.
type Accessor struct {
	// Kind is everyone (anonymous requests), root, user, group, role, service account, link, session (which the bucket policy names), or
	// other account (a principal of another account that the bucket policy allows; the name * stands for any account).
	Kind        string           `json:"kind"`
	Name        string           `json:"name,omitempty"`
	User        string           `json:"user,omitempty"`        // of a service account or link
	Application bool             `json:"application,omitempty"` // the user represents an application
	Resource    string           `json:"resource,omitempty"`    // the object that a link opens, or the folder with a trailing slash
	Access      map[string]Reach `json:"access"`                // by read, write, delete, list and administer, if a statement allows it
	Sources     []Source         `json:"sources,omitempty"`     // all sources of the access, not only the deciding one
	// OnlyPublic marks a principal whose only access is public access. With show=direct, such principals are omitted.
	OnlyPublic bool `json:"only_public,omitempty"`

	// With show=direct, a group has its first [MembersShown] active members and their number.
	Members     []string `json:"members,omitempty"`
	MemberCount int      `json:"member_count,omitempty"`
}

// Source is a policy, membership or identity that grants access to a bucket.
type Source struct {
	Has     string   `json:"has"` // policy, inline policy, group, role, user or bucket policy
	What    string   `json:"what,omitempty"`
	ARN     iam.ARN  `json:"arn,omitempty"` // of a managed policy
	Expires string   `json:"expires,omitempty"`
	Access  []string `json:"access,omitempty"` // the kinds of access that this source alone grants within the queried resource
	Places  []string `json:"places,omitempty"` // the objects and folders (with a trailing slash) that it covers, unless it covers the whole bucket
	Grant   bool     `json:"grant,omitempty"`  // it only grants access to this bucket, so [TakeAccess] revokes it
	// FolderMarkers are the Places that end with a slash, but cover only the object with that key.
	FolderMarkers []string `json:"folder_markers,omitempty"`
}

// Reach is the extent of one kind of access, with the statements that allow and deny it.
type Reach struct {
	Reach      string               `json:"reach"` // all, part, conditional or no
	Action     string               `json:"action"`
	Example    string               `json:"example,omitempty"`
	Conditions []string             `json:"conditions,omitempty"`
	AllowedBy  *authz.StatementName `json:"allowed_by,omitempty"`
	DeniedBy   *authz.StatementName `json:"denied_by,omitempty"`
	LimitedBy  string               `json:"limited_by,omitempty"` // the policy type that does not allow it
	Incomplete bool                 `json:"incomplete,omitempty"`
	Partial    bool                 `json:"partial,omitempty"` // conditional access covers only some objects
	Expires    string               `json:"expires,omitempty"` // when the policy of AllowedBy stops allowing access
}

// FilePermissions is among the [Reach.Conditions] on a shared file system. It completes a sentence after "if".
const FilePermissions = "the file permissions allow it"

// Access is a page of the principals that can access a resource.
type Access struct {
	Resource   string     `json:"resource"`
	Principals []Accessor `json:"principals"`
	Page
}

func (p Access) Items() []Accessor { return p.Principals }

// PastAccess lists the periods in which principals had access to a resource.
type PastAccess struct {
	Resource   string         `json:"resource"`
	Since      string         `json:"since"`
	Until      string         `json:"until"`
	Principals []PastAccessor `json:"principals"`
	Notes      []string       `json:"notes"` // about access that no row has
}

// The kinds that only a [PastAccessor] has.
const (
	UnknownAccess = "unknown"   // its name says what the history lacks
	AllUsers      = "all users" // what the bucket policy grants to each user of the account
)

// PastAccessor is a period in which the name and the access of a principal did not change.
type PastAccessor struct {
	Kind     string           `json:"kind"` // as in [Accessor], unknown, or all users
	Name     string           `json:"name,omitempty"`
	ID       iam.UniqueID     `json:"id,omitempty"`       // of a group, a role, or a user other than an SSO user; a rename does not change it
	User     string           `json:"user,omitempty"`     // of a service account or link
	Resource string           `json:"resource,omitempty"` // of a link
	From     string           `json:"from"`
	To       string           `json:"to"`
	Access   map[string]Reach `json:"access,omitempty"`  // the kinds of access that it had; absent with Through, and if unknown
	Through  string           `json:"through,omitempty"` // the group whose rows have a user's access, or all users
	Trusted  []string         `json:"trusted,omitempty"` // the principals of a role's trust policy, with their conditions
}

// BucketAccess is a principal's access to the buckets that match a name in its policies, such as photos-*.
type BucketAccess struct {
	Bucket  string           `json:"bucket"`
	Access  map[string]Reach `json:"access"`
	Sources []Source         `json:"sources,omitempty"` // of a user, group or role
}

// OwnBuckets lists a principal's access by bucket.
type OwnBuckets struct {
	Buckets []BucketAccess `json:"buckets"`
	Page
}

// CallerAccess is the caller's access to a bucket or folder.
type CallerAccess struct {
	Resource string           `json:"resource"`
	Access   map[string]Reach `json:"access"`
	Named    []string         `json:"named"` // objects, and folders with a trailing slash
	// Backend is the bucket's S3 server, if the store's servers have names and the caller has any access.
	Backend string `json:"backend,omitempty"`
}

// Inquiry is a request by the caller that is to be explained.
type Inquiry struct {
	Action   string              `json:"action" audit:"kept"`
	Resource string              `json:"resource" audit:"kept"`
	Context  map[string][]string `json:"context,omitempty" audit:"kept"` // condition keys
	// Unknown names the groups of condition keys that are unknown unless Context has them. An empty list in Context is an absent key.
	Unknown []string `json:"unknown,omitempty" audit:"kept"`
}

// The groups of condition keys that can be unknown.
const (
	UnknownRequest = "request" // such as headers, the connection and the tags of objects
	UnknownSession = "session" // such as the session's name and tags
)

// Question is a request by any principal that is to be explained. One of User, Group, Role and AccessKeyID is set.
type Question struct {
	User        string              `json:"user,omitempty" audit:"kept"`
	Role        string              `json:"role,omitempty" audit:"kept"`
	AccessKeyID iam.AccessKeyID     `json:"access_key_id,omitempty" audit:"kept"`
	Action      string              `json:"action" audit:"kept"`
	Resource    string              `json:"resource" audit:"kept"`
	Context     map[string][]string `json:"context,omitempty" audit:"kept"`
	Unknown     []string            `json:"unknown,omitempty" audit:"kept"` // as in [Inquiry]

	Group string `json:"group,omitempty" audit:"kept"` // stands for a member without other policies
	// Policies are documents that count as attached, and BucketPolicy replaces the stored one. Neither can be combined with AccessKeyID.
	Policies     []string `json:"policies,omitempty" audit:"kept"`
	BucketPolicy string   `json:"bucket_policy,omitempty" audit:"kept"`
}

// Explanation explains the decision for a request.
type Explanation struct {
	authz.Explanation
	// Fault is the reason why the credential is rejected regardless of policies. It is empty if the credential is valid.
	Fault string `json:"fault,omitempty"`
	// Index is the log index of the view that was queried.
	Index iam.Index `json:"index"`
	// PolicyType is the type of the deciding policy, as SimulatePrincipalPolicy names it.
	PolicyType string `json:"policy_type,omitempty"`
	// MissingContext lists the condition keys of the policies that had no value. Only [Explain] sets it.
	MissingContext []string `json:"missing_context,omitempty"`
	// NeedsFilePermissions is set if the bucket is on a shared file system, which must allow the request too.
	NeedsFilePermissions bool `json:"needs_file_permissions,omitempty"`
	// Credential is the access key that was evaluated. It is nil for a user, group or role.
	Credential *Credential `json:"credential,omitempty"`
	// Grants describes the unexpired grants among the closest matches, by the name of the policy.
	Grants map[string]*GrantedPlace `json:"grants,omitempty"`
}

// RefusedRequest is a request that a sidecar denied.
type RefusedRequest struct {
	ID        string          `json:"id"`
	Time      string          `json:"time"`
	Sidecar   string          `json:"sidecar"`
	Principal iam.ARN         `json:"principal,omitempty"` // empty if anonymous or unknown
	AccessKey iam.AccessKeyID `json:"access_key_id,omitempty"`
	Action    string          `json:"action,omitempty"` // empty if it was denied before the operation was identified
	Resource  string          `json:"resource"`         // the method and path if Action is empty
	Client    string          `json:"client,omitempty"` // address
	RequestID string          `json:"request_id,omitempty"`
	Code      iam.Code        `json:"code"`
	Reason    string          `json:"reason"`
	Policy    string          `json:"policy,omitempty"` // the deciding policy
	Statement string          `json:"statement,omitempty"`
	Explain   *Question       `json:"explain,omitempty"` // the request body for [Explain]
	Allow     json.RawMessage `json:"allow,omitempty"`   // a policy that would allow the request, to be reviewed; nil if an Allow would not help
	// AllowedNow is set if the same request would now be allowed, as far as the caller is allowed to see.
	AllowedNow bool `json:"allowed_now,omitempty"`
	// Conditions are the condition values that the decision read. An empty list is a key that the request did not have.
	Conditions map[string][]string `json:"conditions,omitempty"`
	// Undetermined lists what is not recorded, if it decides whether the request is allowed now or would be with Allow.
	Undetermined []string `json:"undetermined,omitempty"`
	// User is the SSO or LDAP user who owns the credential.
	User string `json:"user,omitempty"`
	// Bucket is the bucket that the request names, if any.
	Bucket string `json:"bucket,omitempty"`
	// SharedRole is the caller's role if it has mapped groups. Allow then belongs on a group, because all SSO users share the role.
	SharedRole string `json:"shared_role,omitempty"`
	// Groups are those of User in a SharedRole. Only a request with the parameter id returns them.
	Groups []GroupSize `json:"groups,omitempty"`
	// Credential describes AccessKey. It is nil unless the key is known to belong to the caller's account.
	Credential *Credential `json:"credential,omitempty"`
	// DeniedByOwnPolicy is set if the policy of that service account or session denied the request, so that no grant to its owner helps.
	DeniedByOwnPolicy bool `json:"denied_by_own_policy,omitempty"`
	// Further lists the other permissions that the request lacked. Allow does not have them, but [Drafts] do.
	Further []Lack `json:"further,omitempty"`
	// Omitted counts the permissions that the request lacked or may have lacked, and that are not recorded.
	Omitted int `json:"omitted,omitempty"`
	// Incomplete is set if Omitted is positive or unknown.
	Incomplete bool `json:"incomplete,omitempty"`
	// Operation is set if Resource stands for every object of a folder. It is the S3 operation that needs Action on all of them.
	Operation string `json:"operation,omitempty"`
}

// Lack is a permission that a denied request lacked.
type Lack struct {
	Action    string `json:"action"`
	Resource  string `json:"resource"`
	VersionID string `json:"version_id,omitempty"`
}

// DraftPart is one permission of some denied requests.
type DraftPart struct {
	Lack
	Statement json.RawMessage `json:"statement,omitempty"` // allows only this; absent if another policy denies or limits it
	InExact   bool            `json:"in_exact,omitempty"`
}

// GroupSize is a group with the number of its members.
type GroupSize struct {
	Name    string `json:"name"`
	Members int    `json:"members"`
}

// Refused lists the newest denied requests, and the nodes and sidecars that could not be queried.
type Refused struct {
	Requests       []RefusedRequest `json:"refused"`
	SilentNodes    []string         `json:"silent_nodes,omitempty"`
	SilentSidecars []string         `json:"silent_sidecars,omitempty"`
	// CompleteSince is the time since which the connected sidecars have every denied request of the account's own users. It is empty
	// if that is unknown.
	CompleteSince string `json:"complete_since,omitempty"`
	// Hours counts the denied requests of the last 24 hours, by the start of the hour. Hours without any are omitted.
	Hours map[string]int `json:"by_hour,omitempty"`
	// Marker continues the list, if older requests may match.
	Marker string `json:"marker,omitempty"`
}

// DeniedIDs names denied requests.
type DeniedIDs struct {
	IDs []string `json:"ids" audit:"kept"`
}

// Drafts are policies that allow some denied requests.
type Drafts struct {
	Exact        json.RawMessage `json:"exact,omitempty"`        // allows only those requests; absent if it is too large to store
	Wider        []WiderDraft    `json:"wider"`                  // from the innermost folder to the whole bucket
	Undetermined []string        `json:"undetermined,omitempty"` // see [RefusedRequest]
	// Actions are those of Exact and Wider: the first that the requests lacked, and s3:PutObjectTagging if they lacked it too. The
	// requester chooses the other actions, so they are only in Parts.
	Actions []string `json:"actions"`
	// Parts are the recorded permissions. Without Exact, they are only those that no draft allows.
	Parts []DraftPart `json:"parts"`
	// Complete is set if every permission that the requests lacked is recorded.
	Complete bool `json:"complete"`
}

// WiderDraft is a policy for a folder or bucket that contains the denied requests.
type WiderDraft struct {
	Bucket string          `json:"bucket"`
	Prefix string          `json:"prefix,omitempty"`
	Access []string        `json:"access,omitempty"` // set if Policy is that of a [Grant]
	Policy json.RawMessage `json:"policy"`
}

// GrantedPlace describes an inline policy that is an unedited grant.
type GrantedPlace struct {
	Access string `json:"access"`
	Bucket string `json:"bucket"`
	Prefix string `json:"prefix,omitempty"`
}

// OwnRefused lists the caller's newest denied requests.
type OwnRefused struct {
	Requests []RefusedRequest `json:"refused"`
	Complete bool             `json:"complete"` // every node and sidecar responded
}

// Held is one row of an access review: a policy or membership of a user, group or role.
type Held struct {
	Kind     string  `json:"kind"` // user, group or role
	Name     string  `json:"name"`
	Status   string  `json:"status,omitempty"` // of a user
	Has      string  `json:"has"`              // policy, inline policy or group
	What     string  `json:"what"`             // its name
	ARN      iam.ARN `json:"arn,omitempty"`    // of a managed policy
	Since    string  `json:"since,omitempty"`  // when and by whom it was granted, if known
	By       iam.ARN `json:"by,omitempty"`
	Via      string  `json:"via,omitempty"` // LDAP directory or identity provider, for access that a sign-in copies from a mapping
	Expires  string  `json:"expires,omitempty"`
	LastUsed string  `json:"last_used,omitempty"` // the day on which the holder, or a member of the group, used this access

	// InheritedDenies lists, for display, the policies of the person's other records whose Deny statements limit this access, each with its source.
	InheritedDenies string `json:"inherited_denies,omitempty"`
	// BucketUnknown is set if only the action of that use is known. It may have been on resources that this does not cover.
	BucketUnknown bool `json:"bucket_unknown,omitempty"`
	// UsedElsewhere is set if its actions were used in the last 90 days, but only on other resources. Earlier use is unknown.
	UsedElsewhere bool `json:"used_elsewhere,omitempty"`
	// Grant is set if the policy is a grant.
	Grant *GrantedPlace `json:"grant,omitempty"`
}

// Review is a page of an access review.
type Review struct {
	Access []Held `json:"access"`
	Page
}

func (p Review) Items() []Held { return p.Access }

// UnusedPolicy is a policy that is in use and has unused permissions.
type UnusedPolicy struct {
	Policy   string        `json:"policy"`
	ARN      iam.ARN       `json:"arn,omitempty"`     // of a managed policy
	Builtin  bool          `json:"builtin,omitempty"` // it cannot be changed or deleted
	User     string        `json:"user,omitempty"`    // the owner of an inline policy
	Group    string        `json:"group,omitempty"`   // likewise
	Role     string        `json:"role,omitempty"`    // likewise
	Holders  int           `json:"holders"`           // users and roles, including through groups
	Actions  []UnusedEntry `json:"actions"`
	People   bool          `json:"people,omitempty"`   // LDAP users have it, and their usage is not fully known
	Document string        `json:"document,omitempty"` // the policy without the unused actions; empty if none were used
	Grant    *GrantedPlace `json:"grant,omitempty"`    // set if the policy is a grant
}

// UnusedEntry is an action or pattern as it appears in a policy.
type UnusedEntry struct {
	Action   string   `json:"action"`
	LastUsed string   `json:"last_used,omitempty"` // empty if no use is known
	Used     []string `json:"used,omitempty"`      // the used actions that the pattern matches
}

// Unused is a page of policies with unused permissions, and the completeness of the usage data.
type Unused struct {
	Since       string         `json:"since"`
	Complete    bool           `json:"complete"`
	Policies    []UnusedPolicy `json:"policies"`
	SilentNodes []string       `json:"silent_nodes,omitempty"`
	Page
}
