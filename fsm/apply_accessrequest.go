package fsm

import (
	"strings"
	"time"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

const (
	maxPendingRequests = 20  // pending requests per user, including requests from the last day that were withdrawn
	maxUnanswered      = 40  // likewise, and those that have expired, each of which has sent a notification
	maxAccessRequests  = 100 // stored requests per user, including closed ones
	maxApprovers       = 100 // per bucket or folder
	maxReason          = 1000
)

func (s *step) putAccessRequest(c iam.PutAccessRequest) *iam.Error {
	r := c.Request
	before, known := s.view.AccessRequest(r.Account, r.Key())
	if !known {
		return s.newAccessRequest(&r)
	}
	if !r.Status.Follows(before.Status) {
		return iam.Errorf(iam.UnmodifiableEntity, "The access request %s is %s, and cannot be changed to %s.", r.ID, before.Status, r.Status)
	}
	after := *before // the requested access never changes
	after.Status, after.By, after.Changed, after.Answer, after.Ends = r.Status, r.By, r.Changed, r.Answer, r.Ends
	if err := s.checkText("The comment", after.Answer, 0, maxReason); err != nil {
		return err
	}
	s.put(iam.Change{AccessRequest: &after})
	return nil
}

func (s *step) newAccessRequest(r *iam.AccessRequest) *iam.Error {
	u, err := s.user(iam.Ref{Account: r.Account, Kind: iam.KindUser, Name: r.User})
	switch {
	case err != nil:
		return err
	case u.RequesterID() != r.UserID || r.Status != iam.RequestPending:
		return iam.Errorf(iam.ValidationError, "A new access request must be pending, and must belong to the requester.")
	}
	if _, wrong := policy.NewGrant(r.Bucket, r.Prefix, r.Access); wrong != nil {
		return iam.Errorf(iam.ValidationError, "The %w.", wrong)
	}
	if err := first(checkLength("The access request ID", r.ID, 1, maxName), s.checkText("The reason", r.Reason, 0, maxReason)); err != nil {
		return err
	}
	return s.makeRoomFor(r)
}

// makeRoomFor adds a request. If the user has too many, it evicts the oldest closed request. A request that still grants
// access is retained, because it records the approver and determines who can revoke the access. So is one that counts
// toward a limit.
func (s *step) makeRoomFor(r *iam.AccessRequest) *iam.Error {
	all, pending, expired := 0, 0, 0
	yesterday := s.clock().Add(-24 * time.Hour)
	var oldest *iam.AccessRequest
	for old := range s.requestsOf(r.Account, r.UserID) {
		all++
		isCounted := false
		isClosed := old.Status != iam.RequestPending
		switch {
		case s.hasExpired(old):
			isClosed = true
			isCounted = old.Until > yesterday
			if isCounted {
				expired++
			}
		case !isClosed, old.Status == iam.RequestWithdrawn && old.Changed > yesterday:
			isCounted = s.view.Level() >= iam.ExpiredRequestLevel
			pending++
		}
		if isClosed && !isCounted && !old.Gives(s.clock()) && (oldest == nil || old.Created < oldest.Created) {
			oldest = old
		}
	}
	switch {
	case pending >= maxPendingRequests:
		return iam.Errorf(iam.LimitExceeded, "%d access requests of %s are pending or were withdrawn in the last 24 hours, which is the limit. Wait for an approver's decision.", pending, r.User)
	case pending+expired >= maxUnanswered:
		return iam.Errorf(iam.LimitExceeded, "%d access requests of %s are pending, or have expired or were withdrawn in the last 24 hours, which is the limit. Try again tomorrow.", pending+expired, r.User)
	case all >= maxAccessRequests && oldest == nil:
		return iam.Errorf(iam.LimitExceeded, "%s has %d pending or approved access requests, which is the limit. Withdraw or revoke one, or request access to a whole bucket.", r.User, all)
	case all >= maxAccessRequests:
		s.delete(iam.TableAccessRequests, oldest.Account, oldest.Key())
	}
	s.put(iam.Change{AccessRequest: r})
	return nil
}

// hasExpired reports whether a request has expired before any decision, also if it was withdrawn afterwards.
func (s *step) hasExpired(r *iam.AccessRequest) bool {
	if r.Until == 0 || s.view.Level() < iam.ExpiredRequestLevel {
		return false
	}
	return r.Status == iam.RequestPending && r.Until <= s.clock() || r.Status == iam.RequestWithdrawn && r.Until <= r.Changed
}

func (s *step) requestsOf(account iam.AccountID, user iam.UniqueID) func(yield func(*iam.AccessRequest) bool) {
	return func(yield func(*iam.AccessRequest) bool) {
		for r := range s.view.AccessRequests(account, string(user)+"/") {
			if r.UserID != user || !yield(r) {
				return
			}
		}
	}
}

// renameRequests updates the user name in the requests of a user.
func (s *step) renameRequests(u *iam.User, name string) {
	for r := range s.requestsOf(u.Account, u.RequesterID()) {
		renamed := *r
		renamed.User = name
		s.put(iam.Change{AccessRequest: &renamed})
	}
}

func (s *step) dropRequests(u *iam.User) {
	for r := range s.requestsOf(u.Account, u.RequesterID()) {
		s.delete(iam.TableAccessRequests, r.Account, r.Key())
	}
}

func (s *step) putApprovers(c iam.PutApprovers) *iam.Error {
	a := c.Approvers
	if _, wrong := policy.NewGrant(a.Bucket, a.Prefix, []string{"read"}); wrong != nil {
		return iam.Errorf(iam.ValidationError, "The %w.", wrong)
	}
	_, known := s.view.Approvers(a.Account, a.Place())
	switch {
	case a.Prefix != "" && !strings.HasSuffix(a.Prefix, "/"):
		return iam.Errorf(iam.ValidationError, "The folder %q does not end with a slash.", a.Prefix)
	case len(a.Who) > maxApprovers:
		return tooMany("ApproversPerBucket", maxApprovers)
	case len(a.Who) > 0:
		s.put(iam.Change{Approvers: &a})
	case known:
		s.delete(iam.TableApprovers, a.Account, a.Place())
	}
	return nil
}
