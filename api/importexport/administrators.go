package importexport

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// delegation are calls each of which is enough to give oneself or others more rights.
var delegation = []string{
	"iam:AttachUserPolicy", "iam:PutUserPolicy", "iam:CreateAccessKey", "iam:AddUserToGroup", "iam:AttachGroupPolicy", "iam:PutGroupPolicy",
	"iam:AttachRolePolicy", "iam:PutRolePolicy", "iam:UpdateAssumeRolePolicy", "iam:CreatePolicyVersion", "iam:SetDefaultPolicyVersion",
	"iam:DeleteUserPermissionsBoundary", "iam:DeleteRolePermissionsBoundary",
}

// administration says that an identity would administer others by this import. Those of
// another system need leave for it.
func (w *plannedItem) administration(ref iam.Ref) {
	same, isForbidden := w.whole == nil && len(w.commands) == 0, w.i.Foreign() && !w.i.AllowAdministrators
	if w.i.isGiven && !isForbidden {
		return
	}
	if w.err != nil || same || !w.i.administers(w.trial.View(), ref) || w.whole == nil && w.i.administers(w.i.rehearsal.View(), ref) {
		return
	}
	if isForbidden {
		w.err = iam.Errorf(iam.AccessDenied, "It would be able to administer identities. Allow that with --allow-administrators, or remove its iam: permissions first.")
		return
	}
	w.note("administers identities")
}

// administers reports whether an identity may give rights to others, to whichever and
// under whatever conditions. A group is taken for its members, and a policy that somebody
// has for them.
func (i *importing) administers(v *state.View, ref iam.Ref) bool {
	var policies authz.Policies
	if ref.Kind == iam.KindPolicy {
		p, ok := v.PolicyNamed(ref.Account, ref.Name)
		if !ok || entity.Count(v.AttachedTo(p.ARN(), ref.Account)) == 0 {
			return false
		}
		policies.Identity = authz.PolicySet{{Document: p.DefaultDocument()}}
	} else {
		c := new(call.Call)
		*c = *i.Call
		c.View = v
		e, err := entity.Lookup(c, ref.Kind, ref.Name)
		if err != nil {
			return false
		}
		policies, _ = entity.PoliciesOf(c, e)
		if i.mapsAdministrators(v, ref) {
			return true
		}
	}
	if !slices.ContainsFunc(policies.Identity, i.delegates) {
		return false
	}
	limits := authz.Policies{Identity: widest(policies.Identity)}
	if policies.Boundary != nil {
		limits.Boundary = &authz.Policy{Document: anywhere(policies.Boundary.Document)}
	}
	return i.allowsDelegation(limits)
}

// delegates reports whether a policy lets anybody administer others. Most of a site hold
// the same few, so each is looked at once.
func (i *importing) delegates(p authz.Policy) bool {
	found, known := i.grants[p.Document]
	if !known {
		found = i.allowsDelegation(authz.Policies{Identity: widest(authz.PolicySet{p})})
		i.grants[p.Document] = found
	}
	return found
}

// allowsDelegation reports whether policies, as anywhere returns them, allow a call of delegation. Those of
// many teams differ in their resources alone, and are one text here.
func (i *importing) allowsDelegation(p authz.Policies) bool {
	policies := i.reader.Read(p)
	who := authz.Principal{Type: authz.User, Account: iam.FirstAccount, ARN: (&iam.User{Account: iam.FirstAccount, Name: "any.user"}).ARN()}
	ask := authz.Request{Principal: who, Resource: "*", ResourceAccount: who.Account, Context: &authz.Context{}}
	return slices.ContainsFunc(delegation, func(permission string) bool {
		ask.Action = permission
		return policies.Weigh(&ask).Allowed()
	})
}

func widest(set authz.PolicySet) (all authz.PolicySet) {
	for _, p := range set {
		all = append(all, authz.Policy{Document: anywhere(p.Document)})
	}
	return all
}

// anywhere returns a policy that allows on everything what the given one allows on some
// identities and under conditions, and denies what that denies always. What users may do to
// themselves is no administration.
func anywhere(document string) string {
	d := policy.ParseStored([]byte(document), policy.Identity)
	wide := policy.Document{Version: policy.Text{Value: policy.Version2012}}
	for _, st := range d.Statements {
		if st.Effect == policy.Deny && (len(st.Conditions) > 0 || st.Resources.Not || !slices.ContainsFunc(st.Resources.List, isEverything)) ||
			st.Effect == policy.Allow && !st.Resources.Not && !slices.ContainsFunc(st.Resources.List, namesOthers) {
			continue
		}
		st.Conditions, st.Resources.Not, st.Resources.List = nil, false, []policy.Text{{Value: "*"}}
		wide.Statements = append(wide.Statements, st)
	}
	return string(policy.Print(&wide))
}

func isEverything(t policy.Text) bool { return t.Value == "*" }

// namesOthers reports whether a pattern fits ARNs of identities, and not only the caller's.
func namesOthers(t policy.Text) bool {
	const identities = "arn:aws:iam:"
	fixed := t.Value
	if n := strings.IndexAny(fixed, "*?$"); n >= 0 {
		fixed = fixed[:n]
	}
	return !strings.Contains(t.Value, "${aws:username}") && (strings.HasPrefix(fixed, identities) || strings.HasPrefix(identities, fixed))
}
