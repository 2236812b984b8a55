package inspect

import (
	"maps"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// GetCaller returns the caller's identity and administrative permissions, so that a client can hide
// the actions that would be denied.
func GetCaller(c *call.Call) (*v1.Caller, error) {
	answer := &v1.Caller{
		ARN: c.Caller.ARN, Account: c.Caller.Account, AccountName: c.OwnAccount().Name, Operator: c.Operator(), Kind: credentialKind(c.Caller.Identity).String(),
		Permissions: []string{}, Endpoints: c.Node.Endpoints, S3: c.Node.S3,
	}
	switch {
	case c.Caller.User != nil:
		answer.User = c.Caller.User.Name
		if c.Caller.ServiceAccount == nil {
			answer.SecretKeyID = entity.SecretKeyID(c, c.Caller.User.Ref())
		}
	case c.Caller.Person():
		answer.Kind = "directory user"
	}
	own := authz.NewReader().Read(c.Caller.Policies)
	answer.Manages = entity.Self(c) != nil && c.HasNoDeny(own, "doorward:CreateServiceAccount")
	for _, action := range policy.Actions() {
		switch {
		case strings.HasPrefix(action, "s3:"), c.CheckReserved(action) != nil:
		case c.Allows(own, action, "*"), c.IsExemptForSettings(action):
			answer.Permissions = append(answer.Permissions, action)
		case allowsSome(c, own, action):
			answer.Partial = append(answer.Partial, action)
		}
	}
	return answer, nil
}

// credentialKind returns the kind of principal that signed the request, even for an operator who acts in another account.
func credentialKind(who *authz.Identity) iam.Kind {
	if who.Session != nil {
		return who.Session.Parent.Kind
	}
	return who.Key.Owner.Kind
}

// allowsSome reports whether the action is allowed on any resource that its statements name. A pattern matches itself.
func allowsSome(c *call.Call, own authz.Bundle, action string) bool {
	return slices.ContainsFunc(own.Paths(c.RequestFor(action, call.Target{ARN: "*"})), func(path policy.Pattern) bool {
		return c.Allows(own, action, iam.ARN("arn:aws:iam::"+string(c.Caller.Account)+":"+patternText(path)))
	})
}

// ListCallerBuckets lists the caller's access to buckets.
func ListCallerBuckets(c *call.Call) (*v1.OwnBuckets, error) {
	return listBucketAccess(c, iam.Ref{}, c.Caller.Identity)
}

// ListBucketsOf lists the bucket access of a user, group or role, with the sources of that access.
func ListBucketsOf(k iam.Kind) func(*call.Call) (*v1.OwnBuckets, error) {
	return func(c *call.Call) (*v1.OwnBuckets, error) {
		e, err := entity.Named(c, k)
		if err != nil {
			return nil, err
		}
		who := resolveIdentity(c, e.Ref)
		if who == nil {
			return nil, entity.NoSuch(k, e.Ref.Name)
		}
		return listBucketAccess(c, e.Ref, who)
	}
}

// BucketLister returns a function that lists the bucket names and patterns that a user can access. The function returns nothing
// unless the request has reach=true and the caller is allowed to simulate the policies of all principals.
func BucketLister(c *call.Call) func(*iam.User) []string {
	const permission = "iam:SimulatePrincipalPolicy"
	if c.Form["reach"] != "true" || !c.DecideUse(permission, call.Target{ARN: "*"}, nil).Allowed() {
		return func(*iam.User) []string { return nil }
	}
	reader, hidden := authz.NewReader(), entity.Hidden(c, permission)
	return func(u *iam.User) (names []string) {
		who := resolveIdentity(c, u.Ref())
		if who == nil || u.Status != iam.Active || hidden(u.Ref()) {
			return nil
		}
		for _, name := range namedBuckets(c, who) {
			if reaches, err := evaluateBucket(c, reader, name, u.Ref(), who); err == nil && hasAnyAccess(reaches) {
				names = append(names, name)
			}
		}
		return names
	}
}

// evaluateBucket returns a principal's access to the buckets that match a name or pattern.
func evaluateBucket(c *call.Call, reader *authz.Reader, name string, ref iam.Ref, who *authz.Identity) (answers [access.Kinds]access.Answer, err error) {
	question, err := access.With(reader, patternARN(name), findBucketRecord(c, name))
	if err != nil {
		return answers, err
	}
	return evaluateQuestion(question, ref, who), nil
}

// patternARN returns the ARN for a bucket name or pattern. A bucket named like the pattern represents the buckets that no other
// pattern matches.
func patternARN(name string) string { return "arn:aws:s3:::" + strings.Replace(name, "*", "**", 1) }

func findBucketRecord(c *call.Call, name string) *iam.Bucket {
	if strings.ContainsAny(name, "*?") {
		return nil
	}
	return entity.VisibleBucket(c, "arn:aws:s3:::"+name)
}

// listBucketAccess returns a principal's access to the buckets of namedBuckets. Unless ref is zero, it includes the sources.
func listBucketAccess(c *call.Call, ref iam.Ref, who *authz.Identity) (*v1.OwnBuckets, error) {
	answer := &v1.OwnBuckets{Buckets: []v1.BucketAccess{}}
	reader := authz.NewReader()
	who = who.At(c.Now)
	for _, name := range namedBuckets(c, who) {
		if err := c.HTTP.Context().Err(); err != nil {
			return nil, err // the client has disconnected
		}
		answers, err := evaluateBucket(c, reader, name, ref, who)
		if err != nil {
			return nil, err
		}
		reaches := describeAccess(answers)
		if len(reaches) == 0 {
			continue
		}
		one := v1.BucketAccess{Bucket: name, Access: reaches}
		if ref.Kind != 0 {
			source, err := newSources(c, patternARN(name), findBucketRecord(c, name))
			if err != nil {
				return nil, err
			}
			one.Sources = source.list(ref, who)
		}
		answer.Buckets = append(answer.Buckets, one)
	}
	return answer, nil
}

// namedBuckets returns the bucket names and patterns in a principal's policies, and the account's
// buckets that have a bucket policy.
func namedBuckets(c *call.Call, who *authz.Identity) []string {
	names := map[string]bool{}
	context := &authz.Context{}
	who.Describe(context)
	own := authz.NewReader().Read(who.Policies)
	for _, action := range policy.S3Actions {
		for _, path := range own.Paths(&authz.Request{Principal: who.Principal, Action: action.Name, Context: context}) {
			name, _, _ := strings.Cut(patternText(path), "/")
			names[name] = true
		}
	}
	for record := range c.View.BucketsWithin(c.Caller.Account, "") {
		if record.Policy != "" {
			names[record.Name] = true
		}
	}
	if who.Principal.Type == authz.Root {
		names["*"] = true
	}
	return slices.Sorted(maps.Keys(names))
}

// patternText formats a pattern in policy syntax.
func patternText(pattern policy.Pattern) string {
	var text strings.Builder
	for _, part := range pattern {
		switch part.Kind {
		case policy.Any:
			text.WriteByte('*')
		case policy.One:
			text.WriteByte('?')
		default:
			text.WriteString(part.Text)
		}
	}
	return text.String()
}
