package sidecar

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/sidecar/protocol"
)

// Decision is the answer to a request, and why. The zero Decision denies. It is
// made to be used again.
type Decision struct {
	// Effect is what the S3 server has to do. Need is not an allow: ask again with
	// the facts in Missing, or refuse.
	Effect authz.Effect
	// Refusal is the S3 error to send to the client, nil if the request may pass or
	// more facts are needed. Status 503 means that the sidecar could not tell.
	Refusal *sigv4.Error
	// Missing are the facts that the decision turns on, as patterns of condition
	// keys, "body:" and the root element of a body that was not given, or "bucket:" and the
	// name of a bucket whose policy was not given (Request.Buckets).
	Missing []string

	Principal iam.ARN // empty: anonymous, or not known
	Account   iam.AccountID
	Name      string // of the user or role
	AccessKey iam.AccessKeyID
	Parent    iam.ARN // of a role session, the role; of a federated user, the user
	Session   string  // role session name
	POSIX     *iam.POSIX
	// POSIXApproved reports that the ids were set with the permission to do so. A server must not access files with other ids.
	POSIXApproved bool
	// KeyExpires is the expiration of a service account's key, such as that of a link. It is zero for other keys.
	KeyExpires iam.Time
	// Provenance describes where the caller's credential comes from. It is also set if a disabled or expired credential is rejected.
	Provenance protocol.Provenance

	// Each says that this is the decision about one object, Key, of those that the
	// request names; see Authorizer.AuthorizeObjects.
	Each bool
	// Action and Resource are what decided: of an allowed request the first that
	// was needed. Bucket and Key are the bytes that were authorised; the S3 server
	// acts on these.
	Action, Resource string
	Bucket, Key      string
	InHost           bool // the bucket stood in Host, not in the path
	Reason           authz.Decision
	// CopySource is the object that a copy reads, as the x-amz-copy-source to send on. A raw + in the
	// client's header is a space if the question has SourceRewritten, and otherwise a plus sign.
	CopySource string
	// BucketAccount and SourceAccount own the bucket and that of the copy's source; only if the
	// question has SourceRewritten.
	BucketAccount, SourceAccount iam.AccountID
	// BucketCutoff and SourceCutoff are set, likewise, for a bucket without a record in a store with tenants that was restored or
	// recovered. If the bucket was created at or after that time, it may be a tenant's, and a proxy must deny the request.
	BucketCutoff, SourceCutoff iam.Time
	// Unrecorded is set by [Authorizer.SeesBuckets]: for each name, whether the bucket is visible only if it was created before
	// BucketCutoff. It is nil if that applies to none.
	Unrecorded []bool
	// Placement is that of the bucket, if the question has SourceRewritten.
	Placement Placement
	// IsPublic and IsReadable are set only for a request that has ScreensACLs and sets an ACL. IsPublic reports that anonymous
	// callers are allowed to read the object, or to list the bucket. IsReadable reports that the caller of PutObjectAcl is allowed
	// to read the object, and so to learn whether it exists.
	IsPublic, IsReadable bool
	// StorageQuota is set only for a change that has SourceRewritten and ScreensACLs. It is the quota in bytes of the bucket's owner, or
	// of the caller's account for a new bucket. Zero is none.
	StorageQuota uint64
	// ReadLog and SourceReadLog are those of the bucket and of the copy's source bucket. They are known only if HasReadLogs is set,
	// which needs SourceRewritten and ScreensACLs, and a current sidecar.
	ReadLog, SourceReadLog protocol.ReadLog
	HasReadLogs            bool
	// Limited says that the request, and its bodies, count against limits: see Request.TakesTurns.
	Limited bool
	unknown []string // the condition keys that the decision came to and that nobody here knows
	// foreign says that what was denied belongs to another account than the caller's. As in
	// AWS, the client is not told why: the reason could tell whose it is.
	foreign bool
	// onFolder is set if Resource stands for every object of a folder, so that no evaluation of one resource explains the denial.
	onFolder bool
	// narrowed says that the caller is a service account with a policy of its own, which then is the identity layer.
	narrowed bool

	Index     iam.Index     // of the view that decided
	Staleness time.Duration // since the view was last known to be current
	Took      time.Duration
}

