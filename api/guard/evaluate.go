package guard

import (
	"slices"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Request is a caller at one instant, and the state that the caller acts on. It is not safe for concurrent use.
type Request struct {
	Caller     Caller
	Signer     *authz.Identity // the caller's identity before entering another account
	View       *state.View
	Now        iam.Time
	Connection Connection
	// Parse parses a stored policy. It may cache the result.
	Parse func(policy.Kind, string) *policy.Document

	// Keys is the memory for the condition keys of each decision. It is large, so frequent callers supply it from a pool.
	Keys *authz.Context
}

// at returns the same request at another instant.
func (c *Request) at(now iam.Time) *Request {
	later := *c
	later.Now = now
	return &later
}

// context returns the condition keys of the connection. They are valid until the next call.
func (c *Request) context() *authz.Context {
	if c.Keys == nil {
		c.Keys = new(authz.Context)
	}
	c.Keys.Reset()
	c.Connection.Describe(c.Keys, c.Now)
	return c.Keys
}

// query is an authorization query for one call of the caller.
type query struct {
	permission string
	on         Target
	with       Parameters

	// An S3 action has the bucket, whose policy applies too, and the condition keys of the S3 request.
	bucket *iam.Bucket
	s3Keys func(*authz.Context, string)
}

func onAll(permission string) query { return query{permission: permission, on: Target{ARN: "*"}} }

func onAccount(permission string, v *state.View, id iam.AccountID) query {
	return query{permission: permission, on: AccountTarget(v, id)}
}

// at returns the same query for another ARN.
func (q query) at(arn iam.ARN) query {
	q.on.ARN = arn
	return q
}

func (c *Request) decide(q *query) authz.Decision {
	ctx, policies, owner := c.context(), c.Caller.Policies, c.Caller.OwnerOf(c.View, q.on.ARN)
	c.Caller.Describe(ctx)
	if b := q.bucket; b == nil {
		q.on.Describe(ctx, owner)
		q.with.Describe(ctx)
		DescribeBoundary(ctx, q.permission, q.on.Boundary)
	} else {
		owner = b.Account
		ctx.SetOwner(owner)
		q.s3Keys(ctx, q.permission)
		if b.Policy != "" {
			policies.Resource = &authz.Policy{Name: "policy of bucket " + b.Name, Document: b.Policy}
		}
	}
	return c.Connection.Evaluate(c.Parse, policies, &authz.Request{
		Principal: c.Caller.Principal, Action: q.permission, Resource: string(q.on.ARN), Bucket: q.on.Bucket,
		ResourceAccount: c.Caller.EvaluatedAs(owner), Context: ctx,
	})
}

// check returns the denial of a query, or nil if policies allow it.
func (c *Request) check(q *query) error {
	if err := c.Caller.CheckReserved(c.View, q.permission); err != nil || c.Caller.IsExemptForSettings(c.View, q.permission) {
		return err
	}
	if d := c.decide(q); !d.Allowed() {
		return c.Caller.DeniedOn(c.View, q.permission, q.on.ARN, d)
	}
	return nil
}

// needNoDeny allows an action that needs no Allow, unless an explicit Deny or a service control policy forbids it.
func (c *Request) needNoDeny(q query) error {
	if err := c.Caller.CheckReserved(c.View, q.permission); err != nil {
		return err
	}
	if d := c.decide(&q); Forbids(d) {
		return c.Caller.Denied(q.permission, d)
	}
	return nil
}

// needNoDeny is [Request.needNoDeny], and records the use: a new Deny would affect the caller.
func (g *guard) needNoDeny(q query) error {
	err := g.Request.needNoDeny(q)
	if err == nil && !slices.Contains(g.verdict.Used, q.permission) {
		g.verdict.Used = append(g.verdict.Used, q.permission)
	}
	return err
}

// Forbids reports whether a decision also denies an action that needs no Allow.
func Forbids(d authz.Decision) bool {
	return d.Explicit || !d.Allowed() && d.Layer == authz.ServiceControlLayer
}

// cached is the cache key of a query without tags or bucket. Bulk changes repeat such queries.
type cached struct {
	permission, bucket   string
	on, boundary, policy iam.ARN
}

// need requires that policies allow one of the queries, and otherwise returns the denial of the first.
func (g *guard) need(anyOf ...query) error {
	denial := error(errNoRule)
	for i := range anyOf {
		q := &anyOf[i]
		key := cached{q.permission, q.on.Bucket, q.on.ARN, q.on.Boundary, q.with.Policy}
		cacheable := len(g.effects) > 1 && q.bucket == nil && len(q.on.Tags)+len(q.with.Tags)+len(q.with.TagKeys) == 0
		if cacheable && g.allowed[key] {
			return nil
		}
		err := g.check(q)
		if err == nil {
			g.use(q)
			if cacheable && len(g.allowed) < maxCached {
				g.allowed[key] = true
			}
			return nil
		}
		if i == 0 {
			denial = err
		}
	}
	return denial
}

const maxCached = 4096

// use records that a query was allowed, and when the permission expires.
func (g *guard) use(q *query) {
	if g.allowed == nil {
		g.allowed, g.instants = map[cached]bool{}, g.Request.instants(g.Caller.Identity, nil)
	}
	if !slices.Contains(g.verdict.Used, q.permission) {
		g.verdict.Used = append(g.verdict.Used, q.permission)
	}
	expires := firstFailure(g.instants, g.verdict.Until, func(at iam.Time) bool { return g.at(at).check(q) == nil })
	g.verdict.Until = Earlier(g.verdict.Until, expires)
}

// OwnerOf returns the account that a resource belongs to. Built-in policies belong to the caller's account.
func (c *Caller) OwnerOf(v *state.View, arn iam.ARN) iam.AccountID {
	account := arn.Account()
	if account == v.Store().Account && account != c.Account {
		if p, ok := v.Policy(arn); ok && p.Builtin {
			return c.Account
		}
	}
	if account != iam.ManagedAccount {
		return account
	}
	return c.Account
}

// Denied returns a denial in AWS's wording, which names the policy type that did not allow the action.
func (c *Caller) Denied(permission string, d authz.Decision) error {
	return iam.Errorf(iam.AccessDenied, "User: %s is not authorized to perform: %s%s", c.ARN, permission,
		authz.Because(permission, d.Layer, d.Explicit, c.Policies.Parent != nil))
}

// DeniedOn is Denied, except that it gives no reason for a resource of another account.
func (c *Caller) DeniedOn(v *state.View, permission string, on iam.ARN, d authz.Decision) error {
	if owner := c.OwnerOf(v, on); owner != "" && owner != c.Account {
		return iam.Errorf(iam.AccessDenied, "User: %s is not authorized to perform this action on resource: %s", c.ARN, on)
	}
	return c.Denied(permission, d)
}
