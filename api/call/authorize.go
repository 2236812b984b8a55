package call

import (
	"cmp"
	"strconv"
	"strings"
	"sync"

	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Authorization evaluates the caller's permissions. Handlers use it before any lookup, so that errors reveal nothing. It does not
// authorize changes: package guard authorizes each command by its effects.
type Authorization struct {
	Request

	facts *authz.Context // condition keys of the current decision; nil before the first
	until iam.Time       // when the first of the permissions used so far expires; zero means never
}

// Target is a resource of a call, with the attributes that policy conditions can test.
type Target = guard.Target

// Authorize returns an error unless the caller has the permission on every target of the call. If about is nil, the target is "*". Any
// error denies the call.
func (c *Call) Authorize(permission string, about func(*Call) []Target) error {
	targets := []Target{{ARN: "*"}}
	if about != nil {
		targets = about(c)
	}
	for _, t := range targets {
		if err := c.Need(permission, t); err != nil {
			return err
		}
		if err := c.checkAllBuckets(permission, t); err != nil {
			return err
		}
	}
	c.noteScope(permission)
	return nil
}

// IsExemptForSettings reports whether the root user of the store's first account reads or changes the settings. Service control
// policies do not apply then, unlike for the root users of other accounts. Otherwise a policy that denies everything to every user
// could never be removed.
func (c *Authorization) IsExemptForSettings(permission string) bool {
	return c.Caller.IsExemptForSettings(c.View, permission)
}

// CheckSessionKind denies the actions that a kind of temporary credentials can never perform, regardless of policies. Source: IAM user
// guide, "Compare AWS STS credentials". Credentials from GetSessionToken without MFA allow no IAM calls, and in STS only AssumeRole
// and GetCallerIdentity. Those from GetFederationToken allow only GetCallerIdentity. LDAP users have no other credentials, so only
// their policies limit them.
func (c *Authorization) CheckSessionKind(permission string) error {
	if c.Caller.Session == nil || permission == "sts:GetCallerIdentity" {
		return nil
	}
	switch c.Caller.Session.Kind {
	case iam.SessionToken:
		if permission == "sts:AssumeRole" {
			return nil
		}
	case iam.SessionFederated:
		if c.Caller.Person() {
			return nil
		}
	default:
		return nil
	}
	return iam.Errorf(iam.AccessDenied, "User: %s is not authorized to perform: %s with these temporary credentials",
		c.Caller.ARN, permission)
}

// Need returns an error unless the caller has the permission on the resource.
func (c *Authorization) Need(permission string, t Target) error {
	if err := c.CheckReserved(permission); err != nil {
		return err
	}
	d := c.DecideUse(permission, t, nil)
	if d.Allowed() || c.IsExemptForSettings(permission) {
		return nil
	}
	return c.Caller.DeniedOn(c.View, permission, t.ARN, d)
}

// DecideUse evaluates a permission of the caller on a resource, and records the use if it is allowed. trust is the trust policy of the
// role that is being assumed, or nil.
func (c *Authorization) DecideUse(permission string, t Target, trust *authz.Policy) authz.Decision {
	d := c.decideFor(c.Caller.Identity, permission, t, trust)
	if d.Allowed() {
		c.NoteUse(permission)
		c.LastsByTime(trust, func() bool { return c.decideFor(c.Caller.Identity, permission, t, trust).Allowed() })
	}
	return d
}

// decideFor evaluates a permission of an identity on a resource, with the condition keys of this call.
func (c *Authorization) decideFor(who *authz.Identity, permission string, t Target, trust *authz.Policy) authz.Decision {
	if c.CheckReserved(permission) != nil {
		return authz.Decision{Explicit: true}
	}
	policies := who.Policies
	policies.Trust = trust
	return c.Evaluate(policies, &authz.Request{
		Principal:       who.Principal,
		Action:          permission,
		Resource:        string(t.ARN),
		Bucket:          t.Bucket,
		ResourceAccount: c.EvaluatedOwner(c.Caller.OwnerOf(c.View, t.ARN)),
		Context:         c.conditions(permission, t),
	})
}

// Evaluate decides a request whose context began with [Authorization.Connection]; see [guard.Connection.Evaluate].
func (c *Authorization) Evaluate(policies authz.Policies, r *authz.Request) authz.Decision {
	return c.connection().Evaluate(c.Node.Document, policies, r)
}

// NoteUse records that the caller used an action.
func (c *Authorization) NoteUse(permission string) {
	who := c.Actor()
	for _, holder := range who.Holders() {
		c.Node.Activity.Note(holder, permission)
	}
	if who.Session != nil && !who.OfDirectory() { // a change of a session policy can deny the action too
		for _, arn := range who.Session.PolicyARNs {
			c.Node.Activity.Note(iam.PeopleWith(who.Principal.Account, arn), permission)
		}
	}
}

// Denied returns a denial in AWS's wording, which names the policy type that did not allow the action.
func (c *Authorization) Denied(permission string, d authz.Decision) error {
	return c.Caller.Denied(permission, d)
}

// conditions returns the condition keys of a call: those of the caller, the connection, the resource and the parameters. Source: IAM
// user guide, "AWS global condition context keys"; service authorization reference, "Actions, resources, and condition keys for AWS
// IAM" and "for AWS STS".
func (c *Authorization) conditions(permission string, t Target) *authz.Context {
	ctx := c.Connection()
	c.Caller.Describe(ctx)
	c.DescribeTarget(ctx, t)
	c.DescribeParameters(ctx)
	guard.DescribeBoundary(ctx, permission, cmp.Or(iam.ARN(c.Form["PermissionsBoundary"]), t.Boundary))
	if strings.HasPrefix(permission, "sts:") {
		c.DescribeSession(ctx)
	}
	return ctx
}

// DescribeTarget adds the condition keys of a resource.
func (c *Authorization) DescribeTarget(ctx *authz.Context, t Target) {
	t.Describe(ctx, c.Caller.OwnerOf(c.View, t.ARN))
}

// contexts pools condition contexts, which are large.
var contexts = sync.Pool{New: func() any { return new(authz.Context) }}

// End returns the call's condition context to the pool.
func (c *Authorization) End() {
	if c.facts != nil {
		contexts.Put(c.facts)
		c.facts = nil
	}
}

// Connection returns the condition keys that every call has: the time and the connection. The result is valid for one decision; the
// next decision reuses its memory.
func (c *Authorization) Connection() *authz.Context {
	if c.facts == nil {
		c.facts = contexts.Get().(*authz.Context)
	}
	ctx := c.facts
	ctx.Reset()
	c.connection().Describe(ctx, c.Now)
	return ctx
}

// connection describes how the request arrived.
func (c *Request) connection() guard.Connection {
	connection := guard.Connection{
		Region: c.Node.Region, Secure: c.HTTP.TLS != nil, SourceIP: c.sourceIP, UserAgent: c.HTTP.Header.Get("User-Agent"), Referer: c.HTTP.Header.Get("Referer"),
		IsClaimedPlain: c.claim.IsPlain,
	}
	if c.claim.Address.IsValid() {
		connection.ClaimedIP = c.claim.Address.String()
	}
	return connection
}

// DescribeCommon sets the condition keys that depend on neither the caller nor the connection.
func (c *Authorization) DescribeCommon(ctx *authz.Context) {
	ctx.SetMoment(c.Now)
	ctx.Set(policy.RequestedRegion, c.Node.Region)
	ctx.Set(policy.ViaAWSService, "false")
}

// DescribeParameters adds the condition keys that come from the call's parameters.
func (c *Authorization) DescribeParameters(ctx *authz.Context) {
	guard.Parameters{Tags: c.Form.Tags(), TagKeys: c.Form.List("TagKeys"), Policy: iam.ARN(c.Form["PolicyArn"])}.Describe(ctx)
}

// DescribeSession adds the condition keys of the requested session.
func (c *Authorization) DescribeSession(ctx *authz.Context) {
	if id := c.Form["ExternalId"]; id != "" {
		ctx.Set(policy.STSExternalID, id)
	}
	if name := c.Form["RoleSessionName"]; name != "" {
		ctx.Set(policy.STSRoleSessionName, name)
	}
	if identity := c.Form["SourceIdentity"]; identity != "" {
		ctx.SetNamed("sts:SourceIdentity", identity)
	}
	if keys := c.Form.List("TransitiveTagKeys"); len(keys) > 0 {
		ctx.SetList(policy.STSTransitiveTagKeys, keys)
	}
	ctx.SetNamed("sts:DurationSeconds", strconv.FormatUint(uint64(c.Seconds("DurationSeconds", DefaultSession)), 10))
}

func KeysOf(tags []iam.Tag) []string {
	keys := make([]string, len(tags))
	for i, t := range tags {
		keys[i] = t.Key
	}
	return keys
}

// DefaultSession is the session duration in seconds if the call specifies none.
const DefaultSession = 3600

// The lengths of sessions, in seconds. Sources: STS API reference; a session of the
// caller's own identity is no AWS call and may last a week.
const (
	MinSession     = 900
	MaxSelfSession = 7 * 24 * 3600
)

// A target function returns the ARNs on which policies must allow a call. An entity that does not exist gets an ARN with the root
// path, so that a caller without permission gets the same response whether or not the entity exists.

// On returns t as the only target of a call.
func On(t Target) []Target { return []Target{t} }
