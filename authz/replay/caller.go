package replay

import (
	"iter"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// allowAll stands for policies that are unknown, or that the account is not allowed to see. Those do not change, so a request that
// they allowed before is allowed by them afterwards.
var allowAll = authz.Policy{Name: "unknown", Document: `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"*","Resource":"*"}}`}

// caller is a recorded principal as the policies see it.
type caller struct {
	ref       iam.Ref
	traits    iam.AccessTraits
	identity  *authz.Identity // nil for anonymous requests
	isForeign bool
	// variants are the policies that the caller may have had, the most likely first. There are two if a session had an inline
	// policy beside managed ones: the inline policy allows the request, or it does not. See also addApprovedVariants.
	variants  []variant
	isChanged bool
}

// resolveCaller returns false if the principal no longer exists or is disabled.
func (r *run) resolveCaller(p *iam.AccessPrincipal) (*caller, bool) {
	c := &caller{ref: p.Ref, traits: p.Traits, isForeign: p.Ref.Account != r.Account, variants: []variant{{}}}
	if p.Ref.Kind == 0 {
		return c, true
	}
	c.ref = r.findCurrentName(p)
	before, exists := authz.ResolveRef(r.Before, c.ref)
	if !exists || before.Refused(r.Now) != authz.NoFault {
		return nil, false
	}
	v := variant{before: before.Policies}
	if after, exists := authz.ResolveRef(r.After, c.ref); exists {
		v.after = after.Policies
	}
	arns, hasInline := strings.Fields(p.SessionPolicies), p.Traits&iam.TraitInlinePolicy != 0
	if c.isForeign {
		v.before = authz.Policies{Identity: authz.PolicySet{allowAll}}
		v.after, arns, hasInline = v.before, nil, true
	}
	c.identity, c.variants = before, []variant{v}
	if p.Traits&(iam.TraitFederated|iam.TraitInlinePolicy) != 0 || p.SessionPolicies != "" {
		r.applySessionPolicies(c, arns, hasInline)
	}
	r.addApprovedVariants(c, p)
	c.isChanged = slices.ContainsFunc(c.variants, variant.isChanged)
	return c, true
}

// applySessionPolicies turns a caller into a session with session policies, as [authz.Resolve] does.
func (r *run) applySessionPolicies(c *caller, arns []string, hasInline bool) {
	v, who := c.variants[0], &c.identity.Principal
	if who.Type == authz.Root {
		who.Type, v.before.Identity, v.after.Identity = authz.User, authz.PolicySet{allowAll}, authz.PolicySet{allowAll}
	}
	if c.traits&iam.TraitFederated != 0 {
		*who = authz.Principal{Type: authz.FederatedUser, Account: who.Account, UserARN: who.ARN}
	}
	c.variants = nil
	add := func(inline ...authz.Policy) {
		v.before.Session, v.after.Session = findSessionPolicies(r.Before, arns, inline), findSessionPolicies(r.After, arns, inline)
		c.variants = append(c.variants, v)
	}
	if hasInline {
		add(allowAll)
	}
	if !hasInline || len(arns) > 0 {
		add()
	}
}

// findSessionPolicies returns the policies of a session. A deleted policy has an empty document, which denies everything.
func findSessionPolicies(v *state.View, arns []string, inline []authz.Policy) *authz.PolicySet {
	set := authz.PolicySet(slices.Clone(inline))
	for _, arn := range arns {
		managed := authz.Policy{Name: arn}
		if p, ok := v.Policy(iam.ARN(arn)); ok {
			managed.Document = p.DefaultDocument()
		}
		set = append(set, managed)
	}
	return &set
}

// findCurrentName returns the reference to a principal that may have been renamed, or the zero value if it was deleted.
func (r *run) findCurrentName(p *iam.AccessPrincipal) iam.Ref {
	account := p.Ref.Account
	if u, ok := r.Before.User(account, p.Ref.Name); p.Ref.Kind == iam.KindRoot || ok && u.ID == p.ID {
		return p.Ref
	}
	if role, ok := r.Before.Role(account, p.Ref.Name); ok && role.ID == p.ID {
		return p.Ref
	}
	if !r.indexed[account] {
		r.indexed[account] = true
		for ref, id := range listHolders(r.Before, account) {
			r.names[id] = ref
		}
	}
	if ref := r.names[p.ID]; ref.Account == account {
		return ref
	}
	return iam.Ref{}
}

// listHolders yields the users and roles of an account.
func listHolders(v *state.View, account iam.AccountID) iter.Seq2[iam.Ref, iam.UniqueID] {
	return func(yield func(iam.Ref, iam.UniqueID) bool) {
		for u := range v.Users(account, "") {
			if !yield(u.Ref(), u.ID) {
				return
			}
		}
		for role := range v.Roles(account, "") {
			if !yield(role.Ref(), role.ID) {
				return
			}
		}
	}
}

func (c *caller) newFinding(verdict Verdict, row iam.AccessRow, reason string) Finding {
	return Finding{Verdict: verdict, Principal: c.ref, IsLDAP: c.traits&iam.TraitLDAP != 0, Row: row, Reason: reason}
}
