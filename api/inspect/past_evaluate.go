package inspect

// This file evaluates one principal for a time in which the view does not change.

import (
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// addOutsiders adds the rows that follow from the bucket's record alone.
func (w *pastWalk) addOutsiders(from, to iam.Time) {
	a := w.audience
	w.rows.add(rowKey{kind: "everyone"}, w.rows.internAnswers(a.question.OfEveryone(), nil, w.isPolicyHidden()), from, to)
	w.rows.add(rowKey{kind: v1.AllUsers}, w.evaluateGroup("", from), from, to)
	for _, x := range listExternalAccess(w.Call, a.question, a.record) {
		w.rows.add(rowKey{kind: x.Kind, name: x.Name}, w.rows.intern(x.Access), from, to)
	}
	_, isRecorded := w.View.Bucket(a.bucket)
	switch {
	case a.record.Account != w.Caller.Account:
		w.rows.addUnknown("the bucket was not in this account", from, to)
	case !isRecorded && from < w.erased.ofAccount:
		w.rows.addUnknown("an erased account may have owned the bucket", from, min(to, w.erased.ofAccount))
	}
}

func (w *pastWalk) isPolicyHidden() bool { return !bucket.SeesBucket(w.Call, w.audience.record) }

// finding is the access of a principal from a time on.
type finding struct {
	from   iam.Time
	has    *pastAccess // nil: none
	groups []string    // see findExplainingGroups
}

// addPrincipal adds the rows of a principal's open period.
func (w *pastWalk) addPrincipal(p *pastPrincipal, from iam.Time) {
	x, to := newAccessor(w.Call, p.ref), p.to
	key := rowKey{kind: x.Kind, name: x.Name, user: x.User, resource: x.Resource, id: p.id}
	for _, f := range w.examine(&x, from, to) {
		w.addFinding(p, key, f, to)
		to = f.from
	}
}

// examine returns the access of a principal in a time, newest first, because it can expire. It is empty if no policy connects the
// principal with the bucket.
func (w *pastWalk) examine(x *accessor, from, to iam.Time) (all []finding) {
	w.Now = from
	a := w.audience
	r := a.relate(x)
	if !r.direct && !r.member && !a.bucketPolicy.General || a.isLinkElsewhere(x) {
		return nil
	}
	who := w.resolve(x.ref)
	if who == nil {
		return nil
	}
	mayBeMember := x.user != nil && (!r.direct || x.user.Role != "")
	for _, start := range listStarts(who, from, min(to, w.last)) {
		f := finding{from: start, has: w.evaluate(x.ref, who, start)}
		if f.has != nil && mayBeMember {
			f.groups = w.findExplainingGroups(x.user, f.has, start)
		}
		all = append(all, f)
	}
	return all
}

func (w *pastWalk) addFinding(p *pastPrincipal, key rowKey, f finding, to iam.Time) {
	for _, name := range f.groups {
		key.through = name
		w.rows.addTo(&p.rows, pastRow{key, withoutStatements, "", f.from, to})
	}
	if f.has == nil || len(f.groups) > 0 {
		return
	}
	trust := ""
	switch p.ref.Kind {
	case iam.KindRole:
		role, _ := w.View.Role(p.ref.Account, p.ref.Name)
		trust = describeTrust(w.Node.Document(policy.Trust, role.Trust))
	case iam.KindGroup:
		if g, _ := w.View.Group(p.ref.Account, p.ref.Name); g.DN != "" {
			w.rows.addUnknown("members of "+g.DN+" who have no user", f.from, to)
		}
	}
	w.rows.addTo(&p.rows, pastRow{key, f.has, trust, f.from, to})
}

// describeTrust returns a line for each principal of a trust policy, with its conditions.
func describeTrust(d *policy.Document) string {
	var lines []string
	for _, st := range d.Statements {
		prefix, conditions := "", []string{""}
		if st.Effect == policy.Deny {
			prefix = "not "
		}
		if st.Principals.Not {
			prefix += "anyone but "
		}
		for _, c := range st.Conditions {
			text := "if " + c.Key.Value + " " + c.Operator.String()
			for _, v := range c.Values {
				text += " " + v.Value
			}
			conditions = append(conditions, text)
		}
		for _, p := range st.Principals.List {
			lines = append(lines, strings.ReplaceAll(prefix+p.Value+strings.Join(conditions, " "), "\n", " "))
		}
	}
	return strings.Join(lines, "\n")
}

// resolve returns an identity with its policies for the bucket, which still have their expirations. It is nil if there is none.
func (w *pastWalk) resolve(ref iam.Ref) *authz.Identity {
	a := w.audience
	if ref.Kind == iam.KindGroup {
		holder := entity.Holder{Ref: ref} // without a name, it has no policies
		if g, ok := w.View.Group(ref.Account, ref.Name); ok {
			holder = entity.OfGroup(g)
		}
		who := groupIdentity(w.Call, holder)
		who.Policies.Identity = entity.PoliciesOfGroup(w.Call, holder)
		return a.scopes.narrow(who, a.bucket)
	}
	who, ok := authz.ResolveRef(w.View, ref)
	if !ok {
		return nil
	}
	who = a.scopes.narrow(who, a.bucket)
	isOwnSession := func(arn iam.ARN) bool { return strings.HasPrefix(arn.Resource(), "assumed-role/"+who.Role.Name+"/") }
	if who.User != nil && who.Role != nil && slices.ContainsFunc(a.bucketPolicy.Sessions, isOwnSession) {
		// The history lacks the names of an SSO user's sessions, so the user stands for all sessions, as a role does.
		who.Principal.ARN, who.User, who.ServiceAccount = "", nil, nil
	}
	return who
}

// listStarts returns from, and the later times up to last at which an identity or one of its policies expires, in descending order.
func listStarts(who *authz.Identity, from, last iam.Time) []iam.Time {
	starts := []iam.Time{from}
	add := func(t iam.Time) {
		if from < t && t <= last {
			starts = append(starts, t)
		}
	}
	add(who.Expires)
	policies := who.Policies.Identity
	if who.Policies.Parent != nil {
		policies = slices.Concat(policies, *who.Policies.Parent)
	}
	for _, p := range policies {
		attached, document := policy.CutUntil(p.Document)
		for _, text := range []string{attached, policy.Ends(document)} {
			if text == "" {
				continue
			}
			if t, err := time.Parse(time.RFC3339, text); err == nil {
				add(iam.At(t))
			}
		}
	}
	slices.Sort(starts)
	slices.Reverse(starts)
	return slices.Compact(starts)
}

// evaluate returns the access of an identity at a time, or nil if it has none.
func (w *pastWalk) evaluate(ref iam.Ref, who *authz.Identity, at iam.Time) *pastAccess {
	if who.Refused(at) != authz.NoFault {
		return nil
	}
	var expiring authz.PolicySet
	if ref.Kind != iam.KindServiceAccount {
		expiring = who.Policies.Identity
	}
	then := who.At(at)
	class, hasClass := w.findClass(who, then)
	has, isKnown := w.classes[string(class)]
	if hasClass && isKnown {
		return has
	}
	has = w.rows.internAnswers(evaluateQuestion(w.audience.question, ref, then), expiring, w.isPolicyHidden())
	if hasClass && len(w.classes) < maxPastClasses {
		w.classes[string(class)] = has
	}
	return has
}

// groupAccess is the access of a group from one time to another, between which none of its policies expires.
type groupAccess struct {
	has      *pastAccess
	from, to iam.Time
}

// evaluateGroup returns the access of a group's members. Without a name, it is that of a user who has no policies.
func (w *pastWalk) evaluateGroup(name string, at iam.Time) *pastAccess {
	if g, isKnown := w.groups[name]; isKnown && g.from <= at && at <= g.to {
		return g.has
	}
	ref := iam.Ref{Account: w.Caller.Account, Kind: iam.KindGroup, Name: name}
	who := w.resolve(ref)
	g := groupAccess{has: w.evaluate(ref, who, at), from: listStarts(who, w.since, at)[0], to: w.last}
	if later := listStarts(who, at, w.last); len(later) > 1 {
		g.to = later[len(later)-2] - 1
	}
	w.groups[name] = g
	return g.has
}

// findExplainingGroups returns the groups whose rows have exactly a user's access, or [v1.AllUsers]. It returns nil if the user's
// access differs, for example because of a Deny or a permissions boundary.
func (w *pastWalk) findExplainingGroups(u *iam.User, has *pastAccess, at iam.Time) (names []string) {
	general := w.evaluateGroup("", at)
	var granted []*pastAccess
	for _, name := range u.MemberOf() {
		expires := iam.ExpiresOf(u.GroupsUntil, name)
		if !w.audience.groupRelevance(name).allows || expires != 0 && expires.ISO() <= at.ISO() { // policies expire by the second
			continue
		}
		if g := w.evaluateGroup(name, at); g != nil && g != general {
			names, granted = append(names, name), append(granted, g)
		}
	}
	if len(names) == 0 && general != nil {
		names, granted = []string{v1.AllUsers}, []*pastAccess{general}
	}
	for kind := range access.Kinds {
		if !isExplained(kind, &has.byKind[kind], granted) {
			return nil
		}
	}
	return names
}

// isExplained reports whether one kind of a user's access is that of one of the groups, and no other group has more.
func isExplained(kind access.Kind, own *v1.Reach, groups []*pastAccess) bool {
	isFound := own.Reach == ""
	for _, g := range groups {
		r := &g.byKind[kind]
		if r.Reach != "" && own.Reach == "" || r.Reach == access.All.String() && own.Reach != r.Reach {
			return false
		}
		isFound = isFound || r.Reach == own.Reach && r.Partial == own.Partial && r.LimitedBy == own.LimitedBy &&
			isSameStatement(r.AllowedBy, own.AllowedBy) && isSameStatement(r.DeniedBy, own.DeniedBy) && slices.Equal(r.Conditions, own.Conditions)
	}
	return isFound
}

func isSameStatement(a, b *authz.StatementName) bool {
	return a == b || a != nil && b != nil && *a == *b
}
