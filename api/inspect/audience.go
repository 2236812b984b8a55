package inspect

import (
	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// audience evaluates the access of an account's principals to one resource. It skips the principals that no policy connects with the
// bucket, and evaluates one user of each class: users who are in the same relevant groups, and whom no relevant policy distinguishes.
type audience struct {
	*call.Call
	resource, bucket string
	record           *iam.Bucket
	question         *access.Question
	hidden           func(iam.Ref) bool

	bucketPolicy *access.Scope
	named        map[iam.ARN]bool // by the bucket policy
	uniform      bool             // the bucket policy and the service control policies are [access.Scope.Uniform]

	scopes  scopes
	groups  map[string]relevance
	classes map[string]*evaluation
	key     []byte // of the class that relateUser found last
}

// evaluation is the access of one principal, or of a class of users.
type evaluation struct {
	access  map[string]v1.Reach
	answers [access.Kinds]access.Answer
	sources []v1.Source // nil until needed
}

// relevance summarizes the scopes of some policies for the bucket.
type relevance struct {
	allows, covers bool
	personal       bool // a policy that covers the bucket may treat users differently
	hidden         bool // of a group: the caller is not allowed to see it
}

func newAudience(c *call.Call, name string) (*audience, error) {
	resource, err := policy.ResourceNamed(name)
	if err != nil {
		return nil, iam.Errorf(iam.InvalidInput, "The resource %w.", err)
	}
	a := &audience{
		Call: c, resource: resource, bucket: entity.BucketOf(resource), record: bucket.VisibleBucket(c, resource),
		hidden: entity.Hidden(c, "iam:SimulatePrincipalPolicy"), bucketPolicy: &access.Scope{Uniform: true},
		named: map[iam.ARN]bool{}, scopes: scopes{}, groups: map[string]relevance{}, classes: map[string]*evaluation{},
	}
	if a.question, err = access.New(resource, a.record); err != nil {
		return nil, iam.Errorf(iam.InvalidInput, "The resource %w; name a bucket, such as s3://photos or s3://photos/2026/.", err)
	}
	if a.record != nil && a.record.Policy != "" {
		a.bucketPolicy = access.ScopeOf(policy.Resource, a.record.Policy)
	}
	for _, arn := range a.bucketPolicy.Principals {
		a.named[arn] = true
	}
	a.uniform = a.bucketPolicy.Uniform
	if root, ok := authz.ResolveRef(c.View, iam.Ref{Account: c.Caller.Account, Kind: iam.KindRoot}); ok {
		for _, level := range root.Policies.ServiceControl {
			for _, p := range level {
				a.uniform = a.uniform && access.ScopeOf(policy.ServiceControl, p.Document).Uniform
			}
		}
	}
	return a, nil
}

// relevanceOf returns the relevance of the policies that a user or group itself has.
func (a *audience) relevanceOf(e entity.Holder) (r relevance) {
	for _, p := range entity.PoliciesOfGroup(a.Call, e) {
		if scope := a.scopes.of(p.Document); scope.Covers(a.bucket) {
			r.covers, r.allows, r.personal = true, r.allows || scope.Allows(a.bucket), r.personal || !scope.Uniform
		}
	}
	return r
}

func (a *audience) groupRelevance(name string) relevance {
	r, known := a.groups[name]
	if known {
		return r
	}
	if g, ok := a.View.Group(a.Caller.Account, name); ok {
		r = a.relevanceOf(entity.OfGroup(g))
		r.hidden = r.allows && a.hidden(g.Ref())
	}
	a.groups[name] = r
	return r
}

// relation is how a principal is connected with the bucket.
type relation struct {
	direct   bool // by its own policy, its role, a bucket policy that names it, or a group that the caller cannot see
	member   bool // by a group
	hasClass bool // [audience.key] identifies the class
}

func (a *audience) relateUser(u *iam.User) (r relation) {
	var own relevance
	if len(u.Attached)+len(u.AttachedUntil)+len(u.Inline) > 0 {
		own = a.relevanceOf(entity.OfUser(u))
	}
	role, _, _ := u.SignInRole()
	r.direct = own.allows || role.Name != "" || len(a.named) > 0 && a.named[u.ARN()]
	if u.DN != "" && a.named[iam.ARN("arn:aws:sts::"+string(u.Account)+":federated-user/"+u.Name)] {
		r.direct = true
	}
	r.hasClass = a.uniform && !r.direct && !own.covers && u.Boundary == "" && u.Status == iam.Active &&
		len(u.DenyGroups)+len(u.DenyUsers) == 0 && u.DisabledAs == ""
	a.key = a.key[:0]
	for _, name := range u.MemberOf() {
		g := a.groupRelevance(name)
		if !g.covers {
			continue
		}
		a.key = append(append(a.key, name...), ' ')
		expires := iam.ExpiresOf(u.GroupsUntil, name)
		r.hasClass = r.hasClass && !g.personal && expires == 0
		if g.allows && (expires == 0 || expires > a.Now) {
			r.direct, r.member = r.direct || g.hidden, true
		}
	}
	return r
}

// relate returns a principal's relation. A service account has that of its user. It is also direct if its own policy allows
// access, and it is a link or its user has no access through a group.
func (a *audience) relate(x *accessor) relation {
	switch {
	case x.user != nil:
		return a.relateUser(x.user)
	case x.ref.Kind == iam.KindGroup:
		return relation{direct: a.groupRelevance(x.Name).allows}
	case x.serviceAccount == nil:
		return relation{direct: true}
	}
	var r relation
	if u, ok := a.View.User(x.ref.Account, x.User); ok {
		r = a.relateUser(u)
	}
	allows := x.serviceAccount.Policy != "" && a.scopes.of(x.serviceAccount.Policy).Allows(a.bucket)
	return relation{direct: r.direct || allows && (!r.member || x.serviceAccount.IsLink()), member: r.member}
}

// evaluate sets a principal's access, which is empty if no statement allows any. It reports whether policies had to be evaluated.
// r must be the result of the last call of relate.
func (a *audience) evaluate(x *accessor, r relation) (evaluated bool) {
	if !r.direct && !r.member && !a.bucketPolicy.General {
		return false
	}
	if r.hasClass {
		x.evaluation = a.classes[string(a.key)]
	}
	if evaluated = x.evaluation == nil; evaluated {
		answers := a.answer(x.ref)
		x.evaluation = &evaluation{access: describeAccess(answers), answers: answers}
		if a.record != nil && !bucket.SeesBucket(a.Call, a.record) {
			leaveToHiddenPolicy(x.evaluation.access)
		}
	}
	if evaluated && r.hasClass {
		a.classes[string(a.key)] = x.evaluation
	}
	x.Access = x.evaluation.access
	return evaluated
}

func (a *audience) answer(ref iam.Ref) (none [access.Kinds]access.Answer) {
	if ref.Kind == 0 {
		return a.question.OfEveryone()
	}
	who := resolveIdentity(a.Call, ref)
	if who == nil || who.Refused(a.Now) != authz.NoFault {
		return none
	}
	return evaluateQuestion(a.question, ref, a.scopes.narrow(who, a.bucket))
}

// listMembers returns the first active members of a group that the caller can see, and their number.
func (a *audience) listMembers(group string) (first []string, count int) {
	for u := range a.View.MembersOf(a.Caller.Account, group) {
		if expires := iam.ExpiresOf(u.GroupsUntil, group); u.Status != iam.Active || expires != 0 && expires <= a.Now || a.hidden(u.Ref()) {
			continue
		}
		if count++; count <= v1.MembersShown {
			first = append(first, u.Name)
		}
	}
	return first, count
}
