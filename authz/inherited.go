package authz

import (
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// InheritedPolicy is a policy of another record of the same person. Only its Deny statements apply.
type InheritedPolicy struct {
	Policy
	From iam.Ref // a user or group
}

// String names the policy and its source.
func (p InheritedPolicy) String() string {
	return p.Name + " (inherited from " + p.From.Kind.String() + " " + p.From.Name + ")"
}

// ListInherited returns the inherited policies of a user that may have a Deny.
func ListInherited(v *state.View, u *iam.User) []InheritedPolicy {
	r := resolver{view: v, Identity: &Identity{}}
	return r.inherit(u)
}

// addDenies adds the Deny statements of the person's other records.
func (r *resolver) addDenies(u *iam.User) {
	ends := r.Ends
	for _, p := range r.inherit(u) {
		r.Policies.Identity = append(r.Policies.Identity, Policy{Name: p.String(), Document: policy.DeniesOnly(p.Document)})
	}
	r.Ends = ends // no Allow of these policies applies, so none ends
}

// inherit reads the person's other records. A missing user fails closed.
func (r *resolver) inherit(u *iam.User) (all []InheritedPolicy) {
	add := func(kind iam.Kind, name string, set PolicySet) {
		for _, p := range set {
			if mayDeny(p.Document) { // each other document would only keep callers from sharing their compiled policies
				all = append(all, InheritedPolicy{p, iam.Ref{Account: u.Account, Kind: kind, Name: name}})
			}
		}
	}
	groups := slices.Clone(u.DenyGroups)
	for _, name := range u.DenyUsers {
		r.read(iam.TableUsers, u.Account, iam.Fold(name))
		other, ok := r.view.User(u.Account, name)
		if !ok {
			r.refuse(OwnerGone)
			return nil
		}
		groups = append(groups, other.MemberOf()...)
		add(iam.KindUser, name, r.policies(nil, nil, other.Inline))
		if u.Role != "" { // the attachments of an LDAP user are a copy of the directory's, which an earlier name no longer follows
			add(iam.KindUser, name, r.policies(other.Attached, other.AttachedUntil, nil))
		} else {
			r.Principal.Provisioned = r.Principal.Provisioned.with(signInARN(other))
		}
		r.Principal.Provisioned = r.Principal.Provisioned.with(other.ARN())
	}
	slices.Sort(groups)
	for _, name := range slices.Compact(groups) {
		add(iam.KindGroup, name, r.group(u.Account, name))
	}
	return all
}

// signInARN returns the ARN of an LDAP user's sessions.
func signInARN(u *iam.User) iam.ARN { return stsARN(u.Account, "federated-user/"+u.Name) }

// boundaryOf returns the permissions boundary of a user. An LDAP user without one gets that of the entry's newest other user that has
// one. [resolver.inherit] notes these records.
func (r *resolver) boundaryOf(u *iam.User) iam.ARN {
	if u.Boundary != "" {
		return u.Boundary
	}
	newest := u
	for _, name := range u.DenyUsers {
		if other, ok := r.view.User(u.Account, name); ok && other.Boundary != "" && (newest == u || other.Created > newest.Created) {
			newest = other
		}
	}
	return newest.Boundary
}

// mayDeny is false only for a document without a Deny. JSON can escape letters.
func mayDeny(document string) bool {
	return strings.Contains(document, "Deny") || strings.Contains(document, `\u`)
}

// ARNList has ARNs, each followed by a line break, because LDAP names can have spaces. Unlike a slice, it keeps a [Principal] comparable.
type ARNList string

func (l ARNList) with(arn iam.ARN) ARNList { return l + ARNList(arn) + "\n" }

// All returns the ARNs.
func (l ARNList) All() (all []iam.ARN) {
	for line := range strings.Lines(string(l)) {
		all = append(all, iam.ARN(strings.TrimSuffix(line, "\n")))
	}
	return all
}

// ContainsFunc reports whether an ARN matches.
func (l ARNList) ContainsFunc(matches func(iam.ARN) bool) bool {
	for rest := string(l); rest != ""; {
		var arn string
		arn, rest, _ = strings.Cut(rest, "\n")
		if matches(iam.ARN(arn)) {
			return true
		}
	}
	return false
}
