package iam

// AccessRequest is a user's request for access to a bucket, or to a folder in it. The requested access never changes, so
// that an approver grants exactly what was shown.
type AccessRequest struct {
	Account AccountID
	UserID  UniqueID // see [User.RequesterID]; a later user with the same name gets no access
	ID      string   // unique in the account
	User    string   // the name of the requester
	Bucket  string
	Prefix  string   // the folder, with a trailing slash; empty: the whole bucket
	Access  []string // such as read
	Until   Time     // requested expiration; zero: none
	Reason  string
	Created Time

	Status  RequestStatus
	By      ARN    // the principal that last changed the status
	Changed Time   // time of that change
	Answer  string // that principal's comment
	Ends    Time   // expiration of the granted access; zero: none
}

// RequestStatus is the state of an [AccessRequest].
type RequestStatus uint8

// The states of a request. The numbers are part of the log format.
const (
	RequestPending   RequestStatus = 1
	RequestApproved  RequestStatus = 2
	RequestDenied    RequestStatus = 3
	RequestWithdrawn RequestStatus = 4 // by the requester, before a decision
	RequestEnded     RequestStatus = 5 // the access was revoked before it expired
)

// String returns the name of the status.
func (s RequestStatus) String() string {
	if s > RequestEnded {
		return "unknown"
	}
	return [...]string{"unknown", "pending", "approved", "denied", "withdrawn", "ended"}[s]
}

// Follows reports whether a request can change from the state before to s.
func (s RequestStatus) Follows(before RequestStatus) bool {
	switch s {
	case RequestApproved, RequestDenied, RequestWithdrawn:
		return before == RequestPending
	case RequestEnded:
		return before == RequestApproved
	}
	return false
}

// Approvers are the users, groups and roles that can approve access requests for a bucket, or for a folder in it.
type Approvers struct {
	Account AccountID
	Bucket  string
	Prefix  string // the folder, with a trailing slash; empty: the whole bucket
	Who     []UniqueID
}

// Place returns the bucket or folder, as BUCKET/PREFIX/.
func (a *Approvers) Place() string { return a.Bucket + "/" + a.Prefix }

// Of returns the requester.
func (r *AccessRequest) Of() Ref { return Ref{Account: r.Account, Kind: KindUser, Name: r.User} }

// Gives reports whether the request grants access at the given time.
func (r *AccessRequest) Gives(now Time) bool {
	return r.Status == RequestApproved && (r.Ends == 0 || r.Ends > now)
}

// Key identifies the request in its account. The keys of one user's requests sort together.
func (r *AccessRequest) Key() string { return string(r.UserID) + "/" + r.ID }

// PutAccessRequest creates an access request, or changes its status.
type PutAccessRequest struct{ Request AccessRequest }

// PutApprovers sets the approvers of a bucket or folder. An empty list removes them.
type PutApprovers struct{ Approvers Approvers }

func (PutAccessRequest) command() {}
func (PutApprovers) command()     {}
