package guard

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/doorward/doorward/api/effect"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// entity authorizes an effect on a user, group, role, policy, instance profile or provider by the table of permissions.
func (g *guard) entity(e *effect.Effect) error {
	if isCovered(e) {
		return nil
	}
	questions := g.questionsFor(e)
	switch {
	case len(questions) == 0:
		return errNoRule
	case e.What == effect.Place:
		return cmp.Or(g.need(questions[0]), g.need(questions[0].at(iam.ARN(e.New))))
	case e.Gone && e.What != effect.Exists && (e.Who.Kind == iam.KindUser || e.Who.Kind == iam.KindPolicy):
		return g.needNoDeny(questions[0]) // as a deletion with cascade does
	}
	return g.need(questions...)
}

// isCovered reports whether the permission to create or delete an entity covers an effect on one of its parts.
func isCovered(e *effect.Effect) bool {
	switch r := e.Record; {
	case e.What == effect.Exists:
		return false
	case e.Gone && e.What == effect.Version:
		return e.Name == strconv.Itoa(int(r.Was.Policy.Default))
	case e.Gone:
		return !slices.Contains(deletedFirst, e.What)
	case e.Born && e.What == effect.Directory && r.Is.Group != nil: // attaching the first policy to an LDAP entry creates its group
		return len(r.Is.Group.Attached) > 0
	}
	return e.Born && slices.Contains(createdWith[e.Who.Kind], e.What)
}

// queriesFor returns the calls that can have an effect. The caller must be allowed to make one of them.
func (g *guard) questionsFor(e *effect.Effect) (all []question) {
	if isCovered(e) {
		return nil
	}
	names := permissions[e.Who.Kind][e.What].of(e)
	if r := e.Record; e.What == effect.Details && r.Is.Role != nil && r.Was.Role.MaxSession == r.Is.Role.MaxSession {
		names = append(slices.Clip(names), "iam:UpdateRoleDescription")
	} else if e.What == effect.Document && hasVersion(r.Was.Policy, r.Is.Policy.Default, e.New) {
		names = append(slices.Clip(names), "iam:SetDefaultPolicyVersion")
	}
	for _, on := range g.targetsFor(e) {
		for _, with := range g.parametersFor(e) {
			for _, permission := range names {
				all = append(all, question{permission: permission, on: on, with: with})
			}
		}
	}
	return all
}

func hasVersion(p *iam.Policy, number uint32, document string) bool {
	return slices.ContainsFunc(p.Versions, func(v iam.PolicyVersion) bool { return v.Number == number && v.Document == document })
}

// targetsFor returns the resource of an effect. Conditions can refer to its name, tags and boundary, and the same change can alter
// these. Effects on those attributes are checked on the old resource. A caller could make any other effect before or after them, so
// either resource is accepted.
func (g *guard) targetsFor(e *effect.Effect) []Target {
	if e.What == effect.Member {
		return g.targetsOf(iam.Ref{Account: e.Who.Account, Kind: iam.KindGroup, Name: e.Name})
	}
	was, is := targetOf(e.Record.Was), targetOf(e.Record.Is)
	switch {
	case e.Born && (e.What == effect.Exists || e.What == effect.Tag):
		return []Target{{ARN: is.ARN, Boundary: is.Boundary}} // its tags are request tags
	case e.Born:
		return []Target{is}
	case e.What == effect.Boundary:
		was.Boundary = cmp.Or(is.Boundary, was.Boundary)
		return []Target{was}
	case e.Gone, e.What == effect.Place, e.What == effect.Tag:
		return []Target{was}
	}
	return distinct(was, is)
}

// targetsOf returns a user, group, role or root user as a resource, before and after the change.
func (g *guard) targetsOf(who iam.Ref) []Target {
	return distinct(targetIn(g.View, who), targetIn(g.After, who))
}

// distinct returns the two targets without missing or duplicate ones.
func distinct(a, b Target) []Target {
	if b.ARN == "" || a.ARN == b.ARN && a.Boundary == b.Boundary && slices.Equal(a.Tags, b.Tags) {
		return []Target{a}
	}
	if a.ARN == "" {
		return []Target{b}
	}
	return []Target{a, b}
}

// targetIn returns an entity as a resource, or the zero Target if the view does not have it. A service account counts as its user.
func targetIn(v *state.View, who iam.Ref) Target {
	var c iam.Change
	switch who.Kind {
	case iam.KindUser:
		c.User, _ = v.User(who.Account, who.Name)
	case iam.KindGroup:
		c.Group, _ = v.Group(who.Account, who.Name)
	case iam.KindRole:
		c.Role, _ = v.Role(who.Account, who.Name)
	case iam.KindServiceAccount:
		if s, ok := v.ServiceAccount(iam.AccessKeyID(who.Name)); ok {
			return targetIn(v, s.ParentRef())
		}
	case iam.KindRoot:
		return Target{ARN: who.Account.Root()}
	}
	return targetOf(c)
}

