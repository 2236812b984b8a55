package inspect

import (
	"maps"
	"strings"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/nodeapi"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Like all routes below /v1/caller, these need no permission. They must therefore reveal nothing about other
// principals, such as the principals and statements of a bucket policy.

// ExplainCaller explains how a request of the caller would be evaluated.
func ExplainCaller(c *call.Call, in *v1.Inquiry) (*v1.Explanation, error) {
	if err := checkInquiry(c, in); err != nil {
		return nil, err
	}
	for name := range in.Context {
		if !isRequestKey(name) {
			return nil, iam.Errorf(iam.InvalidInput, "The condition key %q does not describe the request. Specify only request keys, such as aws:SourceIp or s3:prefix; the other keys come from the caller's identity.", name)
		}
	}
	x := answerTo(c, c.Caller.Identity, in)
	reconsiderConnection(c, x, c.Caller.Identity, in)
	noteFilePermissions(c, x)
	x.Credential = entity.DescribeCredential(c, c.Caller.Identity)
	for i := range x.Layers {
		if l := &x.Layers[i]; l.Layer == authz.ResourceLayer.String() {
			l.Near, l.More, l.Statements = nil, 0, 0
			l.Hidden = true
		}
	}
	x.Grants = describeNearGrants(c, c.Caller.Identity, x)
	return x, nil
}

// isRequestKey reports whether a condition key describes the request rather than the caller.
func isRequestKey(name string) bool {
	key, known := policy.KeyOf(name)
	return groupOf(name) == v1.UnknownRequest || known && (key < policy.UserID || key == policy.RequestedRegion || strings.HasPrefix(key.Info().Name, "s3:"))
}

// ListCallerRefused lists the caller's most recent denied requests from all sidecars.
func ListCallerRefused(c *call.Call) (*v1.OwnRefused, error) {
	limit := v1.Limit.In(c.Form, call.DefaultItems)
	all, mine := c.Node.RecentDenials(c.Context, c.Caller.Account), ownDenialFilter(c)
	answer := &v1.OwnRefused{Requests: []v1.RefusedRequest{}, Complete: len(all.SilentNodes)+len(all.Silent) == 0}
	alike := map[nodeapi.Refusal]uint64{}
	for _, r := range all.Requests {
		if len(answer.Requests) == limit {
			break
		}
		if !mine(&r) {
			continue
		}
		r.Number, r.Sidecar = 0, "" // these would reveal the cluster's layout and other callers' activity
		alike[r]++
		r.Number = alike[r]
		answer.Requests = append(answer.Requests, describeOwnDenial(c, &r))
	}
	return answer, nil
}

// ownDenialFilter returns a predicate for the caller's denied requests. For a user, it matches all keys, sessions and service
// accounts. For other callers it matches only the current credentials, because the caller of AssumeRole chooses the session name, and
// a third party may hold a restricted session. An SSO or LDAP session also matches the service accounts that it manages.
func ownDenialFilter(c *call.Call) func(r *nodeapi.Refusal) bool {
	u := c.Caller.User
	if u == nil || c.Caller.ServiceAccount != nil || entity.IsRestricted(c.Caller.Identity) {
		canList := c.HasNoDeny(authz.NewReader().Read(c.Caller.Policies), "doorward:ListServiceAccounts")
		return func(r *nodeapi.Refusal) bool {
			return r.AccessKey == c.Caller.KeyID && r.Principal == c.Caller.ARN || canList && managesSigner(c, r)
		}
	}
	arn := u.ARN()
	return func(r *nodeapi.Refusal) bool {
		return r.Account == u.Account && (r.Principal == arn || r.Parent == arn) && r.Time >= u.Created // excludes an earlier user with the same name
	}
}

// managesSigner reports whether a request was signed by a service account that the caller manages as its own.
func managesSigner(c *call.Call, r *nodeapi.Refusal) bool {
	s, ok := c.View.ServiceAccount(r.AccessKey)
	return ok && r.Account == s.Account && r.Time >= s.Created && entity.Owns(c, s)
}

func describeOwnDenial(c *call.Call, r *nodeapi.Refusal) v1.RefusedRequest {
	x := describeDenial(c, r)
	x.Allow, x.Undetermined = nil, nil
	maps.DeleteFunc(x.Conditions, isStoredTag)
	if r.AccessKey == c.Caller.KeyID && isExplainable(c, r) { // also for a service account, whose policy only its user can read
		x.Explain = recordedQuery(r)
	}
	if x.Explain == nil {
		return x
	}
	if r.AccessKey != c.Caller.KeyID && !hasCallersPermissions(c, x.Credential) {
		x.Explain = nil
		return x
	}
	if r.AccessKey != c.Caller.KeyID && ancestry.IsSession(r.AccessKey) {
		x.Explain.Unknown = []string{v1.UnknownRequest, v1.UnknownSession}
	}
	maps.DeleteFunc(x.Explain.Context, isStoredTag)
	x.Explain.User, x.Explain.Role, x.Explain.AccessKeyID = "", "", ""
	return x
}

// hasCallersPermissions reports whether the caller's policies explain a request with another credential of the same user. An SSO
// or LDAP session can have other permissions than its service accounts.
func hasCallersPermissions(c *call.Call, other *v1.Credential) bool {
	if other == nil || other.Restricted || c.Caller.User == nil {
		return false
	}
	return other.State == v1.CredentialActive || other.State == v1.CredentialDeleted
}

// isStoredTag reports whether a condition is a tag of an object or bucket, which a denied caller may not be allowed to read.
func isStoredTag(key string, _ []string) bool {
	family, _, isTag := policy.TagOf(key)
	return isTag && family != policy.RequestTag && family != policy.S3RequestObjectTag
}
