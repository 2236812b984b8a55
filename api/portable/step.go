package portable

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// Steps cuts a document into documents of at most the given number of identities and bytes,
// in an order in which none needs a later one. A larger identity is a step of its own, and roles that trust each other
// are in one.
func (d *Document) Steps(items, bytes int) (steps []Document) {
	fresh := func() Document { return Document{Format: d.Format, Source: d.Source} }
	step, count, size := fresh(), 0, 0
	whole := false // what comes next belongs into the same step
	add := func(item any, put func()) {
		text, err := json.Marshal(item)
		if err != nil {
			text = nil // the request will say so
		}
		if count > 0 && !whole && (count >= items || size+len(text) > bytes) {
			steps = append(steps, step)
			step, count, size = fresh(), 0, 0
		}
		count, size = count+1, size+len(text)
		put()
	}
	for _, p := range d.Policies {
		add(p, func() { step.Policies = append(step.Policies, p) })
	}
	for _, g := range d.Groups {
		add(g, func() { step.Groups = append(step.Groups, g) })
	}
	for _, u := range d.Users {
		add(u, func() { step.Users = append(step.Users, u) })
	}
	roles := d.RolesInOrder()
	place, last := map[string]int{}, 0
	for i, r := range roles {
		place[iam.Fold(r.Name)] = i
	}
	for i, r := range roles {
		whole = i > 0 && i <= last // one before trusts it or a later one
		add(r, func() { step.Roles = append(step.Roles, r) })
		for _, ref := range trusted(r.Trust) {
			if ref.Kind == iam.KindRole {
				last = max(last, place[iam.Fold(ref.Name)])
			}
		}
	}
	whole = false
	for _, s := range d.ServiceAccounts {
		add(s, func() { step.ServiceAccounts = append(step.ServiceAccounts, s) })
	}
	return append(steps, step)
}

// RolesInOrder returns the roles, each behind those that it trusts unless these trust it too.
func (d *Document) RolesInOrder() []Role {
	x, seen, all := d.Index(), map[*Role]bool{}, make([]Role, 0, len(d.Roles))
	var add func(*Role)
	add = func(r *Role) {
		if r == nil || seen[r] {
			return
		}
		seen[r] = true
		for _, ref := range trusted(r.Trust) {
			if ref.Kind == iam.KindRole {
				add(x.roles[iam.Fold(ref.Name)])
			}
		}
		all = append(all, *r)
	}
	for i := range d.Roles {
		add(&d.Roles[i])
	}
	return all
}

// trusted returns the users and roles whom a trust policy names.
func trusted(trust Text) (all []iam.Ref) {
	for _, st := range policy.ParseStored([]byte(trust), policy.Trust).Statements {
		for _, p := range st.Principals.List {
			switch path := strings.Split(iam.ARN(p.Value).Resource(), "/"); path[0] {
			case "user":
				all = append(all, iam.Ref{Kind: iam.KindUser, Name: path[len(path)-1]})
			case "role":
				all = append(all, iam.Ref{Kind: iam.KindRole, Name: path[len(path)-1]})
			case "assumed-role":
				all = append(all, iam.Ref{Kind: iam.KindRole, Name: path[min(1, len(path)-1)]})
			}
		}
	}
	return all
}

// Index finds the identities of a document that others need.
type Index struct {
	policies map[string]*Policy
	groups   map[string]*Group
	users    map[string]*User
	roles    map[string]*Role
	accounts map[string][]ServiceAccount // by parent, in the document's order, and without their policies
}

// Index returns the index of a document, which must not be changed afterwards.
func (d *Document) Index() *Index {
	x := &Index{map[string]*Policy{}, map[string]*Group{}, map[string]*User{}, map[string]*Role{}, map[string][]ServiceAccount{}}
	for i := range d.Policies {
		p := &d.Policies[i]
		x.policies[iam.Fold(p.Name)], x.policies[iam.Fold(p.Ref())] = p, p
	}
	for i := range d.Groups {
		x.groups[iam.Fold(d.Groups[i].Name)] = &d.Groups[i]
	}
	for i := range d.Users {
		x.users[iam.Fold(d.Users[i].Name)] = &d.Users[i]
	}
	for i := range d.Roles {
		x.roles[iam.Fold(d.Roles[i].Name)] = &d.Roles[i]
	}
	for _, s := range d.ServiceAccounts {
		parent := iam.Fold(s.Parent)
		x.accounts[parent] = append(x.accounts[parent], ServiceAccount{ID: s.ID, Secret: s.Secret, Parent: s.Parent})
	}
	return x
}

