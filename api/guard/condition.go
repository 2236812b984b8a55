package guard

import (
	"slices"
	"strconv"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Connection is how a request arrived. Empty fields are absent condition keys.
type Connection struct {
	Region, SourceIP, UserAgent, Referer string
	Secure                               bool

	// ClaimedIP and IsClaimedPlain describe the client that an untrusted peer reports, if any.
	ClaimedIP      string
	IsClaimedPlain bool
}

// Evaluate decides a request whose context describes the connection, and then for the claimed client. It returns the stricter
// decision. The context is not valid afterwards.
func (c Connection) Evaluate(parse func(policy.Kind, string) *policy.Document, policies authz.Policies, r *authz.Request) authz.Decision {
	d := authz.ReferenceBy(parse, policies, r)
	if c.ClaimedIP == "" && !c.IsClaimedPlain || Forbids(d) {
		return d
	}
	if c.ClaimedIP != "" {
		r.Context.Set(policy.SourceIP, c.ClaimedIP)
	}
	if c.IsClaimedPlain {
		r.Context.Set(policy.SecureTransport, "false")
	}
	if claimed := authz.ReferenceBy(parse, policies, r); Forbids(claimed) || d.Allowed() && !claimed.Allowed() {
		return claimed
	}
	return d
}

// Describe adds the condition keys of the connection and of the time.
func (c Connection) Describe(ctx *authz.Context, now iam.Time) {
	ctx.SetMoment(now)
	ctx.Set(policy.RequestedRegion, c.Region)
	ctx.Set(policy.ViaAWSService, "false")
	ctx.Set(policy.SecureTransport, strconv.FormatBool(c.Secure))
	if c.SourceIP != "" {
		ctx.Set(policy.SourceIP, c.SourceIP)
	}
	if c.UserAgent != "" {
		ctx.Set(policy.UserAgent, c.UserAgent)
	}
	if c.Referer != "" {
		ctx.Set(policy.Referer, c.Referer)
	}
}

// Target is a resource of a call, with the attributes that policy conditions can test.
type Target struct {
	ARN      iam.ARN
	Tags     []iam.Tag
	Boundary iam.ARN // the permissions boundary that the entity has, or is about to get
	Bucket   string  // see [authz.Request]
}

// Describe adds the condition keys of the resource, which belongs to an account or to none.
func (t Target) Describe(ctx *authz.Context, owner iam.AccountID) {
	if owner != "" {
		ctx.Set(policy.ResourceAccount, string(owner))
	}
	ctx.SetTags(policy.ResourceTag, contextTags(t.Tags))
	for _, tag := range t.Tags {
		ctx.SetNamed("iam:ResourceTag/"+tag.Key, tag.Value)
	}
}

// Parameters are the parameters of an IAM call that conditions can refer to.
type Parameters struct {
	Tags    []iam.Tag
	TagKeys []string // that are removed
	Policy  iam.ARN
}

// Describe adds their condition keys.
func (p Parameters) Describe(ctx *authz.Context) {
	if len(p.Tags) > 0 {
		keys := make([]string, len(p.Tags))
		for i, t := range p.Tags {
			keys[i] = t.Key
		}
		ctx.SetTags(policy.RequestTag, contextTags(p.Tags))
		ctx.SetList(policy.TagKeys, keys)
	} else if len(p.TagKeys) > 0 {
		ctx.SetList(policy.TagKeys, p.TagKeys)
	}
	if p.Policy != "" {
		ctx.SetNamed("iam:PolicyARN", string(p.Policy))
	}
}

// withBoundary are the actions with the condition key iam:PermissionsBoundary (service authorization reference).
var withBoundary = []string{
	"iam:AttachRolePolicy", "iam:AttachUserPolicy", "iam:CreateRole", "iam:CreateUser", "iam:DeleteRolePermissionsBoundary",
	"iam:DeleteRolePolicy", "iam:DeleteUserPermissionsBoundary", "iam:DeleteUserPolicy", "iam:DetachRolePolicy", "iam:DetachUserPolicy",
	"iam:PutRolePermissionsBoundary", "iam:PutRolePolicy", "iam:PutUserPermissionsBoundary", "iam:PutUserPolicy",
}

// DescribeBoundary adds the condition key iam:PermissionsBoundary, if the action has it.
func DescribeBoundary(ctx *authz.Context, action string, boundary iam.ARN) {
	if boundary != "" && slices.Contains(withBoundary, action) {
		ctx.SetNamed("iam:PermissionsBoundary", string(boundary))
	}
}

func contextTags(tags []iam.Tag) []authz.Tag {
	out := make([]authz.Tag, len(tags))
	for i, t := range tags {
		out[i] = authz.Tag{Name: t.Key, Value: t.Value}
	}
	return out
}
