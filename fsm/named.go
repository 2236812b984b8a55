package fsm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// A principal in a trust policy or bucket policy refers to the user or role that had the name when the policy was saved (IAM
// user guide, "AWS JSON policy elements: Principal"). A rename is propagated to the policies, and a new principal with the
// name of a deleted one inherits no access.

// maxForeign is the maximum number of policies in other accounts that are updated for one user or role. It prevents other
// accounts from blocking a rename or deletion.
const maxForeign = 1000

// move records that a user or role has a new ARN, or that it was deleted and its unique id replaces the ARN.
type move struct{ was, now iam.ARN }

func (s *step) recordMove(was, now iam.ARN) {
	if was != now {
		s.moved = append(s.moved, move{was, now})
	}
}

// bindNames returns the names of a policy as they are stored when the policy is saved. A name that does not exist yet refers
// to the first principal that gets it.
func bindNames(names *iam.Names) *iam.Names {
	list := slices.Clone(names.All())
	for i := range list {
		list[i].Now = cmp.Or(list[i].Now, list[i].Written)
	}
	return iam.NamesOf(list)
}

// NamesIn returns the users and roles that a trust policy or bucket policy names as principals.
func NamesIn(document string) *iam.Names {
	var list []iam.Named
	policy.RenamePrincipals(document, func(name string) string {
		n := iam.Named{Written: iam.ARN(name)}
		if kind, _, _ := strings.Cut(n.Written.Resource(), "/"); (kind == "user" || kind == "role") && !slices.Contains(list, n) {
			list = append(list, n)
		}
		return name
	})
	return iam.NamesOf(list)
}

// bindAllNames binds the names in policies that were saved before the store tracked names. It changes at most as many
// records as one command can change at the store's new feature level.
func (s *step) bindAllNames() {
	accounts := []iam.AccountID{s.view.Store().Account}
	for a := range s.view.Accounts("") {
		accounts = append(accounts, a.ID)
	}
	for _, account := range accounts {
		for r := range s.view.Roles(account, "") {
			if names := bindNames(NamesIn(r.Trust)); names != nil && len(s.changes) < MaxMany {
				r = clone(r)
				r.Named = names
				s.put(iam.Change{Role: r})
			}
		}
	}
	for b := range s.view.Buckets("") {
		if names := bindNames(NamesIn(b.Policy)); names != nil && len(s.changes) < MaxMany {
			b = clone(b)
			b.Named = names
			s.put(iam.Change{Bucket: b})
		}
	}
}

// updatePrincipals updates the policies that name a principal that this command renamed, deleted or restored.
func (s *step) updatePrincipals() *iam.Error {
	moved := s.moved
	if len(moved) == 0 {
		return nil
	}
	s.moved = nil
	var naming []iam.Ref
	seen := map[iam.Ref]bool{}
	for _, m := range moved {
		foreign := 0
		for ref := range s.view.Naming(m.was) {
			if s.ownerOf(ref) != m.was.Account() {
				foreign++
			}
			if foreign <= maxForeign && !seen[ref] {
				seen[ref], naming = true, append(naming, ref)
			}
		}
	}
	if len(naming) == 0 {
		return nil
	}
	if len(naming) > s.most() {
		return iam.Errorf(iam.LimitExceeded, "%d trust policies and bucket policies refer to %s, which is too many to update at once. First remove the principal from some of them.", len(naming), moved[0].was)
	}
	now := make(map[iam.ARN]iam.ARN, len(moved))
	for _, m := range moved {
		now[m.was] = m.now
	}
	changed := s.policiesChanged()
	for _, ref := range naming {
		c, again := changed[ref]
		if !again {
			c = s.policyOf(ref)
		}
		switch {
		case c.Role != nil:
			r := clone(c.Role)
			r.Trust, r.Named = renameInPolicy(r.Trust, r.Named, now)
			s.put(iam.Change{Role: r})
		case c.Bucket != nil:
			b := clone(c.Bucket)
			b.Policy, b.Named = renameInPolicy(b.Policy, b.Named, now)
			s.put(iam.Change{Bucket: b})
		}
	}
	return nil
}

// policiesChanged returns the roles and buckets that the command itself changes or deletes, indexed by the references that
// [state.View.Naming] returns.
func (s *step) policiesChanged() map[iam.Ref]iam.Change {
	changed := map[iam.Ref]iam.Change{}
	for _, c := range s.changes {
		switch {
		case c.Role != nil:
			changed[c.Role.Ref()] = c
		case c.Bucket != nil:
			changed[iam.Ref{Name: c.Bucket.Name}] = c
		case c.Delete != nil && c.Delete.Table == iam.TableRoles:
			changed[iam.Ref{Account: c.Delete.Account, Kind: iam.KindRole, Name: c.Delete.Name}] = c
		case c.Delete != nil && c.Delete.Table == iam.TableBuckets:
			changed[iam.Ref{Name: c.Delete.Name}] = c
		}
	}
	return changed
}

func (s *step) ownerOf(ref iam.Ref) iam.AccountID {
	if ref.Kind == iam.KindRole {
		return ref.Account
	}
	b, _ := s.view.Bucket(ref.Name)
	return b.Account
}

func (s *step) policyOf(ref iam.Ref) iam.Change {
	if ref.Kind == iam.KindRole {
		r, _ := s.view.Role(ref.Account, ref.Name)
		return iam.Change{Role: r}
	}
	b, _ := s.view.Bucket(ref.Name)
	return iam.Change{Bucket: b}
}

// renameInPolicy returns a policy and its names after some of its principals have moved.
func renameInPolicy(document string, names *iam.Names, now map[iam.ARN]iam.ARN) (string, *iam.Names) {
	list := make([]iam.Named, len(names.All()))
	meant := map[string]string{}
	for i, n := range names.All() {
		if to, moved := now[n.Now]; moved {
			meant[string(n.Now)] = string(to)
			n.Now = to
		}
		list[i] = n
	}
	return policy.RenamePrincipals(document, func(name string) string {
		if to, ok := meant[name]; ok {
			return to
		}
		return name
	}), iam.NamesOf(list)
}