// Given returns what a step needs of others: see [Import.Given]. It is nil if that is
// nothing.
func (x *Index) Given(step *Document) *Document {
	n := needed{index: x, seen: map[any]bool{}}
	for i := range step.Policies {
		n.seen[x.policies[iam.Fold(step.Policies[i].Ref())]] = true
	}
	for i := range step.Groups {
		n.seen[x.groups[iam.Fold(step.Groups[i].Name)]] = true
	}
	for i := range step.Users {
		n.seen[x.users[iam.Fold(step.Users[i].Name)]] = true
	}
	for i := range step.Roles {
		n.seen[x.roles[iam.Fold(step.Roles[i].Name)]] = true
	}
	for _, g := range step.Groups {
		n.policies(g.Policies...)
	}
	for i := range step.Roles {
		n.role(&step.Roles[i])
	}
	for i := range step.Users {
		n.user(&step.Users[i])
	}
	for _, s := range step.ServiceAccounts {
		n.userNamed(s.Parent)
		n.accountsBefore(&s)
	}
	if n.Len() == 0 {
		return nil
	}
	n.Format, n.Source = step.Format, step.Source
	return &n.Document
}

// needed collects what a step needs.
type needed struct {
	Document
	index *Index
	seen  map[any]bool // pointers into the whole document, and the names of parents
}

// accountsBefore adds the service accounts of earlier steps that count towards the limit of a service account's user.
func (n *needed) accountsBefore(s *ServiceAccount) {
	parent := iam.Fold(s.Parent)
	if n.seen[parent] {
		return
	}
	n.seen[parent] = true
	all := n.index.accounts[parent]
	first := slices.IndexFunc(all, func(other ServiceAccount) bool { return other.ID == s.ID })
	n.ServiceAccounts = append(n.ServiceAccounts, all[:max(first, 0)]...)
}

func (n *needed) policies(refs ...string) {
	for _, ref := range refs {
		ref, _ = CutUntil(ref)
		if strings.HasPrefix(ref, "arn:") {
			ref = CopyOf(ref)
		}
		if p := n.index.policies[iam.Fold(ref)]; p != nil && !n.seen[p] {
			n.seen[p] = true
			n.Policies = append(n.Policies, *p)
		}
	}
}

func (n *needed) user(u *User) {
	n.policies(u.Policies...)
	n.policies(u.Boundary)
	for _, name := range u.Groups {
		name, _ = CutUntil(name)
		n.groupNamed(name)
	}
}

func (n *needed) groupNamed(name string) {
	if g := n.index.groups[iam.Fold(name)]; g != nil && !n.seen[g] {
		n.seen[g] = true
		n.policies(g.Policies...)
		n.Groups = append(n.Groups, *g)
	}
}

func (n *needed) userNamed(name string) {
	if u := n.index.users[iam.Fold(name)]; u != nil && !n.seen[u] {
		n.seen[u] = true
		n.user(u)
		n.Users = append(n.Users, *u)
	}
}

func (n *needed) role(r *Role) {
	for _, m := range r.Mappings {
		n.groupNamed(m.Group)
	}
	n.policies(append(slices.Clone(r.Policies), r.Boundary)...)
	for _, ref := range trusted(r.Trust) {
		if ref.Kind == iam.KindUser {
			n.userNamed(ref.Name)
		} else if other := n.index.roles[iam.Fold(ref.Name)]; other != nil && !n.seen[other] {
			n.seen[other] = true
			n.role(other)
			n.Roles = append(n.Roles, *other)
		}
	}
}

// Without returns the document without some identities, by kind and name.
func (d Document) Without(gone map[[2]string]bool) Document {
	d.Policies = slices.DeleteFunc(slices.Clone(d.Policies), func(p Policy) bool { return gone[[2]string{"policy", p.Name}] })
	d.Groups = slices.DeleteFunc(slices.Clone(d.Groups), func(g Group) bool { return gone[[2]string{"group", g.Name}] })
	d.Roles = slices.DeleteFunc(slices.Clone(d.Roles), func(r Role) bool { return gone[[2]string{"role", r.Name}] })
	d.Users = slices.DeleteFunc(slices.Clone(d.Users), func(u User) bool { return gone[[2]string{"user", u.Name}] })
	d.ServiceAccounts = slices.DeleteFunc(slices.Clone(d.ServiceAccounts), func(s ServiceAccount) bool {
		return gone[[2]string{"service account", s.ID}]
	})
	return d
}
