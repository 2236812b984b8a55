package inspect

import (
	"cmp"
	"fmt"
	"iter"
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/access"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// ListAccess lists the principals that can access a bucket or a prefix in it.
func ListAccess(c *call.Call) (*v1.Access, error) {
	resource, err := policy.ResourceNamed(c.Form["resource"])
	if err != nil {
		return nil, iam.Errorf(iam.InvalidInput, "The resource %w.", err)
	}
	bucket := entity.VisibleBucket(c, resource)
	question, err := access.New(resource, bucket)
	if err != nil {
		return nil, iam.Errorf(iam.InvalidInput, "The resource %w; name a bucket, such as s3://photos or s3://photos/2026/.", err)
	}
	from := func(after string) iter.Seq[*accessor] {
		return func(yield func(*accessor) bool) {
			for ref := range listPrincipals(c, after) {
				if !yield(newAccessor(c, ref)) {
					return
				}
			}
		}
	}
	hidden := entity.Hidden(c, "iam:SimulatePrincipalPolicy")
	keep := func(a *accessor) bool {
		return (c.Form["kind"] == "" || c.Form["kind"] == a.Kind) && c.Matches(cmp.Or(a.Name, a.Kind), a.User) && evaluateAccess(c, question, a) && !hidden(a.ref)
	}
	shown, end, err := call.Searched(c, from, (*accessor).marker, keep)
	answer := &v1.Access{Resource: resource, Principals: []v1.Accessor{}, Page: v1.Page{Marker: end.Marker}}
	if c.Form["Marker"] == "" {
		warnHidden(c, bucket)
		if c.Form["kind"] == "" {
			answer.Principals = listExternalAccess(c, question, bucket)
		}
	}
	if err != nil {
		return answer, err
	}
	source, err := newSources(c, resource, bucket)
	if err != nil {
		return nil, err
	}
	for _, a := range shown {
		if err := c.HTTP.Context().Err(); err != nil {
			return nil, err // the client has disconnected
		}
		if who := resolveIdentity(c, a.ref); who != nil {
			a.Sources = source.list(a.ref, who)
		}
		answer.Principals = append(answer.Principals, a.Accessor)
	}
	return answer, nil
}

// resolveIdentity returns the identity of a principal, or nil if it has none.
func resolveIdentity(c *call.Call, ref iam.Ref) *authz.Identity {
	if ref.Kind == iam.KindGroup {
		g, _ := c.View.Group(ref.Account, ref.Name)
		return groupIdentity(c, entity.OfGroup(g))
	}
	if who, ok := authz.ResolveRef(c.View, ref); ok && ref.Kind != 0 {
		return who.At(c.Now)
	}
	return nil
}

type accessor struct {
	v1.Accessor
	ref iam.Ref
}

// marker returns the pagination marker at which listPrincipals resumes after a. Service accounts are sorted by their user.
func (a *accessor) marker() string {
	ref := a.ref
	if ref.Kind == iam.KindServiceAccount {
		ref.Name = a.User + " " + ref.Name
	}
	return entity.PrincipalMark(ref)
}

func newAccessor(c *call.Call, ref iam.Ref) *accessor {
	a := &accessor{v1.Accessor{Kind: ref.Kind.String(), Name: ref.Name}, ref}
	if ref.Kind == 0 {
		a.Kind = "everyone"
	}
	if u, ok := c.View.User(ref.Account, ref.Name); ok && ref.Kind == iam.KindUser {
		a.Application = strings.HasPrefix(u.Path, entity.ApplicationPath)
	}
	if s, ok := c.View.ServiceAccount(iam.AccessKeyID(ref.Name)); ok && ref.Kind == iam.KindServiceAccount {
		a.User = s.Parent
		if path, leads := policy.LinkedBy(s.Policy); leads && s.IsLink() {
			a.Kind, a.Resource = "link", "s3://"+path
		}
	}
	return a
}

// evaluateAccess fills in a.Access, and reports whether any statement allows the principal any access.
func evaluateAccess(c *call.Call, question *access.Question, a *accessor) bool {
	var answers [access.Kinds]access.Answer
	switch ref := a.ref; ref.Kind {
	case 0:
		answers = question.OfEveryone()
	case iam.KindGroup:
		g, _ := c.View.Group(ref.Account, ref.Name)
		answers = question.OfGroup(ref.Account, groupPolicies(c, entity.OfGroup(g)))
	default:
		who, ok := authz.ResolveRef(c.View, ref)
		if !ok || who.Refused(c.Now) != authz.NoFault {
			return false
		}
		answers = question.Of(who.At(c.Now))
	}
	a.Access = describeAccess(answers)
	return len(a.Access) > 0
}

// describeAccess returns the kinds of access that a statement allows.
func describeAccess(answers [access.Kinds]access.Answer) map[string]v1.Reach {
	reaches := map[string]v1.Reach{}
	for kind, x := range answers {
		if x.Action != "" {
			reaches[access.Kind(kind).String()] = v1.Reach{
				Reach: x.Reach.String(), Action: x.Action, Example: x.Example, Conditions: x.Conditions,
				AllowedBy: x.Gives, DeniedBy: x.Takes, LimitedBy: x.Layer, Incomplete: x.Incomplete,
			}
		}
	}
	return reaches
}

// groupPolicies returns a group's policies together with the account's service control policies.
func groupPolicies(c *call.Call, e entity.Holder) authz.Policies {
	root, _ := authz.ResolveRef(c.View, iam.Ref{Account: e.Ref.Account, Kind: iam.KindRoot})
	return authz.Policies{Identity: entity.PoliciesOfGroup(c, e).At(c.Now), ServiceControl: root.Policies.ServiceControl}
}

// listPrincipals yields the account's principals after a marker: anonymous callers as the zero
// reference, then the root user, users, groups, roles and service accounts.
func listPrincipals(c *call.Call, after string) iter.Seq[iam.Ref] {
	account := c.Caller.Account
	section, name, _ := strings.Cut(after, " ")
	all := map[iam.Kind]func(after string) iter.Seq[iam.Ref]{
		0:             func(string) iter.Seq[iam.Ref] { return singleRef(iam.Ref{}) },
		iam.KindRoot:  func(string) iter.Seq[iam.Ref] { return singleRef(iam.Ref{Account: account, Kind: iam.KindRoot}) },
		iam.KindUser:  func(after string) iter.Seq[iam.Ref] { return refs(c.View.Users(account, after)) },
		iam.KindGroup: func(after string) iter.Seq[iam.Ref] { return refs(c.View.Groups(account, after)) },
		iam.KindRole:  func(after string) iter.Seq[iam.Ref] { return refs(c.View.Roles(account, after)) },
		iam.KindServiceAccount: func(after string) iter.Seq[iam.Ref] {
			if after == "" {
				return refs(c.View.ServiceAccountsWithin(account, nil))
			}
			user, key, _ := strings.Cut(after, " ")
			return refs(c.View.ServiceAccountsWithin(account, &iam.ServiceAccount{Account: account, Parent: user, Key: iam.AccessKeyID(key)}))
		},
	}
	return func(yield func(iam.Ref) bool) {
		for kind := iam.Kind(0); kind <= iam.KindServiceAccount; kind++ {
			from, at := "", fmt.Sprint(uint8(kind))
			switch {
			case at < section, at == section && kind <= iam.KindRoot:
				continue
			case at == section:
				from = name
			}
			for ref := range all[kind](from) {
				if !yield(ref) {
					return
				}
			}
		}
	}
}

func singleRef(ref iam.Ref) iter.Seq[iam.Ref] { return func(yield func(iam.Ref) bool) { yield(ref) } }

func refs[R interface{ Ref() iam.Ref }](records iter.Seq[R]) iter.Seq[iam.Ref] {
	return func(yield func(iam.Ref) bool) {
		for r := range records {
			if !yield(r.Ref()) {
				return
			}
		}
	}
}
