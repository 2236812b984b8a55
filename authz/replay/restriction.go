package replay

import (
	"fmt"
	"iter"
	"slices"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
)

// A condition on a key that is not recorded leaves a decision open both before and after a change. The request is unaffected all the
// same if no statement that could restrict it has changed: decisions are monotonic in the statements that apply.

// restrictions are the parts of a change that can deny an action, each as an identity policy.
type restrictions struct {
	removedAllows, addedDenies []policy.Statement
}

func (x restrictions) isEmpty() bool { return len(x.removedAllows)+len(x.addedDenies) == 0 }

type documentKey struct {
	kind   policy.Kind
	source string
}

func (r *run) parse(kind policy.Kind, source string) *policy.Document {
	key := documentKey{kind, source}
	if r.documents[key] == nil {
		r.documents[key] = policy.ParseStored([]byte(source), kind)
	}
	return r.documents[key]
}

// listDocuments yields the documents of the layers that a replayed change can affect.
func (r *run) listDocuments(p authz.Policies) iter.Seq2[authz.Layer, *policy.Document] {
	return func(yield func(authz.Layer, *policy.Document) bool) {
		each := func(layer authz.Layer, kind policy.Kind, set ...authz.Policy) bool {
			return !slices.ContainsFunc(set, func(one authz.Policy) bool { return !yield(layer, r.parse(kind, one.Document)) })
		}
		_ = each(authz.IdentityLayer, policy.Identity, p.Identity...) &&
			(p.Boundary == nil || each(authz.BoundaryLayer, policy.Boundary, *p.Boundary)) &&
			(p.Session == nil || each(authz.SessionLayer, policy.Session, *p.Session...)) &&
			(p.Resource == nil || each(authz.ResourceLayer, policy.Resource, *p.Resource))
	}
}

// findRestrictions compares the statements for an action before and after the change.
func (r *run) findRestrictions(v variant, action string) (x restrictions) {
	before, after := r.splitStatements(v.before, action), r.splitStatements(v.after, action)
	for key, s := range before {
		if _, remains := after[key]; !remains && s.Effect == policy.Allow {
			x.removedAllows = append(x.removedAllows, s)
		}
	}
	for key, s := range after {
		if _, existed := before[key]; !existed && s.Effect == policy.Deny {
			x.addedDenies = append(x.addedDenies, s)
		}
	}
	return x
}

var (
	present    = policy.Position{Line: 1, Column: 1} // only elements with a position are printed
	everything = policy.Entries{Pos: present, List: []policy.Text{{Value: "*"}}}
)

// splitStatements returns one statement for each resource of each statement that matches an action, by a key that is equal for
// statements that mean the same. The statements have no principals, so they apply at least where the originals do.
func (r *run) splitStatements(p authz.Policies, action string) map[string]policy.Statement {
	all := map[string]policy.Statement{}
	for layer, d := range r.listDocuments(p) {
		for _, s := range d.Statements {
			matches := slices.ContainsFunc(s.Actions.List, func(entry policy.Text) bool { return policy.EntryUse{Entry: entry.Value}.Matches(action) })
			if s.Unknown == nil && matches == s.Actions.Not {
				continue
			}
			if s.Unknown != nil { // not understood: assume that it applies to everything. Equal texts share one parsed document.
				all[fmt.Sprintf("%d %p %d", layer, d, s.Effect)] = policy.Statement{Effect: s.Effect, Actions: everything, Resources: everything}
				continue
			}
			s.Sid, s.Actions = policy.Text{}, everything
			for _, s.Resources = range splitResources(s.Resources) {
				key := fmt.Sprintf("%d %s", layer, policy.Print(&policy.Document{Version: d.Version, Statements: []policy.Statement{s}}))
				bare := policy.Upgrade(d, s)
				bare.Principals = policy.Principals{}
				all[key] = bare
			}
		}
	}
	return all
}

func splitResources(e policy.Entries) (all []policy.Entries) {
	if e.Not {
		return []policy.Entries{e}
	}
	for i := range e.List {
		all = append(all, policy.Entries{Pos: present, List: e.List[i : i+1]})
	}
	return all
}

// asPolicies returns the restrictions as the policies of two callers. None of them applies to a request that is denied to the first
// caller and allowed to the second.
func (x restrictions) asPolicies() (removed, added authz.Policies) {
	for _, s := range x.removedAllows {
		removed.Identity = append(removed.Identity, asPolicy(s))
	}
	added.Identity = authz.PolicySet{allowAll}
	for _, s := range x.addedDenies {
		added.Identity = append(added.Identity, asPolicy(s))
	}
	return removed, added
}

func asPolicy(s policy.Statement) authz.Policy {
	return authz.Policy{Document: string(policy.Print(&policy.Document{Version: policy.Text{Value: policy.Version2012}, Statements: []policy.Statement{s}}))}
}
