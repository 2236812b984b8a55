package fsm

import (
	"iter"
	"slices"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// links are the fields of an [iam.User] that name the other records of the person.
type links struct {
	groups, users []string
	disabledAs    string
}

func linksOf(u *iam.User) links { return links{u.DenyGroups, u.DenyUsers, u.DisabledAs} }

func (l links) equal(other links) bool {
	return slices.Equal(l.groups, other.groups) && slices.Equal(l.users, other.users) && l.disabledAs == other.disabledAs
}

// linker derives links in one view. A mapping can change every user, so it caches each lookup.
type linker struct {
	view   *state.View
	known  map[idInAccount]*knownUsers
	mapped map[idInAccount]map[claimValue][]string // the groups, by provider
	roles  map[iam.ARN]*iam.Role
}

type idInAccount struct {
	account iam.AccountID
	id      string
}

type claimValue struct{ claim, value string }

// knownUsers are the candidates for an identifier.
type knownUsers struct {
	provisioned, federated []*iam.User
	isQueued               bool
}

// relink returns the changes of outdated links, for users and for all who share identifiers with them, also through other users. A given
// user may be an earlier version.
func relink(v *state.View, changed []*iam.User) (changes []iam.Change) {
	l := linker{v, map[idInAccount]*knownUsers{}, map[idInAccount]map[claimValue][]string{}, map[iam.ARN]*iam.Role{}}
	var queue []*iam.User
	for _, version := range changed {
		if u, ok := v.User(version.Account, version.Name); ok {
			queue = append(queue, u)
		}
		queue = append(l.appendRelated(queue, version), v.SSOUsersMatching(version)...)
	}
	done := make(map[idInAccount]bool, len(queue))
	for i := 0; i < len(queue); i++ {
		u := queue[i]
		if done[idInAccount{u.Account, u.Name}] {
			continue
		}
		done[idInAccount{u.Account, u.Name}] = true
		queue = l.appendRelated(queue, u)
		if derived := l.derive(u); !derived.equal(linksOf(u)) {
			u = clone(u)
			u.DenyGroups, u.DenyUsers, u.DisabledAs = derived.groups, derived.users, derived.disabledAs
			changes = append(changes, iam.Change{User: u})
		}
	}
	return changes
}

// appendRelated appends the users that share an identifier with u, once for each identifier.
func (l *linker) appendRelated(queue []*iam.User, u *iam.User) []*iam.User {
	for _, id := range u.ExternalIDs() {
		if known := l.lookUp(u.Account, id); !known.isQueued {
			known.isQueued = true
			queue = append(append(queue, known.provisioned...), known.federated...)
		}
	}
	return queue
}

func (l *linker) derive(u *iam.User) (found links) {
	switch role := l.roleOf(u); {
	case u.DN != "":
		found = l.linkEntry(u)
	case u.SCIM.Pushed():
		found = l.linkProvisioned(u)
	case role != nil && role.MappedOnly: // any other role has only its own policies and groups, as in AWS
		found = l.linkSSOUser(u)
	}
	isOwn := func(name string) bool { return slices.Contains(u.Groups, name) }
	found.groups = sortedSet(slices.DeleteFunc(found.groups, isOwn))
	found.users = sortedSet(found.users)
	return found
}

// linkEntry finds the other names of an LDAP entry.
func (l *linker) linkEntry(u *iam.User) (found links) {
	for _, other := range l.lookUp(u.Account, u.UUID).federated {
		if other.UUID == u.UUID && other.Name != u.Name {
			found.users = append(found.users, other.Name)
		}
	}
	return found
}

// linkProvisioned finds the restrictions of the SSO users that a provisioned user's externalId matches. A name never counts here,
// because users can edit their names.
func (l *linker) linkProvisioned(u *iam.User) (found links) {
	for _, id := range u.ExternalIDs() {
		for _, other := range l.lookUp(u.Account, id).federated {
			if !other.Represents(u) || !l.view.MayProvision(u.Account, other.Person.Provider) {
				continue
			}
			if other.IsDisabled() {
				found.disabledAs = other.Name
			}
			if l.roleOf(other) != nil {
				found.groups = l.appendMapped(found.groups, other)
			}
		}
	}
	return found
}

// linkSSOUser finds the mapped groups and the provisioned users of the person.
func (l *linker) linkSSOUser(u *iam.User) (found links) {
	sources := l.findSources(u)
	for _, source := range sources {
		found.groups = l.appendMapped(found.groups, source)
		for _, id := range source.ExternalIDs() {
			for _, provisioned := range l.lookUp(u.Account, id).provisioned {
				if source.Represents(provisioned) {
					found.users = append(found.users, provisioned.Name)
				}
			}
		}
	}
	if len(found.users) > 0 {
		return found
	}
	for _, source := range sources {
		for _, provisioned := range l.view.MatchedByName(source) {
			found.users = append(found.users, provisioned.Name)
		}
	}
	return found
}

// findSources returns the SSO users whose claims count for u, including u. The others must follow the console, whose next sign-in can
// then lift a Deny. Two subjects of the console's client are two persons, whatever their [iam.ObjectClaim].
func (l *linker) findSources(u *iam.User) []*iam.User {
	candidates := l.lookUp(u.Account, u.Person.Subject).federated
	if u.OwnClient != "" {
		candidates = slices.Concat(candidates, l.lookUp(u.Account, u.Object()).federated)
	}
	sources := []*iam.User{u}
	for _, other := range candidates {
		isSamePerson := other.Person == u.Person || u.OwnClient != "" && other.Represents(u)
		if isSamePerson && other.Name != u.Name && other.OwnClient == "" && l.roleOf(other) != nil {
			sources = append(sources, other)
		}
	}
	return sources
}

// appendMapped appends the groups that the claims of an SSO user match in any role.
func (l *linker) appendMapped(groups []string, u *iam.User) []string {
	provider := idInAccount{u.Account, u.Person.Provider}
	mapped, isCached := l.mapped[provider]
	if !isCached {
		mapped = map[claimValue][]string{}
		for _, m := range l.view.MappingsFrom(u.Account, u.Person.Provider) {
			value := claimValue{m.Mapping.Claim, m.Mapping.Value}
			mapped[value] = append(mapped[value], m.Group)
		}
		l.mapped[provider] = mapped
	}
	for value := range valuesOf(u) {
		groups = append(groups, mapped[value]...)
	}
	return groups
}

func (l *linker) lookUp(account iam.AccountID, id string) *knownUsers {
	known, isCached := l.known[idInAccount{account, id}]
	if isCached {
		return known
	}
	known = new(knownUsers)
	for _, u := range l.view.UsersKnownAs(account, id) {
		if u.SCIM.Pushed() {
			known.provisioned = append(known.provisioned, u)
		} else {
			known.federated = append(known.federated, u)
		}
	}
	l.known[idInAccount{account, id}] = known
	return known
}

// roleOf returns nil for a user whose role was deleted. No sign-in updates the claims of such a user, so they do not count.
func (l *linker) roleOf(u *iam.User) *iam.Role {
	role, isCached := l.roles[u.Role]
	if !isCached {
		ref, _, _ := u.SignInRole()
		role, _ = l.view.Role(ref.Account, ref.Name)
		l.roles[u.Role] = role
	}
	return role
}

// valuesOf yields the known claims of a user. The subject is known even if no role maps it.
func valuesOf(u *iam.User) iter.Seq[claimValue] {
	return func(yield func(claimValue) bool) {
		for _, claim := range u.Claims {
			for _, value := range claim.Values {
				if !yield(claimValue{claim.Name, value}) {
					return
				}
			}
		}
		yield(claimValue{"sub", u.Person.Subject})
	}
}

func sortedSet[S ~string](names []S) []S {
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return slices.Compact(names)
}
