package inspect

import (
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// SeenBucket is a bucket that is visible to the caller, with the caller's permissions on it.
type SeenBucket struct {
	Name    string
	Created string     // empty if unknown
	Actions []string   // allowed for at least some of the caller's requests
	Stored  iam.Stored // zero if unknown, or if the caller cannot list the bucket
}

// AnyBucket represents buckets that do not exist yet.
const AnyBucket = "*"

// SeenBuckets returns the account's buckets that ListBuckets shows to the caller, each with the subset of actions that is allowed
// on it. The first entry is [AnyBucket], with the actions that need no existing bucket. A caller who cannot list buckets gets nil.
func SeenBuckets(c *call.Call, actions []string) ([]SeenBucket, error) {
	s, on := newBucketEvaluator(c), actionUses(actions)
	s.setBucket(&iam.Bucket{Name: AnyBucket, Account: c.Caller.Account})
	if s.decide(access.Shows[0].Action, "*") == authz.Deny {
		return nil, nil
	}
	all := []SeenBucket{{Name: AnyBucket, Actions: s.allowedActions([]access.Use{access.Shows[0], {Action: "s3:CreateBucket"}})}}
	for b, created := range ownBuckets(c) {
		if err := c.HTTP.Context().Err(); err != nil {
			return nil, err // the client has disconnected
		}
		s.setBucket(b)
		if len(s.allowedActions(access.Shows[:1])) == 0 || len(s.allowedActions(access.Shows[1:])) == 0 {
			continue
		}
		seen := SeenBucket{Name: b.Name, Created: created, Actions: s.allowedActions(on)}
		if m, known := c.Node.Stored(b.Name); known && m.Account == b.Account && s.decide("s3:ListBucket", "arn:aws:s3:::"+b.Name) == authz.Allow {
			seen.Stored = m
		}
		all = append(all, seen)
	}
	return all, nil
}

// serverHeader is the header in which a gateway lists its S3 server's buckets and their creation times. Any other client
// that sends it learns only its own permissions on the buckets that it named.
const serverHeader = "X-Doorward-Buckets"

// ownBuckets yields the buckets of the caller's account with their creation times: the S3 server's buckets if a gateway
// lists them, otherwise the buckets that have a record.
func ownBuckets(c *call.Call) iter.Seq2[*iam.Bucket, string] {
	return func(yield func(*iam.Bucket, string) bool) {
		told, is := c.HTTP.Header[serverHeader]
		if !is {
			for b := range c.View.BucketsWithin(c.Caller.Account, "") {
				if !yield(b, "") {
					return
				}
			}
			return
		}
		for entry := range strings.SplitSeq(strings.Join(told, ","), ",") {
			name, created, _ := strings.Cut(entry, "=")
			if b := bucket.BucketNamed(c, name); name != "" && b.Account == c.Caller.Account && !isClosed(c, &b, created) && !yield(&b.Bucket, created) {
				return
			}
		}
	}
}

// isClosed reports whether gateways deny access to a bucket, because it may be a tenant's and have lost its record in a restore.
func isClosed(c *call.Call, b *bucket.Bucket, created string) bool {
	if b.Recorded || c.Node.Forked == nil || !state.ClosesBuckets(c.View, c.Node.Forked()) {
		return false
	}
	at, err := time.Parse(time.RFC3339, created)
	return err != nil || at.Unix() >= c.Node.Forked().Go().Unix()
}

// actionUses pairs each S3 action with its resource: the bucket or its objects.
func actionUses(actions []string) (all []access.Use) {
	for _, a := range policy.S3Actions {
		if slices.Contains(actions, a.Name) {
			all = append(all, access.Use{Action: a.Name, On: map[policy.Level]string{policy.OnObject: "/*"}[a.Level]})
		}
	}
	return all
}

// bucketEvaluator evaluates S3 requests that the caller could make now, from its current connection.
type bucketEvaluator struct {
	*call.Call
	reader  *authz.Reader
	context *authz.Context

	bucket *iam.Bucket // the current bucket
	own    authz.Bundle
	action string // the action being evaluated
}

func newBucketEvaluator(c *call.Call) *bucketEvaluator {
	s := &bucketEvaluator{Call: c, reader: authz.NewReader(), context: c.Connection()}
	c.Caller.Describe(s.context)
	s.reader.Open = s.isUnresolved
	return s
}

// isUnresolved reports whether the value of a condition key is known only in an actual request.
func (s *bucketEvaluator) isUnresolved(key string) bool {
	name := strings.ToLower(key)
	if !slices.ContainsFunc(requestKeyPrefixes, func(begin string) bool { return strings.HasPrefix(name, begin) }) || !s3.Carries(s.action, key) {
		return false
	}
	value, _ := s.context.Lookup(key)
	return !value.Present
}

// requestKeyPrefixes are the prefixes of condition keys that describe a request or its resource, not the caller.
var requestKeyPrefixes = []string{"s3:", "aws:resourcetag/", "aws:requesttag/", "aws:tagkeys"}

func (s *bucketEvaluator) setBucket(b *iam.Bucket) {
	policies := s.Caller.Policies
	if b.Policy != "" {
		policies.Resource = &authz.Policy{Name: "policy of bucket " + b.Name, Document: b.Policy}
	}
	s.bucket, s.own = b, s.reader.Read(policies).On(b.Name)
	s.context.SetOwner(b.Account)
}

// allowedActions returns the actions that are allowed for at least some requests.
func (s *bucketEvaluator) allowedActions(uses []access.Use) (actions []string) {
	for _, use := range uses {
		if s.decide(use.Action, "arn:aws:s3:::"+s.bucket.Name+use.On) != authz.Deny {
			actions = append(actions, use.Action)
		}
	}
	return actions
}

func (s *bucketEvaluator) decide(action, resource string) authz.Effect {
	s.action = action
	return s.own.Weigh(&authz.Request{
		Principal: s.Caller.Principal, Action: action, Resource: resource, ResourceAccount: s.EvaluatedOwner(s.bucket.Account), Context: s.context,
	}).Effect
}
