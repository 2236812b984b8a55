package approval

import (
	"iter"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// requestable lists the kinds of access that users can request. Only an administrator can grant the others.
var requestable = []string{"read", "write", "delete"}

// Ask creates an access request for the caller. An identical pending request is not duplicated. A request with a different expiration
// or reason replaces the pending one.
func Ask(c *call.Call, in *v1.NewAccessRequest) (*v1.AccessRequest, error) {
	if !c.Caller.CanRequestAccess() {
		return nil, iam.Errorf(iam.AccessDenied, "Only users can request access: with their own access key, or signed in with SSO or LDAP. "+
			"Service accounts, assumed roles and sessions with a session policy cannot, nor can SSO users whose token has session tags or a source identity. Send the request as the user, or contact an administrator.")
	}
	wanted, err := parseGrant(in)
	if err != nil {
		return nil, err
	}
	if in.Expires.At != 0 && in.Expires.At <= c.Now {
		return nil, iam.Errorf(iam.ValidationError, "The expiration %s is in the past.", in.Expires.At.ISO())
	}
	r := &iam.AccessRequest{
		Account: c.Caller.Account, ID: c.NewName(), Bucket: wanted.Bucket, Prefix: wanted.Prefix, Access: wanted.Access,
		Until: in.Expires.At, Reason: in.Reason, Created: c.Now, Status: iam.RequestPending,
	}
	var pending *iam.AccessRequest
	err = c.Atomically(func() (err error) {
		pending, err = putPending(c, r)
		return err
	})
	if err != nil {
		return nil, err
	}
	if pending == r {
		sendNotice(c, r)
	}
	return answerOf(c, pending), nil
}

// putPending makes the caller the requester of r, and stores r. If the caller has an identical pending request, it returns that one
// instead of r.
func putPending(c *call.Call, r *iam.AccessRequest) (pending *iam.AccessRequest, err error) {
	u := c.Caller.User
	if u == nil {
		if u, err = entity.EnsureRequester(c); err != nil {
			return nil, err
		}
	}
	if err := c.CheckNoDenyOn("doorward:RequestAccess", call.Target{ARN: u.ARN(), Bucket: r.Bucket}); err != nil {
		return nil, err
	}
	r.UserID, r.User = u.RequesterID(), u.Name
	if before := findPending(c, r); before != nil {
		if before.Until == r.Until && before.Reason == r.Reason {
			return before, nil
		}
		replaced := *before
		replaced.Status, replaced.By, replaced.Changed = iam.RequestWithdrawn, c.Caller.ARN, c.Now
		if err := c.Propose(iam.PutAccessRequest{Request: replaced}); err != nil {
			return nil, err
		}
	}
	return r, c.Propose(iam.PutAccessRequest{Request: *r})
}

// findPending returns the user's pending request for the same access, or nil.
func findPending(c *call.Call, r *iam.AccessRequest) *iam.AccessRequest {
	for old := range requestsOf(c, r) {
		if old.Status == iam.RequestPending && old.Bucket == r.Bucket && old.Prefix == r.Prefix && slices.Equal(old.Access, r.Access) {
			return old
		}
	}
	return nil
}

// requestsOf yields all access requests of the user who made r.
func requestsOf(c *call.Call, r *iam.AccessRequest) iter.Seq[*iam.AccessRequest] {
	return func(yield func(*iam.AccessRequest) bool) {
		for old := range c.View.AccessRequests(r.Account, string(r.UserID)+"/") {
			if old.UserID != r.UserID || !yield(old) {
				return
			}
		}
	}
}

func parseGrant(in *v1.NewAccessRequest) (policy.Grant, error) {
	path, named := strings.CutPrefix(in.Resource, "s3://")
	if !named {
		return policy.Grant{}, iam.Errorf(iam.InvalidInput, "The resource %q is neither a bucket nor a folder, such as s3://photos and s3://photos/2026/.", in.Resource)
	}
	for _, word := range in.Access {
		if !slices.Contains(requestable, word) {
			return policy.Grant{}, iam.Errorf(iam.ValidationError, "Access %q cannot be requested: choose one or more of %s. Only an administrator can grant other access.", word, strings.Join(requestable, ", "))
		}
	}
	bucket, prefix, _ := strings.Cut(path, "/")
	if prefix != "" && !strings.HasSuffix(prefix, "/") {
		return policy.Grant{}, iam.Errorf(iam.ValidationError, "You can request access only to a bucket or a folder. Specify s3://%s/ if that is a folder, or s3://%s if it is a file.", path, path[:strings.LastIndexByte(path, '/')+1])
	}
	wanted, err := policy.NewGrant(bucket, prefix, in.Access)
	if err != nil {
		return wanted, iam.Errorf(iam.ValidationError, "The %w.", err)
	}
	return wanted, nil
}
