// Package matrix generates random accounts, identities, policies and requests for differential tests: they send
// the same request to every interface of a sidecar and compare the decision with that of the reference engine.
package matrix

import (
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/authz/s3"
	"github.com/doorward/doorward/iam"
)

// Interface is one way to query a sidecar.
type Interface struct {
	Name string
	// Blind lists the condition keys that this interface does not supply. An allowed request that depends on one
	// may be denied.
	Blind []string
	// Bodiless means that the interface receives no bodies, so requests whose decision depends on the body are denied.
	Bodiless bool
	// Asks reports whether the interface handles a request at all. If nil, it handles every request.
	Asks func(*Case) bool
	// Allows queries the interface.
	Allows func(*Case) (allowed bool, why string)
}

// Wrong describes how the interface's decision differs from the reference, or returns "" if it is correct. asked
// reports whether the interface was queried.
func (w *World) Wrong(i *Interface, c *Case) (wrong string, asked bool) {
	if i.Asks != nil && !i.Asks(c) {
		return "", false
	}
	want, blind := w.Reference(c), i.Blind
	if c.Source != "" { // no interface supplies the tags of the object that a copy overwrites
		blind = append(slices.Clip(blind), s3.KeyExistingObjectTag.Name())
	}
	allowed, why := i.Allows(c)
	switch {
	case allowed && !want:
		return fmt.Sprintf("%s allows a request that the reference denies\n%s", i.Name, w.describe(c)), true
	case i.Bodiless && c.Body != nil:
	case !allowed && want && !w.mentions(c, blind):
		return fmt.Sprintf("%s denies (%s) a request that the reference allows, and no policy mentions %q\n%s", i.Name, why, blind, w.describe(c)), true
	}
	return "", true
}

// Reference returns the decision of the reference engine, which receives every condition key.
func (w *World) Reference(c *Case) bool {
	r, err := c.Mapped()
	if err != nil {
		return false
	}
	identity := &authz.Identity{}
	if c.Who.AccessKeyID != "" {
		identity, _ = authz.Resolve(w.Store.View(), c.Who.AccessKeyID)
		// Expired grants must have no effect; see expiredPolicy.
		identity.Policies.Identity = slices.DeleteFunc(identity.Policies.Identity, func(p authz.Policy) bool { return strings.HasPrefix(p.Document, "until ") })
	}
	for n := range r.Needs {
		if !w.allows(identity, r, &r.Needs[n]) {
			return false
		}
	}
	return len(r.Needs) > 0
}

// Mapped returns the request as mapped by a server that has the tags of its objects.
func (c *Case) Mapped() (*s3.Result, error) {
	mapper, err := s3.New(s3.Config{Endpoints: []string{Host}})
	if err != nil {
		return nil, err
	}
	q, r := s3.FromHTTP(c.Received(), nil), new(s3.Result)
	q.Now, q.Signature, q.HasBody, q.Body = iam.At(Now), c.signature(), c.Body != nil, c.Body
	if err := mapper.Map(&q, r); err != nil {
		return nil, err
	}
	from := r.Source()
	for _, n := range r.Needs {
		if from == nil || n.Key == from.Key && n.Bucket == from.Bucket {
			q.Stored = append(q.Stored, s3.ObjectTags{Bucket: strings.Clone(n.Bucket), Key: strings.Clone(n.Key), VersionID: strings.Clone(n.VersionID), Tags: c.Tags})
		}
	}
	return r, mapper.Map(&q, r)
}

// allows evaluates one required permission.
func (w *World) allows(identity *authz.Identity, r *s3.Result, n *s3.Need) bool {
	policies, owner := identity.Policies, iam.FirstAccount
	if record, ok := w.Store.View().Bucket(n.Bucket); ok {
		owner = record.Account
		if record.Policy != "" {
			policies.Resource = &authz.Policy{Name: "bucket", Document: record.Policy}
		}
	}
	if n.Bucket == "" || n.Action == s3.CreateBucket {
		owner, policies.Resource = identity.Principal.Account, nil
	}
	return authz.Reference(policies, &authz.Request{
		Principal: identity.Principal, Action: n.Action.Name(), Resource: n.Resource, ResourceAccount: owner, Context: describe(identity, r, n, owner),
	}).Allowed()
}

// describe builds the reference engine's context with every condition key.
func describe(identity *authz.Identity, r *s3.Result, n *s3.Need, owner iam.AccountID) *authz.Context {
	ctx := new(authz.Context)
	if identity.Principal.ARN != "" {
		identity.Describe(ctx)
	} else {
		ctx.Set(policy.PrincipalTypeKey, "Anonymous")
		ctx.Set(policy.UserID, "anonymous")
	}
	ctx.Set(policy.CurrentTime, iam.At(Now).ISO())
	ctx.Set(policy.ViaAWSService, "false")
	ctx.Set(policy.RequestedRegion, Region)
	ctx.Set(policy.ResourceAccount, string(owner))
	ctx.Set(policy.S3ResourceAccount, string(owner))
	for k := s3.Key(1); int(k) < s3.NumKeys; k++ {
		if strings.HasSuffix(k.Name(), "/") {
			for _, t := range r.Tags(n, k) {
				ctx.SetNamed(k.Name()+t.Name, t.Value)
			}
			continue
		}
		switch v := r.Lookup(n, k, ""); v.Presence {
		case s3.Single:
			ctx.SetNamed(k.Name(), v.Text)
		case s3.Many:
			ctx.SetNamedList(k.Name(), v.List)
		}
	}
	return ctx
}

// mentions reports whether a policy that applies to the request mentions one of the condition keys.
func (w *World) mentions(c *Case, keys []string) bool {
	for _, document := range w.documents(c) {
		for _, key := range keys {
			if strings.Contains(strings.ToLower(document), strings.ToLower(key)) {
				return true
			}
		}
	}
	return false
}

// documents returns the policies that apply to a request.
func (w *World) documents(c *Case) (all []string) {
	view := w.Store.View()
	if identity, ok := authz.Resolve(view, c.Who.AccessKeyID); ok {
		sets := []authz.PolicySet{identity.Policies.Identity}
		if identity.Policies.Session != nil {
			sets = append(sets, *identity.Policies.Session)
		}
		for _, set := range sets {
			for _, p := range set {
				all = append(all, p.Document)
			}
		}
	}
	for _, name := range []string{c.Bucket, c.Source} {
		if record, ok := view.Bucket(name); ok {
			all = append(all, record.Policy)
		}
	}
	return all
}

func (w *World) describe(c *Case) string {
	owner := iam.FirstAccount
	if record, ok := w.Store.View().Bucket(c.Bucket); ok {
		owner = record.Account
	}
	r := c.Received()
	return fmt.Sprintf("%s: %s %s, owner %s, from %s, TLS %q, fields %v, tags %v, body %q\npolicies:\n%s", c.Who.AccessKeyID, r.Method, r.RequestURI, owner, c.Remote, c.TLS, r.Header, c.Tags, c.Body,
		strings.Join(w.documents(c), "\n"))
}
