package v1

import "github.com/doorward/doorward/iam"

var (
	RequestAccess = Call[NewAccessRequest, AccessRequest]{route("POST /v1/access-requests", "",
		"request `access` (`read`, `write`, `delete`) to `resource`, a bucket or a folder such as `s3://photos/2026/`, until `expires`, with a `reason`. Users request access for themselves, with credentials that no policy restricts. [LDAP and SSO users](federated-users.md#access-requests) can too; their requests show `dn` or `sign_in`. A pending access request is not duplicated: a request with a different expiration or reason replaces it")}
	ListAccessRequests = Call[None, AccessRequests]{route("GET /v1/access-requests", "",
		"list the caller's access requests (`own`) and those that the caller can approve or deny (`decidable`), newest first. `show=pending` lists only pending requests. `until` is when the access would expire if the caller approved it", ShowRequests)}
	GetAccessRequest = Call[None, AccessRequest]{route("GET /v1/access-requests/{id}", "",
		"show an access request; approvers also see the user's access to the resource `today` and `after` approval, and which `others` have access", ID)}
	ApproveAccess = Call[Approval, AccessRequest]{route("POST /v1/access-requests/{id}/approve", "",
		"grant the requested access, until `expires` at the latest, with an `answer`. Callers need `iam:PutUserPolicy` for the user, or must be approvers of the bucket. No user approves their own request, and the access expires no later than the approver's permission", ID)}
	DenyAccess = Call[Denial, AccessRequest]{route("POST /v1/access-requests/{id}/deny", "",
		"deny an access request, with an `answer`", ID)}
	EndAccessRequest = Call[None, AccessRequest]{route("DELETE /v1/access-requests/{id}", "",
		"withdraw an access request, or revoke the access that it granted; allowed for the requester and the approvers. Only the request's own policies are deleted", ID)}
	GetApprovers = Call[None, ApproversList]{route("GET /v1/approvers", "doorward:GetApprovers",
		"list the approvers of access requests for all buckets and folders, or for one `bucket`", OfBucket)}
	SetApprovers = Call[Approvers, Done]{route("PUT /v1/approvers", "doorward:SetApprovers",
		"replace the `users`, `groups` and `roles` that can approve access requests for a `bucket` or the folder `prefix` in it. Approvers need no other permission, but a Deny of `doorward:ApproveAccess` or `iam:PutUserPolicy` applies")}
)

// NewAccessRequest is an access request to create.
type NewAccessRequest struct {
	Resource string   `json:"resource" audit:"kept"` // s3://BUCKET or s3://BUCKET/FOLDER/
	Access   []string `json:"access" audit:"kept"`
	Expires  Time     `json:"expires,omitzero" audit:"kept"` // no expiration if omitted
	Reason   string   `json:"reason,omitempty" audit:"kept"`
}

// AccessRequest is an access request and its status.
type AccessRequest struct {
	ID       string   `json:"id"`
	User     string   `json:"user"`
	Resource string   `json:"resource"`
	Access   []string `json:"access"`
	Expires  string   `json:"expires,omitempty"` // as requested; empty for no expiration
	Reason   string   `json:"reason,omitempty"`
	Created  string   `json:"created"`

	SignIn *UserSignIn `json:"sign_in,omitempty"` // identifies an SSO user, who can choose the first part of User
	DN     string      `json:"dn,omitempty"`      // identifies an LDAP user

	Status  string  `json:"status"` // pending, expired (before a decision), approved, denied, withdrawn or ended
	By      iam.ARN `json:"by,omitempty"`
	Changed string  `json:"changed,omitempty"`
	Answer  string  `json:"answer,omitempty"`
	Ends    string  `json:"ends,omitempty"` // when the granted access expires

	Own       bool   `json:"own,omitempty"`
	Decidable bool   `json:"decidable,omitempty"`
	Until     string `json:"until,omitempty"` // the latest expiration if the caller approved it; empty means as requested

	Today  map[string]Reach `json:"today,omitempty"`  // the user's current access to the resource
	After  map[string]Reach `json:"after,omitempty"`  // the access after approval, which policies can still deny
	Others []string         `json:"others,omitempty"` // users, groups and roles who have the same access
	// Retained lists the kinds of an approved access that the user would still have after its revocation, at least in part.
	Retained []string `json:"retained,omitempty"`
}

// AccessRequests lists the access requests that concern the caller.
type AccessRequests struct {
	Requests []AccessRequest `json:"requests"`
	Pending  int             `json:"pending"` // the number that await the caller's decision
}

// Approval approves an access request.
type Approval struct {
	Expires Time   `json:"expires,omitzero" audit:"kept"` // earlier than requested
	Answer  string `json:"answer,omitempty" audit:"kept"`
}

// Denial denies an access request.
type Denial struct {
	Answer string `json:"answer,omitempty" audit:"kept"`
}

// Approvers are the approvers of a bucket or folder.
type Approvers struct {
	Bucket string   `json:"bucket" audit:"kept"`
	Prefix string   `json:"prefix,omitempty" audit:"kept"`
	Users  []string `json:"users,omitempty" audit:"kept"`
	Groups []string `json:"groups,omitempty" audit:"kept"`
	Roles  []string `json:"roles,omitempty" audit:"kept"`
}

// ApproversList lists the approvers by bucket and folder.
type ApproversList struct {
	Approvers []Approvers `json:"approvers"`
}
