package iam

// AccessRequest is what a user has asked for: access to a bucket, or to a folder in it. What was asked for never changes, so that
// the approver gives what was shown.
type AccessRequest struct {
	Account AccountID
	UserID  UniqueID // of who asks and gets it; no namesake does
	ID      string   // no other request of the account has it
	User    string   // the name of who asks
	Bucket  string
	Prefix  string   // the folder, with a slash at its end; empty: the whole bucket
	Access  []string // such as read
	Until   Time     // when the access is to end; zero: never
	Reason  string
	Created Time

	Status  RequestStatus
	By      ARN    // who changed the status last
	Changed Time   // when
	Answer  string // what they said
	Ends    Time   // when the access ends that was given; zero: never
}

// RequestStatus is what has become of an [AccessRequest].
type RequestStatus uint8

// The states of a request. The numbers are part of the log format.
const (
	RequestPending   RequestStatus = 1
	RequestApproved  RequestStatus = 2
	RequestDenied    RequestStatus = 3
	RequestWithdrawn RequestStatus = 4 // by who asked, before anybody had decided
	RequestEnded     RequestStatus = 5 // the access was taken back before its end
)

// String returns the word that people read.
func (s RequestStatus) String() string {
	return [...]string{"unknown", "pending", "approved", "denied", "withdrawn", "ended"}[min(s, RequestEnded)]
}

// Follows reports whether a request can go from one state to the next.
func (s RequestStatus) Follows(before RequestStatus) bool {
	switch s {
	case RequestApproved, RequestDenied, RequestWithdrawn:
		return before == RequestPending
	case RequestEnded:
		return before == RequestApproved
	}
	return false
}

// Approvers are the users, groups and roles who may agree to requests for a bucket, or for a folder in it.
type Approvers struct {
	Account AccountID
	Bucket  string
	Prefix  string // the folder, with a slash at its end; empty: the whole bucket
	Who     []UniqueID
}

// Place is the bucket or folder, as BUCKET/PREFIX/.
func (a *Approvers) Place() string { return a.Bucket + "/" + a.Prefix }

// Of is the user who asks.
func (r *AccessRequest) Of() Ref { return Ref{Account: r.Account, Kind: KindUser, Name: r.User} }

// Gives reports whether the user has access by the request at some time.
func (r *AccessRequest) Gives(now Time) bool {
	return r.Status == RequestApproved && (r.Ends == 0 || r.Ends > now)
}

// Key finds the request among those of its account. The requests of one user stand together.
func (r *AccessRequest) Key() string { return string(r.UserID) + "/" + r.ID }

// PutAccessRequest makes a request, or changes what has become of one.
type PutAccessRequest struct{ Request AccessRequest }

// PutApprovers says who may agree to requests for a bucket or folder. With nobody in it, nobody is named for it any more.
type PutApprovers struct{ Approvers Approvers }

func (PutAccessRequest) command() {}
func (PutApprovers) command()     {}
