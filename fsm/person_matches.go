package fsm

import (
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// Names change and are reused, so a match by name is stored when it is found. Only an externalId, an administrator or the deletion of
// the provisioned user ends it. All SSO users of a person have the same matches, so that deleting one of these users loses none.

// maxMatches limits the matches of a person who signs in under ever new names.
const maxMatches = 100

// matcher collects the persons whose matches a command can change.
type matcher struct {
	view   *state.View
	queue  []*iam.User                    // SSO users
	tokens map[idInAccount][]iam.UniqueID // by SSO user, the provisioned users with a name of the token of a sign-in
	stored map[idInAccount][]iam.UniqueID // likewise, with a stored name
	isRead map[idInAccount]bool           // by identifier
}

// rematch returns the changes of the SSO users whose [iam.User.Matches] are outdated.
func rematch(v *state.View, changed *changedPersons, signIns []iam.KeepPerson) (changes []iam.Change) {
	m := matcher{view: v, tokens: map[idInAccount][]iam.UniqueID{}, stored: map[idInAccount][]iam.UniqueID{}, isRead: map[idInAccount]bool{}}
	for i := range signIns {
		m.compareToken(&signIns[i])
	}
	for _, version := range changed.named {
		if u, ok := v.User(version.Account, version.Name); ok {
			m.compareStored(u)
		}
	}
	for _, version := range changed.users {
		m.addRelated(version)
	}
	done := make(map[idInAccount]bool, len(m.queue))
	for _, u := range m.queue {
		if done[idInAccount{u.Account, u.Name}] {
			continue
		}
		person := v.UsersOfPerson(u)
		for _, other := range person {
			done[idInAccount{other.Account, other.Name}] = true
		}
		changes = append(changes, m.update(person)...)
	}
	return changes
}

func (m *matcher) compareToken(c *iam.KeepPerson) {
	u, ok := m.view.User(c.User.Account, c.User.Name)
	if !ok {
		return
	}
	m.queue = append(m.queue, u)
	token := clone(u)
	token.Claims = []iam.Claim{{Name: iam.NameClaims[0], Values: c.Names}, {Name: iam.ObjectClaim, Values: []string{u.Object()}}}
	for _, provisioned := range m.view.ProvisionedByName(token) {
		m.add(m.tokens, u, provisioned)
	}
}

// compareStored compares the names of an SSO user or a provisioned user with those of the other side.
func (m *matcher) compareStored(u *iam.User) {
	for _, provisioned := range m.view.ProvisionedByName(u) {
		m.add(m.stored, u, provisioned)
	}
	for _, other := range m.view.SSOUsersByName(u) {
		m.add(m.stored, other, u)
	}
}

func (m *matcher) add(to map[idInAccount][]iam.UniqueID, u, provisioned *iam.User) {
	at := idInAccount{u.Account, u.Name}
	to[at] = append(to[at], provisioned.ID)
	m.queue = append(m.queue, u)
}

// addRelated adds the SSO users that share an identifier with u, and those that such a provisioned user has matched.
func (m *matcher) addRelated(u *iam.User) {
	for _, id := range u.ExternalIDs() {
		if m.isRead[idInAccount{u.Account, id}] {
			continue
		}
		m.isRead[idInAccount{u.Account, id}] = true
		for _, other := range m.view.UsersKnownAs(u.Account, id) {
			if other.Person.Subject != "" {
				m.queue = append(m.queue, other)
			}
			m.queue = append(m.queue, m.view.SSOUsersMatching(other)...)
		}
	}
}

// update returns the changes of one person's users. A cleared match stays on the users that list it as cleared, for an undo.
func (m *matcher) update(person []*iam.User) (changes []iam.Change) {
	matches, cleared := m.findMatches(person)
	for _, old := range person {
		u := clone(old)
		u.Matches, u.Unmatched = nil, nil
		if len(matches)+len(cleared) > 0 && len(m.view.MatchedByID(u)) == 0 {
			u.Unmatched = sortedSet(without(old.Unmatched, func(id iam.UniqueID) bool { return !slices.Contains(cleared, id) }))
			u.Matches = sortedSet(slices.Concat(matches, u.Unmatched))
		}
		if !hasSameMatches(old, u) {
			changes = append(changes, iam.Change{User: u})
		}
	}
	return changes
}

func hasSameMatches(a, b *iam.User) bool {
	return slices.Equal(a.Matches, b.Matches) && slices.Equal(a.Unmatched, b.Unmatched)
}

// findMatches returns the matches of a person that count, and those that stay cleared.
func (m *matcher) findMatches(person []*iam.User) (matches, cleared []iam.UniqueID) {
	var ofTokens, ofStored []iam.UniqueID
	for _, u := range person {
		matches = append(matches, u.Matches...)
		cleared = append(cleared, u.Unmatched...)
		ofTokens = append(ofTokens, m.tokens[idInAccount{u.Account, u.Name}]...)
		ofStored = append(ofStored, m.stored[idInAccount{u.Account, u.Name}]...)
	}
	isObsolete := func(id iam.UniqueID) bool { return m.isObsolete(person, id) }
	isDeleted := func(id iam.UniqueID) bool {
		_, ok := m.view.ProvisionedUser(person[0].Account, id)
		return !ok
	}
	cleared = slices.DeleteFunc(cleared, isObsolete)
	matches = slices.DeleteFunc(sortedSet(matches), func(id iam.UniqueID) bool { return slices.Contains(cleared, id) || isObsolete(id) })
	count := len(without(matches, isDeleted))
	added := ofTokens
	if count+len(cleared) == 0 {
		added = append(added, ofStored...)
	}
	for _, id := range added {
		if count < maxMatches && !slices.Contains(matches, id) && !isObsolete(id) {
			matches = append(matches, id)
			count++
		}
	}
	return matches, slices.DeleteFunc(cleared, func(id iam.UniqueID) bool { return slices.Contains(matches, id) })
}

// isObsolete reports whether an externalId rules a match out, or the provisioned user was deleted before the person's newest token.
func (m *matcher) isObsolete(person []*iam.User, id iam.UniqueID) bool {
	account := person[0].Account
	if provisioned, ok := m.view.ProvisionedUser(account, id); ok {
		return !m.view.MayMatch(person, provisioned)
	}
	deleted := m.view.Departed(account, iam.IdentifierOfMatch(id))
	return slices.ContainsFunc(person, func(u *iam.User) bool { return u.TokenIssued > deleted })
}
