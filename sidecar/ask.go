package sidecar

import (
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// This file contains every query to the policy engine. Each query names the resource's owner,
// because cross-account access needs more than the caller's own policies.

// question is the reusable storage for one query.
type question struct{ authz.Request }

// ask evaluates the caller's policies and the resource's policy for one action, with the current
// context. place is the action's index in authz.
func (i *inquiry) ask(answer *authz.Decision, action string, place uint8, resource string, owner iam.AccountID, policy *authz.BucketPolicy) {
	q := &i.question.Request
	q.Action, q.Place, q.Resource, q.ResourceAccount, q.Context = action, place, resource, owner, &i.context
	switch {
	case owner == "":
		*answer = authz.Decision{Effect: authz.Deny, Statement: -1}
		return
	case i.who == nil:
		q.Principal = authz.Principal{}
		noPolicies.DecideTo(answer, q, policy)
		return
	}
	q.Principal = i.who.identity.Principal
	i.who.policies.all.DecideTo(answer, q, policy)
	if answer.Effect != authz.Allow || i.listing { // otherwise recordAccess follows, once the whole request is allowed
		i.recordUse(action, answer.Effect == authz.Allow && strings.EqualFold(action, s3.ListAllMyBuckets.Name()))
	}
}

// askOpenDenies repeats the last query, and returns the facts on which its Deny statements depend.
func (i *inquiry) askOpenDenies(policy *authz.BucketPolicy) authz.Facts {
	policies := noPolicies
	if i.who != nil {
		policies = i.who.policies.all
	}
	return policies.OpenDenies(&i.question.Request, policy)
}

// isPublic reports whether the bucket policy allows a need to every anonymous caller who uses TLS. Every other condition is
// left open, because an ACL has no conditions.
func (i *inquiry) isPublic(n *s3.Need, b *bucket) bool {
	i.context.Reset()
	i.context.Leave(authz.AllFacts | authz.OtherKeys)
	i.context.Set(policy.SecureTransport, "true")
	i.context.SetOwner(b.owner)
	var answer authz.Decision
	noPolicies.DecideTo(&answer, &authz.Request{Action: n.Action.Name(), Resource: n.Resource, ResourceAccount: b.owner, Context: &i.context}, b.policy)
	return answer.Allowed()
}

// askNamedBuckets repeats an implicitly denied s3:ListAllMyBuckets for each bucket that the caller's policies name for that
// action, if the S3 server filters the list. The first Allow replaces the answer.
func (i *inquiry) askNamedBuckets(answer *authz.Decision, owner iam.AccountID) {
	if !i.request.FiltersBuckets || i.who == nil || answer.Effect != authz.Deny || answer.Explicit {
		return
	}
	action := &asked[s3.ListAllMyBuckets]
	for _, path := range authz.NewReader().Read(i.who.identity.Policies).Paths(&i.question.Request) {
		name := exampleOf(path)
		if name == "" || strings.Contains(name, "/") {
			continue
		}
		var one authz.Decision
		i.ask(&one, action.name, action.place, "arn:aws:s3:::"+name, owner, nil)
		if one.Effect == authz.Allow {
			*answer = one
			return
		}
	}
}

// exampleOf returns a string that a pattern matches.
func exampleOf(pattern policy.Pattern) string {
	var text strings.Builder
	for _, part := range pattern {
		if part.Kind == policy.Literal {
			text.WriteString(part.Text)
		} else {
			text.WriteByte('*')
		}
	}
	return text.String()
}

// askHalves repeats the query for an S3 server that stores and evaluates bucket policies itself. own is the
// decision of the caller's own policies. limit, if limited is true, is the decision of the policies that also restrict
// a bucket policy's grant. Both are evaluated as if the resource belonged to the caller's account.
func (i *inquiry) askHalves() (own, limit authz.Decision, limited bool) {
	q, p := i.question.Request, &i.who.policies
	q.ResourceAccount = q.Principal.Account
	p.own.DecideTo(&own, &q, nil)
	if p.limit == nil {
		return own, authz.Decision{}, false
	}
	q.Principal.Type = authz.User // the limit is evaluated alone, as if it were a user's policy
	p.limit.DecideTo(&limit, &q, nil)
	return own, limit, true
}
