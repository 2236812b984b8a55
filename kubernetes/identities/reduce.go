package identities

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/client"
	"github.com/doorward/doorward/api/portable"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/compare"
	"github.com/doorward/doorward/authz/policy"
)

// reduce revokes the permissions that a resource no longer lists, for rejected resources or, if every is true, for all. It
// grants nothing, so it need not wait until the rest can be applied.
func (n *Namespace) reduce(ctx context.Context, store *client.Client, all resources, refused verdicts, every bool) {
	out := resources{}
	for _, plural := range []string{"groups", "roles", "users"} {
		for _, o := range all[plural] {
			if every || refused[singular[plural]+"/"+o.GetName()].reason == rejected {
				out[plural] = append(out[plural], o)
			}
		}
	}
	if len(out) == 0 {
		return
	}
	is, err := client.Get(ctx, store, v1.Export)
	if err != nil {
		for name := range refused {
			refused.unreduced(name, err)
		}
		return
	}
	for name, less := range out.reduced(&is, refused) {
		less.Format, less.Source = portable.Format, portable.SetSource("kubernetes-"+n.Name)
		if err := out.importReduced(ctx, store, less); err != nil {
			refused.unreduced(name, err)
		}
	}
}

// importReduced imports the reduced form of one identity. It does not repeat an administrator's disabling of a user: the store would
// attribute that to the resource, and the next import would enable the user.
func (r resources) importReduced(ctx context.Context, store *client.Client, less portable.Document) error {
	in := portable.Import{Exact: true, Document: less}
	for i, u := range less.Users {
		if spec, _ := find[userSpec](r["users"], u.Name); !u.Disabled || spec.Disabled {
			continue
		}
		in.Users[i].Disabled = false
		plan, _, err := client.Do(ctx, store, v1.Import, portable.Import{Exact: true, DryRun: true, Document: in.Document})
		if err != nil {
			return err
		}
		in.Users[i].Disabled = plan.Items[i].StaysDisabled == ""
	}
	_, _, err := client.Do(ctx, store, v1.Import, in)
	return err
}

func (v verdicts) unreduced(name string, err error) {
	if one := v[name]; one.reason == rejected {
		one.message += fmt.Sprintf(" The permissions that the resource removes could not be revoked either: %v", err)
		v[name] = one
	}
}

// reduced returns the reduced form of each identity that has more permissions than its resource lists, by KIND/NAME.
func (r resources) reduced(is *portable.Document, refused verdicts) map[string]portable.Document {
	left, h := map[string]portable.Document{}, holdingsOf(is)
	for _, g := range is.Groups {
		if spec, ok := find[groupSpec](r["groups"], g.Name); ok {
			less := g
			less.Policies, less.Inline = both(g.Policies, refused.left(spec.Policies), h.policyDenies), denying(g.Inline)
			if !reflect.DeepEqual(less, g) {
				left["group/"+g.Name] = portable.Document{Groups: []portable.Group{less}}
			}
		}
	}
	for _, role := range is.Roles {
		if spec, ok := find[roleSpec](r["roles"], role.Name); ok {
			less := role
			less.Policies, less.Inline = both(role.Policies, refused.left(spec.Policies), h.policyDenies), denying(role.Inline)
			if narrower(role.Trust, spec.TrustPolicy) {
				less.Trust = spec.TrustPolicy
			}
			if !reflect.DeepEqual(less, role) {
				left["role/"+role.Name] = portable.Document{Roles: []portable.Role{less}}
			}
		}
	}
	for _, u := range is.Users {
		if spec, ok := find[userSpec](r["users"], u.Name); ok {
			u.Keys = nil // an import would only mention them
			less := u
			less.Disabled = u.Disabled || spec.Disabled
			less.Groups = both(u.Groups, spec.Groups, h.groupDenies)
			less.Policies, less.Inline = both(u.Policies, refused.left(spec.Policies), h.policyDenies), denying(u.Inline)
			if !reflect.DeepEqual(less, u) {
				left["user/"+u.Name] = portable.Document{Users: []portable.User{less}}
			}
		}
	}
	return left
}

// both returns the groups or policies that an identity has and its resource still lists, with the earlier expiration. Groups
// and policies with a Deny stay unchanged, because their replacement may be the part that could not be applied.
func both(has, says []string, denies func(name string) bool) (left []string) {
	for _, one := range has {
		at := slices.IndexFunc(says, func(other string) bool { return lastName(other) == lastName(one) })
		switch {
		case denies(lastName(one)):
			left = append(left, one)
		case at >= 0:
			left = append(left, sooner(one, says[at]))
		}
	}
	return left
}

func sooner(has, says string) string {
	name, end := portable.CutUntil(has)
	_, wanted := portable.CutUntil(says)
	at, err := time.Parse(time.RFC3339, wanted)
	if is, never := time.Parse(time.RFC3339, end); err == nil && (never != nil || at.Before(is)) {
		return portable.Until(name, wanted)
	}
	return has
}

// lastName returns the lowercase name of a group or policy that may be written with a path, as an ARN, or with an
// expiration.
func lastName(text string) string {
	name, _ := portable.CutUntil(text)
	return strings.ToLower(name[strings.LastIndexByte(name, '/')+1:])
}

// holdings are the policies and groups of an account, by name in lower case.
type holdings struct {
	policies map[string]string
	groups   map[string]portable.Group
}

func holdingsOf(is *portable.Document) holdings {
	h := holdings{map[string]string{}, map[string]portable.Group{}}
	for _, p := range slices.Concat(policy.Managed, policy.Builtins) {
		h.policies[strings.ToLower(p.Name)] = p.Document
	}
	for _, p := range is.Policies {
		h.policies[strings.ToLower(p.Name)] = string(p.Document)
	}
	for _, g := range is.Groups {
		h.groups[strings.ToLower(g.Name)] = g
	}
	return h
}

// policyDenies reports whether a policy may deny access. An unknown policy is assumed to.
func (h holdings) policyDenies(name string) bool { return denies(h.policies[name]) }

func (h holdings) groupDenies(name string) bool {
	g, known := h.groups[name]
	return !known || len(denying(g.Inline)) > 0 || slices.ContainsFunc(g.Policies, func(p string) bool { return h.policyDenies(lastName(p)) })
}

func denies(document string) bool {
	return slices.ContainsFunc(policy.ParseStored([]byte(document), policy.Identity).Statements, func(st policy.Statement) bool { return st.Effect == policy.Deny })
}

// denying returns the inline policies that contain a Deny. The others are removed, because resources have no inline
// policies.
func denying(inline []portable.Inline) (left []portable.Inline) {
	for _, p := range inline {
		if denies(string(p.Document)) {
			left = append(left, p)
		}
	}
	return left
}

// narrower reports whether the new trust policy provably allows a strict subset of the old one.
func narrower(old, new portable.Text) bool {
	to, err := policy.Parse([]byte(new), policy.Trust)
	return err == nil && compare.Compare(policy.ParseStored([]byte(old), policy.Trust), to).Verdict == compare.Narrower
}
