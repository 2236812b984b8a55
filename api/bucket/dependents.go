package bucket

import (
	"errors"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// maxDependents is the number of links and approvers that one log entry deletes.
const maxDependents = 250

// deleteDependents deletes the links and approvers of a bucket that a gateway has deleted, and denies its pending access requests, so
// that they do not apply to a new bucket with the same name. It also deletes its measured size, which would keep it in the list of
// buckets. It precedes the deletion of the record, whose policy may be what allows the call. Grants remain, because scripts recreate buckets.
func deleteDependents(c *call.Call, asked *s3.Result) error {
	if state := c.HTTP.Header.Get(stateHeader); state != "deleted" && state != "missing" || !isWitnessed(c) {
		return nil
	}
	for {
		err := c.ProposeAsSeen(func() (iam.Command, error) {
			b := BucketNamed(c, asked.Bucket)
			if authorizeCall(c, asked, b) != nil || checkDeletion(c, b) != nil {
				return nil, ErrNoChange // the next step reports a denial
			}
			deletions := append(listDependents(c.View, &b.Bucket), denyPendingRequests(c, &b.Bucket)...)
			if len(deletions) == 0 {
				c.Node.ForgetStored(b.Name)
				return nil, ErrNoChange
			}
			return iam.Batch{Commands: deletions}, nil
		})
		switch {
		case errors.Is(err, ErrNoChange):
			return nil
		case errors.Is(err, &iam.Error{Code: iam.NoSuchEntity}): // a link was deleted concurrently
			err = c.Pin(true)
		}
		if err != nil {
			return err
		}
	}
}

// listDependents returns the commands that delete the first links and approvers of a bucket. A link can belong to any account.
func listDependents(v *state.View, b *iam.Bucket) (deletions []iam.Command) {
	for a := range v.ApproversIn(b.Account, b.Name) {
		if a.Bucket == b.Name && len(deletions) < maxDependents {
			deletions = append(deletions, iam.PutApprovers{Approvers: iam.Approvers{Account: a.Account, Bucket: a.Bucket, Prefix: a.Prefix}})
		}
	}
	for s := range v.ServiceAccounts("") {
		if len(deletions) == maxDependents {
			break
		}
		if s.IsLink() && strings.Contains(s.Policy, b.Name) && policy.LinkedBucket(s.Policy) == b.Name {
			deletions = append(deletions, iam.DeleteServiceAccount{ServiceAccount: s.Ref()})
		}
	}
	return deletions
}

// denyPendingRequests returns the commands that deny the first pending access requests for a bucket.
func denyPendingRequests(c *call.Call, b *iam.Bucket) (denials []iam.Command) {
	for r := range c.View.AccessRequests(b.Account, "") {
		if r.Bucket == b.Name && r.Status == iam.RequestPending && len(denials) < maxDependents {
			denied := *r
			denied.Status, denied.By, denied.Changed, denied.Answer = iam.RequestDenied, c.Caller.ARN, c.Now, "The bucket was deleted."
			denials = append(denials, iam.PutAccessRequest{Request: denied})
		}
	}
	return denials
}