func targetOf(c iam.Change) Target {
	switch {
	case c.User != nil:
		return Target{c.User.ARN(), c.User.Tags, c.User.Boundary}
	case c.Group != nil:
		return Target{ARN: c.Group.ARN()}
	case c.Role != nil:
		return Target{c.Role.ARN(), c.Role.Tags, c.Role.Boundary}
	case c.Policy != nil:
		return Target{ARN: c.Policy.ARN(), Tags: c.Policy.Tags}
	case c.Provider != nil:
		return Target{ARN: c.Provider.ARN(), Tags: c.Provider.Tags}
	case c.InstanceProfile != nil:
		return Target{ARN: c.InstanceProfile.ARN(), Tags: c.InstanceProfile.Tags}
	}
	return Target{}
}

// parametersFor returns the parameters of the calls that have an effect.
func (g *guard) parametersFor(e *effect.Effect) []Parameters {
	switch {
	case e.What == effect.Attached:
		return []Parameters{{Policy: iam.ARN(e.Name)}}
	case e.What == effect.Exists && e.Born, e.What == effect.Tag:
		return g.tagParameters(e)
	}
	return []Parameters{{}}
}

// tagParameters treats all tags of an entity that change as one call. That call may repeat tags that do not change.
func (g *guard) tagParameters(e *effect.Effect) []Parameters {
	was, is := targetOf(e.Record.Was).Tags, targetOf(e.Record.Is).Tags
	if e.Shorter() {
		var removed []string
		for _, t := range was {
			if t.Key == e.Name || !slices.ContainsFunc(is, func(kept iam.Tag) bool { return iam.Fold(kept.Key) == iam.Fold(t.Key) }) {
				removed = append(removed, t.Key)
			}
		}
		return []Parameters{{TagKeys: removed}}
	}
	changedOr := func(repeated []iam.Tag) Parameters {
		return Parameters{Tags: slices.DeleteFunc(slices.Clone(is), func(t iam.Tag) bool { return slices.Contains(was, t) && !slices.Contains(repeated, t) })}
	}
	if len(was) == 0 {
		return []Parameters{{Tags: is}}
	}
	return []Parameters{changedOr(nil), changedOr(g.Tags), {Tags: is}}
}

// user adds the rules that only users have.
func (g *guard) user(e *effect.Effect) error {
	was, is := e.Record.Was.User, e.Record.Is.User
	switch {
	case is == nil:
	case e.What == effect.Token && e.Is == 0:
		return g.need(onAll("doorward:DeleteSCIMToken"))
	case e.What == effect.Token, g.Basis.has(SCIMToken) && e.Born && is.SCIM != nil && slices.Contains(ofTokenHolder, e.What):
		return g.need(onAll("doorward:CreateSCIMToken"))
	case e.What == effect.Role, e.What == effect.Person: // the user's keys get the permissions of that role
		return g.need(question{permission: "iam:UpdateAssumeRolePolicy", on: g.signInRole(is)})
	case e.What == effect.Inline && g.belongsToRequest(e):
		return nil
	case e.What == effect.Place && was.Name != is.Name && was.SCIM.Pushed() && is.SCIM.Pushed() && was.SCIM.Name == is.SCIM.Name:
		return cmp.Or(g.entity(e), error(iam.Errorf(iam.UnmodifiableEntity, "The name of user %s is managed by the identity provider that provisions the user.", was.Name)))
	}
	return g.entity(e)
}

// tokenHolderAspects are the aspects of the user that is created with a SCIM token.
var ofTokenHolder = []effect.What{effect.Exists, effect.Works, effect.Inline}

func (g *guard) signInRole(u *iam.User) Target {
	role, _, _ := u.SignInRole()
	t := targetIn(g.After, role)
	t.ARN = cmp.Or(t.ARN, u.Role, "*")
	return t
}

// pendingLevel is the feature level from which the identity providers of tenants need the operator's approval.
const pendingLevel = 10

// provider allows only the operator to make the store connect to an address, which may be in the operator's network.
func (g *guard) provider(e *effect.Effect) error {
	connects := e.What == effect.SignIn && e.Is != 0 || e.What == effect.Connects && e.Longer() && g.View.Level() >= pendingLevel
	if connects && !g.Caller.IsOperator(g.View) {
		return iam.Errorf(iam.AccessDenied, "Only the operator of the store can allow the identity provider https://%s, or sign-in to the console with it.", e.Who.Name)
	}
	if r := e.Record; e.What == effect.Connects && e.Longer() && !e.Born && r.Was.Provider.SignIn == nil && r.Is.Provider.SignIn != nil {
		return nil // allowing sign-in, which is an effect of its own, allows the provider too
	}
	return g.entity(e)
}