// Allowed reports whether the request may pass.
func (d *Decision) Allowed() bool { return d.Effect == authz.Allow }

// reset empties d but for the memory that it uses again.
func (d *Decision) reset() {
	missing := d.Missing[:0]
	*d = Decision{}
	d.Missing = missing
}

// restart makes the decision ready to say the next thing about the same request.
func (d *Decision) restart() {
	d.Effect, d.Refusal, d.Missing, d.unknown = authz.Deny, nil, d.Missing[:0], nil
}

// refuse turns an error into what the client is told.
func (d *Decision) refuse(err error) {
	d.Effect = authz.Deny
	switch e := err.(type) {
	case *sigv4.Error:
		d.Refusal = e
	case *iam.Error:
		d.Refusal = &sigv4.Error{Code: e.Code, Status: s3.Status(e.Code), Message: e.Message}
	default:
		d.Refusal = unavailable(err)
	}
}

// conclude takes the answer about one action and resource as the decision. Of several that
// are open the first is named, and what all of them turn on is missing.
func (d *Decision) conclude(answer *authz.Decision, action, resource string) {
	if answer.Effect != authz.Need || d.Effect != authz.Need {
		d.Effect, d.Action, d.Resource = answer.Effect, action, resource
		if answer != &d.Reason {
			d.Reason = *answer
		}
	}
	if answer.Effect == authz.Allow {
		return
	}
	if answer.Effect == authz.Deny {
		d.Refusal, d.Missing = accessDenied, d.Missing[:0]
	}
	d.lack((answer.Missing & authz.AllFacts).Keys()...)
	if answer.Missing&authz.OtherKeys != 0 {
		d.lack(d.unknown...)
	}
}

// lack adds facts that the decision turns on.
func (d *Decision) lack(facts ...string) {
	for _, f := range facts {
		if !slices.Contains(d.Missing, f) {
			d.Missing = append(d.Missing, f)
		}
	}
}

// unnamed is the answer to a request that does not say what it needs: the body
// says it, or it is one that nobody has to allow and that the S3 server answers by
// itself.
func (d *Decision) unnamed(r *s3.Result) {
	if r.Missing == s3.NoBody {
		d.Effect, d.Refusal = authz.Deny, accessDenied
		return
	}
	d.Effect = authz.Need
	d.Missing = append(d.Missing, "body:"+r.Missing.String())
}

// accessDenied is the refusal of all requests that policies do not let pass; what
// is particular to one is in Message.
var accessDenied = &sigv4.Error{Code: iam.AccessDenied, Status: 403, Message: "Access Denied"}

// Region returns the region that the request should have been signed for, empty if it was.
func (d *Decision) Region() string {
	if d.Refusal != nil {
		for _, f := range d.Refusal.Fields {
			if f.Name == "Region" {
				return f.Value
			}
		}
	}
	return ""
}

// bodiless says what to do where nobody passes a body on that the decision turns on.
var bodiless = map[string]string{
	"body:" + s3.DeleteBody.String(): "The list of objects is in the request body, which the proxy does not forward for authorization. Delete the objects one by one.",
	"body:" + s3.FormBody.String():   "The proxy does not forward browser forms for authorization. Upload with a presigned URL.",
}

// openMessage says what a decision turns on, and what lets the request pass without that.
func (d *Decision) openMessage() string {
	missing := strings.Join(d.Missing, ", ")
	if text := bodiless[missing]; text != "" {
		return text
	}
	text := "The decision depends on information that is not available here: " + missing + "."
	switch d.Action {
	case "s3:GetObjectTagging", "s3:GetObjectVersionTagging", "s3:PutObjectTagging":
		text += " A copy inherits the tags of its source. Allow " + d.Action + " on " + strconv.Quote(d.Resource)
		if d.Action != "s3:PutObjectTagging" {
			text += " and s3:PutObjectTagging on the copy"
		}
		text += ", or copy with x-amz-tagging-directive: REPLACE."
	}
	return text
}

