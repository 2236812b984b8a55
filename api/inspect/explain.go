package inspect

import (
	"fmt"
	"slices"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// checkInquiry completes a request that is to be explained, and rejects one that names no action or resource.
func checkInquiry(c *call.Call, q *v1.Inquiry) error {
	if q.Action == "" || q.Resource == "" {
		return iam.Errorf(iam.InvalidInput, "Specify both action (such as \"s3:GetObject\") and resource (such as \"s3://photos/a.jpg\", an ARN or \"*\").")
	}
	resource, err := policy.ResourceNamed(q.Resource)
	if err != nil {
		return iam.Errorf(iam.InvalidInput, "The resource %w.", err)
	}
	q.Resource = resource
	for _, group := range q.Unknown {
		if group != v1.UnknownRequest && group != v1.UnknownSession {
			return iam.Errorf(iam.InvalidInput, "The list unknown has %q; it accepts %s and %s.", group, v1.UnknownRequest, v1.UnknownSession)
		}
	}
	warnAction(c, q.Action)
	return nil
}

// Explain returns the reasons for the decision on a request under the current policies of a user, a role or an access key, including
// all that restricts the key. It needs the permission to simulate that principal's policies. A service account is explained to its own
// user, who needs no permission, and to callers who can read its policy.
func Explain(c *call.Call, in *v1.Question) (*v1.Explanation, error) {
	asked := &v1.Inquiry{Action: in.Action, Resource: in.Resource, Context: in.Context, Unknown: in.Unknown}
	if err := checkInquiry(c, asked); err != nil {
		return nil, err
	}
	who, at, found, err := findExplained(c, in)
	if err != nil {
		return nil, err
	}
	if err := mayExplain(c, who, at); err != nil {
		return nil, err
	}
	if !found || who.ServiceAccount != nil && !shown(c, who.ServiceAccount) {
		return nil, iam.Errorf(iam.NoSuchEntity, "There is no such user, role or access key in account %s, or the key belongs to another user's service account. Only that user can explain its requests, unless the setting manage_service_accounts is true.", c.Caller.Account)
	}
	if err := addSupplied(&who.Policies, in.Policies, in.BucketPolicy); err != nil {
		return nil, err
	}
	x := answerTo(c, who, asked)
	reconsiderConnection(c, x, who, asked)
	x.Credential = entity.DescribeCredential(c, who)
	x.Grants = describeNearGrants(c, who, x)
	if x.Fault != "" {
		denyRejected(x, who)
		return x, nil
	}
	policies, r, _ := prepareRequest(c, who, asked)
	x.MissingContext = missingKeys(policies, r)
	if x.Effect == authz.Deny.String() && len(in.Unknown) == 0 {
		missing := findSessionFacts(who, policies, *r, *asked)
		if in.Role != "" {
			missing = append(missing, findAllowingGroups(c, who.Role, policies, r, asked)...)
		}
		if len(missing) > 0 {
			x.Explanation = leaveOpen(x.Explanation, missing...)
		}
	}
	if x.By != nil {
		x.PolicyType = policyTypes[x.Decision.Layer]
	}
	noteFilePermissions(c, x)
	return x, nil
}

// reconsiderConnection corrects a denial, and qualifies an Allow, that results from an omitted address or transport. Real requests
// have both.
func reconsiderConnection(c *call.Call, x *v1.Explanation, who *authz.Identity, in *v1.Inquiry) {
	if x.Effect == authz.Need.String() || x.Fault != "" {
		return
	}
	policies, r, hidden := prepareRequest(c, who, in)
	switch open := explainRequest(c, policies, r, hidden, findUnknownOrConnection(in)); {
	case x.Effect == authz.Allow.String():
		x.DependsOn = open.Missing
	case open.Effect == authz.Need.String():
		x.Explanation = leaveOpen(x.Explanation, open.Missing...) // its layers show the values that the policies expect
	case x.Explicit:
		x.Explanation = open // names a cause that holds for every connection
	}
}

// findExplained is subject for a question that can also name a group.
func findExplained(c *call.Call, in *v1.Question) (who *authz.Identity, at call.Target, found bool, err error) {
	switch {
	case in.AccessKeyID != "" && (len(in.Policies) > 0 || in.BucketPolicy != ""):
		return nil, at, false, iam.Errorf(iam.InvalidParameterCombination, "The fields policies and bucket_policy need a user, group or role.")
	case in.Group == "":
		return subject(c, in.User, in.Role, in.AccessKeyID)
	case in.User != "" || in.Role != "" || in.AccessKeyID != "":
		return nil, at, false, iam.Errorf(iam.InvalidParameterCombination, "Specify exactly one of user, group, role and access_key_id.")
	}
	g, found := c.View.Group(c.Caller.Account, in.Group)
	if found {
		who = groupIdentity(c, entity.OfGroup(g))
		who.User = &iam.User{} // a member without a name
	}
	return who, entity.RefTarget(c, iam.Ref{Account: c.Caller.Account, Kind: iam.KindGroup, Name: in.Group}), found, nil
}

// findSessionFacts returns what could allow a denied request in a session of the role or LDAP user: the session's tags, or its name.
func findSessionFacts(who *authz.Identity, policies authz.Policies, r authz.Request, in v1.Inquiry) (missing []string) {
	if access.HasSessionTags(who) {
		in.Unknown = []string{v1.UnknownSession}
		missing = authz.ExplainPartial(policies, &r, findUnknownOrConnection(&in)).Missing
	}
	if policies.Resource == nil {
		return missing
	}
	for _, r.Principal = range access.FindSessions(who, access.ScopeOf(policy.Resource, policies.Resource.Document).Sessions) {
		if authz.ExplainPartial(policies, &r, findUnknownOrConnection(&in)).Decision.Effect != authz.Deny {
			missing = append(missing, "whether the caller is "+string(r.Principal.ARN))
		}
	}
	return missing
}

// findAllowingGroups returns a fact if a mapped group would allow a denied request in a session of the role. It names no group,
// because the caller may lack the permission to inspect groups.
func findAllowingGroups(c *call.Call, role *iam.Role, policies authz.Policies, r *authz.Request, in *v1.Inquiry) []string {
	own, reader := policies.Identity, authz.NewReader()
	reader.Open = findUnknownOrConnection(in)
	for _, mapped := range c.View.MappingsOf(role) {
		if g, ok := c.View.Group(role.Account, mapped.Group); ok {
			policies.Identity = slices.Concat(own, entity.PoliciesOfGroup(c, entity.OfGroup(g)).At(c.Now))
			if reader.Read(policies).Weigh(r).Effect != authz.Deny {
				return []string{"the mapped groups of the SSO user"}
			}
		}
	}
	return nil
}

// shown reports whether the caller sees the policy of a service account.
func shown(c *call.Call, s *iam.ServiceAccount) bool {
	return entity.Owns(c, s) || entity.CanSeeDetails(c, s) && c.Allows(authz.NewReader().Read(c.Caller.Policies), "doorward:GetServiceAccount", entity.UserTarget(c, s.Parent).ARN)
}

// answerTo explains how a principal's request is decided.
func answerTo(c *call.Call, who *authz.Identity, in *v1.Inquiry) *v1.Explanation {
	policies, r, hidden := prepareRequest(c, who, in)
	if r.ResourceAccount != "" && r.ResourceAccount != c.Caller.Account {
		c.Warnings = append(c.Warnings, fmt.Sprintf("The bucket %s is not in account %s, so its bucket policy must also allow the request. The cluster operator assigns buckets to accounts.", entity.BucketOf(in.Resource), c.Caller.Account))
	}
	fault := ""
	if why := who.Refused(c.Now); why != authz.NoFault {
		fault = why.String()
	}
	return &v1.Explanation{Explanation: explainRequest(c, policies, r, hidden, findUnknown(in)), Fault: fault, Index: c.ResponseIndex()}
}

// prepareRequest returns the request of a query with its policies. The stored bucket policy applies unless the identity has another.
// hidden is set if the caller cannot see the stored one.
func prepareRequest(c *call.Call, who *authz.Identity, in *v1.Inquiry) (policies authz.Policies, r *authz.Request, hidden bool) {
	r = &authz.Request{Principal: who.Principal, Action: in.Action, Resource: in.Resource, Context: &authz.Context{}}
	policies = who.Policies
	if record := bucket.VisibleBucket(c, in.Resource); record != nil {
		r.ResourceAccount = record.Account
		hidden = policies.Resource == nil && !bucket.SeesBucket(c, record)
		if policies.Resource == nil && record.Policy != "" {
			policies.Resource = &authz.Policy{Name: "policy of bucket " + record.Name, Document: record.Policy}
		}
	}
	supposed(c, r)
	who.Describe(r.Context)
	for name, values := range in.Context {
		if key, known := policy.KeyOf(name); len(values) == 1 && !(known && key.Info().Multi) {
			r.Context.SetStated(name, values[0])
		} else {
			r.Context.SetNamedList(name, values)
		}
	}
	return policies, r, hidden
}

// supposed sets the condition keys of a request that is not said to be another: it is made now, and the
// bucket's owner is known.
func supposed(c *call.Call, r *authz.Request) {
	c.DescribeCommon(r.Context)
	if r.ResourceAccount != "" && entity.BucketOf(r.Resource) != "" {
		r.Context.SetOwner(r.ResourceAccount)
	}
}

// warnAction warns that a question is about an action that there is none of: an answer would be about
// patterns that happen to match it.
func warnAction(c *call.Call, action string) {
	if err := policy.CheckAction(action); err != nil {
		c.Warnings = append(c.Warnings, err.Error())
	}
}

// mayExplain checks the permission to have a principal's policies explained.
func mayExplain(c *call.Call, who *authz.Identity, at call.Target) error {
	if who != nil && who.ServiceAccount != nil && entity.Owns(c, who.ServiceAccount) {
		return c.CheckNoDeny("doorward:GetServiceAccount", c.Caller.ARN)
	}
	return c.Need("iam:SimulatePrincipalPolicy", at)
}

// subject returns the principal of a query, and the resource on which the query needs a permission. That permission is checked first,
// so that a caller without it cannot learn whether the principal exists.
func subject(c *call.Call, user, role string, key iam.AccessKeyID) (who *authz.Identity, at call.Target, found bool, err error) {
	ref := iam.Ref{Account: c.Caller.Account, Kind: iam.KindUser, Name: user}
	switch {
	case user != "" && role == "" && key == "":
	case role != "" && user == "" && key == "":
		ref.Kind, ref.Name = iam.KindRole, role
	case key != "" && user == "" && role == "":
		who, at, found = holder(c, key)
		return who, at, found, nil
	default:
		return nil, at, false, iam.Errorf(iam.InvalidParameterCombination, "Specify exactly one of user, role and access_key_id.")
	}
	who, found = authz.ResolveRef(c.View, ref)
	return who, entity.RefTarget(c, ref), found, nil
}

// holder is who has an access key of the caller's account.
func holder(c *call.Call, id iam.AccessKeyID) (*authz.Identity, call.Target, bool) {
	owner := iam.Ref{}
	if key, ok := c.View.AccessKey(id); ok {
		owner = key.Owner
	} else if s, ok := c.View.Session(id); ok {
		owner = s.Parent
	}
	if owner.Account != c.Caller.Account {
		return nil, call.Target{ARN: "*"}, false
	}
	who, found := authz.Resolve(c.View, id)
	return who, entity.RefTarget(c, owner), found
}
