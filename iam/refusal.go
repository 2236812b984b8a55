package iam

// RefusedRequest is an S3 request that a sidecar denied or rejected. Strings that do not come from a policy or record are
// supplied by the client.
type RefusedRequest struct {
	Number    uint64 // sequence number within one sidecar
	Time      Time
	Account   AccountID // of the caller; empty: unknown
	Principal ARN       // empty: anonymous or unknown
	Parent    ARN       // the role of a role session, or the user of a service account
	AccessKey AccessKeyID
	Action    string // empty: rejected before the operation was identified
	Resource  string // the method and path if Action is empty
	Client    string // address
	RequestID string // assigned by the S3 server, the proxy or the client
	Code      Code
	Reason    string
	Policy    string // the deciding policy; Statement is the Sid or number in it
	Statement string
	NoAllow   bool // denied because no identity policy allows the request
}