// Message returns the text of the S3 error, empty for a request that may pass.
func (d *Decision) Message() string {
	switch {
	case d.Effect == authz.Need:
		return d.openMessage()
	case d.Refusal == accessDenied:
		return d.deniedMessage()
	case d.Refusal != nil:
		return d.Refusal.Message
	}
	return ""
}

// deniedMessage says who may not do what to which resource and why, in the words
// of the S3 error of that name.
func (d *Decision) deniedMessage() string {
	if d.Principal == "" || d.Action == "" {
		return accessDenied.Message
	}
	var b strings.Builder
	b.WriteString("User: ")
	b.WriteString(string(d.Principal))
	b.WriteString(" is not authorized to perform: ")
	b.WriteString(d.Action)
	b.WriteString(" on resource: ")
	b.WriteString(strconv.Quote(d.Resource))
	if d.foreign {
		return b.String()
	}
	b.WriteString(authz.Because(d.Action, d.Reason.Layer, d.Reason.Explicit, d.narrowed))
	return b.String()
}

// ownPolicy reports whether a service account's own policy decided, and not one of its user.
func (d *Decision) ownPolicy() bool { return d.narrowed && d.Reason.Layer == authz.IdentityLayer }

// Code returns the S3 error code, empty for a request that may pass.
func (d *Decision) Code() iam.Code {
	if d.Refusal == nil {
		return ""
	}
	return d.Refusal.Code
}

// Status returns the HTTP status of the answer: 200 if the request may pass.
func (d *Decision) Status() int {
	switch {
	case d.Refusal != nil:
		return d.Refusal.Status
	case d.Effect == authz.Allow:
		return 200
	}
	return 403
}

// Statement returns the deciding statement's Sid, or its number counted from 1;
// empty if none decided.
func (d *Decision) Statement() string {
	switch {
	case d.Reason.Sid != "":
		return d.Reason.Sid
	case d.Reason.Policy == "" || d.Reason.Statement < 0:
		return ""
	}
	return strconv.Itoa(d.Reason.Statement + 1)
}

// Why returns the reason in a few words: "allowed", "explicit deny", "no identity
// policy allows" or the S3 error code.
func (d *Decision) Why() string {
	switch {
	case d.Effect == authz.Allow:
		return "allowed"
	case d.Effect == authz.Need:
		return "more facts are needed"
	case d.Refusal != nil && d.Refusal.Code != iam.AccessDenied:
		return string(d.Refusal.Code)
	case d.Reason.Explicit:
		return "explicit deny"
	case d.ownPolicy():
		return "no policy of the service account allows"
	case d.Reason.Layer == authz.ParentLayer:
		return "no identity policy of the user allows"
	case d.Reason.Layer != authz.NoLayer:
		return "no " + d.Reason.Layer.String() + " policy allows"
	}
	return string(iam.AccessDenied)
}

// name fills in who asks.
func (d *Decision) name(c *caller) {
	if c == nil {
		return
	}
	p := &c.identity.Principal
	d.Principal, d.Account, d.Name, d.AccessKey, d.Provenance = p.ARN, p.Account, c.name, c.id, c.provenance
	d.POSIX, d.narrowed = c.posix, c.identity.Policies.Parent != nil
	d.POSIXApproved = c.posix != nil && c.identity.HasApprovedPOSIX()
	if c.session() {
		d.Session = c.identity.Session.Name
	}
	if c.identity.ServiceAccount != nil && !c.session() {
		d.KeyExpires = c.identity.Expires
	}
	if d.Parent = p.RoleARN; d.Parent == "" {
		d.Parent = p.UserARN
	}
}
