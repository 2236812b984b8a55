package fsm

import (
	"cmp"
	"maps"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// One person can have several users. Sidecars find records only by name, so each user lists the other records that restrict it. Like
// grantors, these links follow from the effect of a command, and are not part of a dry run or of an undo. They depend on no policy
// and on no local or provisioned membership, so only a change of identifiers, claims, mappings or a status rewrites a user.

// changedPersons has the causes for which links can be outdated after a command.
type changedPersons struct {
	users         []*iam.User                           // both versions
	named         []*iam.User                           // that are new, or have other names or SCIM attributes
	values        map[iam.AccountID]map[claimValue]bool // whose groups have changed, for any provider
	scimProviders map[iam.AccountID]string              // before a command that may change them
	isRaised      bool                                  // to [iam.PersonLevel] or [iam.MatchLevel]
}

// findChangedPersons must be called before the changes are applied.
func (s *step) findChangedPersons() (found changedPersons) {
	for _, c := range s.changes {
		switch table := c.Table(); {
		case s.view.Level() < iam.PersonLevel:
			found.isRaised = found.isRaised || c.Level != nil && c.Level.Number >= iam.PersonLevel
		case c.Level != nil:
			found.isRaised = found.isRaised || s.view.Level() < iam.MatchLevel && c.Level.Number >= iam.MatchLevel
		case table == iam.TableUsers:
			found.addUser(s.view, s.view.Inverse(c).User, c.User)
		case table == iam.TableRoles:
			found.addRole(s.view, s.view.Inverse(c).Role, c.Role)
		case table == iam.TableGroups:
			found.addGroup(cmp.Or(s.view.Inverse(c).Group, new(iam.Group)), cmp.Or(c.Group, new(iam.Group)))
		case table == iam.TableProviders:
			_, account, _ := state.KeyOf(c)
			found.addSCIMProvider(s.view, account)
		}
	}
	return found
}

func (c *changedPersons) addUser(v *state.View, was, is *iam.User) {
	if was != nil && is != nil && hasSameLinks(was, is) {
		return
	}
	if is != nil && (was == nil || !was.SCIM.Equal(is.SCIM) || !slices.Equal(was.ClaimedNames(), is.ClaimedNames())) {
		c.named = append(c.named, is)
	}
	for _, u := range []*iam.User{was, is} {
		if u == nil {
			continue
		}
		c.users = append(c.users, u)
		if u.SCIM.HasToken() || u.SCIMProvider != "" {
			c.addSCIMProvider(v, u.Account)
		}
	}
}

// hasSameLinks reports whether two versions of a user are equal in everything that a [linker] reads or writes.
func hasSameLinks(a, b *iam.User) bool {
	return a.Name == b.Name && a.Role == b.Role && a.Person == b.Person && a.OwnClient == b.OwnClient && a.UUID == b.UUID &&
		a.SCIM.Equal(b.SCIM) && a.SCIMProvider == b.SCIMProvider && a.IsDisabled() == b.IsDisabled() && hasSameMatches(a, b) &&
		slices.EqualFunc(a.Claims, b.Claims, iam.Claim.Equal) && slices.Equal(a.Groups, b.Groups) && linksOf(a).equal(linksOf(b))
}

func (c *changedPersons) addRole(v *state.View, was, is *iam.Role) {
	isSame := was != nil && is != nil && was.MappedOnly == is.MappedOnly
	if role := cmp.Or(was, is); role != nil && !isSame {
		c.users = slices.AppendSeq(c.users, v.PeopleOf(role))
	}
}

func (c *changedPersons) addGroup(was, is *iam.Group) {
	for _, m := range slices.Concat(was.SSO, is.SSO) {
		if was.Name == is.Name && slices.Contains(was.SSO, m) == slices.Contains(is.SSO, m) {
			continue
		}
		if c.values == nil {
			c.values = map[iam.AccountID]map[claimValue]bool{}
		}
		account := m.Role.Account()
		if c.values[account] == nil {
			c.values[account] = map[claimValue]bool{}
		}
		c.values[account][claimValue{m.Claim, m.Value}] = true
	}
}

func (c *changedPersons) addSCIMProvider(v *state.View, account iam.AccountID) {
	if c.scimProviders == nil {
		c.scimProviders = map[iam.AccountID]string{}
	}
	c.scimProviders[account] = v.SCIMProvider(account)
}

// linkPersons writes the users whose links are outdated. next has the changes of the command.
func (s *step) linkPersons(next *state.Builder, changed changedPersons) {
	s.addDerived(next, s.recordFormerNames(next.Peek(), changed.users))
	if changed.isRaised {
		for c := range next.Peek().Table(iam.TableUsers) {
			changed.addUser(next.Peek(), nil, c.User)
		}
	}
	for _, account := range slices.Sorted(maps.Keys(changed.scimProviders)) {
		s.addDerived(next, recordSCIMProvider(next.Peek(), account))
		if v := next.Peek(); v.SCIMProvider(account) != changed.scimProviders[account] {
			changed.users = slices.AppendSeq(changed.users, v.Users(account, ""))
			changed.named = slices.AppendSeq(changed.named, v.Users(account, ""))
		}
	}
	if next.Peek().Level() >= iam.MatchLevel && len(changed.users)+len(s.signIns) > 0 {
		matched := rematch(next.Peek(), &changed, s.signIns)
		s.addDerived(next, matched)
		for _, c := range matched {
			changed.users = append(changed.users, c.User)
		}
	}
	for _, account := range slices.Sorted(maps.Keys(changed.values)) {
		for u := range next.Peek().Users(account, "") {
			for value := range valuesOf(u) {
				if changed.values[account][value] {
					changed.users = append(changed.users, u)
					break
				}
			}
		}
	}
	if len(changed.users) > 0 {
		s.addDerived(next, relink(next.Peek(), changed.users))
	}
}

func (s *step) addDerived(next *state.Builder, changes []iam.Change) {
	s.addSilent(next.Peek(), changes)
	s.put(changes...)
	next.Add(changes)
}
