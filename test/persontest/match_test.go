package persontest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// human is a person at a provider, with all clients and roles.
type human struct {
	account          iam.AccountID
	provider, person string
}

func (in signIn) human() human { return human{in.account, in.provider, in.person} }

func (w *world) remembers() bool { return w.machine.View().Level() >= iam.MatchLevel }

func (w *world) namesOf(h human) (all []string) {
	for in, token := range w.tokens {
		if in.human() == h {
			all = append(all, token.name)
		}
	}
	return all
}

func (w *world) isMatchedByID(h human) bool {
	return slices.ContainsFunc(scimUsers, func(user string) bool { return w.provisioned[user].person == h.person })
}

// mayMatch is false if an externalId matches the person, or the provisioned user.
func (w *world) mayMatch(h human, user string) bool {
	return !w.isMatchedByID(h) && len(w.namesOf(human{h.account, h.provider, w.provisioned[user].person})) == 0
}

func (w *world) matchedUsers(h human) (all []string) {
	for _, user := range scimUsers {
		if w.matches[h][user] {
			all = append(all, user)
		}
	}
	return all
}

func (w *world) addMatches(h human, names, users []string) {
	for _, user := range users {
		hasName := slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, w.provisioned[user].userName) })
		if hasName && h.account == account && h.provider == w.provisioner && w.mayMatch(h, user) {
			if w.matches[h] == nil {
				w.matches[h] = map[string]bool{}
			}
			w.matches[h][user] = true
		}
	}
}

func (w *world) removeMatchesByID() {
	for h, users := range w.matches {
		maps.DeleteFunc(users, func(user string, _ bool) bool { return !w.mayMatch(h, user) })
	}
}

func (w *world) matchToken(h human, name string) {
	w.removeMatchesByID()
	w.addMatches(h, []string{name}, scimUsers)
}

// matchStored compares provisioned users with the last names of each person who has no match, and none that was cleared.
func (w *world) matchStored(users ...string) {
	if !w.remembers() {
		return
	}
	w.removeMatchesByID()
	for in := range w.tokens {
		if h := in.human(); len(w.matches[h]) == 0 {
			w.addMatches(h, w.namesOf(h), users)
		}
	}
}

func (w *world) raise(*rapid.T) {
	if !w.remembers() {
		w.do(iam.RaiseLevel{Level: iam.MatchLevel})
		w.matchStored(scimUsers...)
	}
}

func (w *world) unmatch(t *rapid.T) {
	in, _ := w.pickSSOUser(t)
	matched := w.matchedUsers(in.human())
	if len(matched) == 0 {
		return
	}
	user := pick(t, matched...)
	w.matches[in.human()][user] = false
	provisioned, _ := w.machine.View().User(account, user)
	var commands []iam.Command
	for other := range w.tokens {
		if other.human() == in.human() {
			commands = append(commands, iam.UpdateUser{User: new(other.user(nil)).Ref(), Unmatch: provisioned.ID})
		}
	}
	w.do(iam.Batch{Commands: commands})
}

// deprovision replaces a provisioned user with a new one, whose name the provider can use again.
func (w *world) deprovision(t *rapid.T) {
	name := pick(t, scimUsers...)
	for h, users := range w.matches {
		if isMatched, isListed := users[name]; isListed && !isMatched {
			w.matches[h][fmt.Sprint("deleted", w.index)] = false
		}
		delete(users, name)
	}
	delete(w.provisioned, name)
	delete(w.marked, name)
	maps.DeleteFunc(w.members, func(m [2]string, _ bool) bool { return m[0] == name })
	maps.DeleteFunc(w.credentials, func(_ iam.AccessKeyID, of owner) bool { return of.user == name })
	w.do(iam.DeleteUser{User: ref(iam.KindUser, name), Cascade: true})
	w.do(iam.CreateUser{User: iam.User{Account: account, Name: name, Path: "/", ID: iam.UniqueID(fmt.Sprint("AIDA", w.index))}})
	w.addServiceAccount(account, name, owner{user: name})
}

// TestMatchesSurviveRenames draws only the steps that rename and reuse names, so that each sequence has many matches.
func TestMatchesSurviveRenames(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, pick[uint16](t, iam.PersonLevel, iam.MatchLevel))
		for _, name := range scimUsers {
			w.marked[name] = true
			w.do(iam.PutInlinePolicy{On: ref(iam.KindUser, name), Policy: marker(name)})
		}
		w.provisioner = "a"
		w.do(iam.Provision{On: ref(iam.KindUser, iam.SCIMUser), SCIM: &iam.SCIM{Token: []byte("hash")}, Provider: w.provisioner})
		for range 30 {
			if len(w.tokens) == 0 {
				w.signIn(t)
			}
			pick(t, w.signIn, w.signIn, w.provision, w.unmatch, w.raise, w.deleteSSOUser, w.deprovision, w.mark, w.renameTwice)(t)
			w.check(t)
		}
	})
}

// namesakeStore has the SSO users ann and bob. The provisioned user "one" has bob's ID and ann's name.
func namesakeStore(t *testing.T, level uint16) (s *store, ann, bob iam.User) {
	s = newStore(t, level)
	s.createRole(account, "sso")
	s.createGroup(account, "all", iam.SSOMapping{Role: roleARN(account, "sso"), Provider: "a", Claim: "groups", Value: "all"})
	s.createUser(iam.SCIMUser, nil)
	s.do(iam.Provision{On: ref(iam.KindUser, iam.SCIMUser), SCIM: &iam.SCIM{Token: []byte("hash")}, Provider: "a"})
	ann = signIn{account, "a", "ann", "", "sso"}.user(nil, iam.Claim{Name: "email", Values: []string{"ann@x"}})
	bob = signIn{account, "a", "bob", "", "sso"}.user(nil)
	s.do(iam.KeepPerson{User: ann})
	s.do(iam.KeepPerson{User: bob})
	s.createUser("one", &iam.SCIM{Name: "bob@x", ExternalID: "bob"})
	s.do(iam.PutInlinePolicy{On: ref(iam.KindUser, "one"), Policy: marker("one")})
	s.do(iam.Provision{On: ref(iam.KindUser, "one"), SCIM: &iam.SCIM{Name: "ann@x", ExternalID: "bob"}})
	return s, ann, bob
}

func (s *store) inheritsDeny(u *iam.User) bool {
	who, _ := authz.ResolveRef(s.sidecar, u.Ref())
	return len(who.Policies.Identity) > 0
}

func TestTheLogOfTheLastReleaseKeepsItsResultUntilTheRaise(t *testing.T) {
	s, ann, bob := namesakeStore(t, iam.MatchLevel-1)
	s.createUser("two", &iam.SCIM{Name: "ann@X", ExternalID: "bob"})
	s.do(iam.UpdateUser{User: ref(iam.KindUser, "two"), Status: iam.Inactive})
	s.do(iam.Provision{On: ref(iam.KindUser, "two"), SCIM: &iam.SCIM{Name: "gone@x", ExternalID: "bob"}})
	s.do(iam.DeleteUser{User: ref(iam.KindUser, "two")})
	const released = "28e7d963278a0b5abf747959b83b9080" // what release 0.23 computes from the same entries
	if got := fmt.Sprint(s.machine.Sum()); got != released || !s.inheritsDeny(&ann) {
		t.Errorf("the checksum is %s, want %s; ann has the Deny: %t", got, released, s.inheritsDeny(&ann))
	}
	s.do(iam.RaiseLevel{Level: iam.MatchLevel})
	if s.inheritsDeny(&ann) || !s.inheritsDeny(&bob) {
		t.Errorf("after the raise, ann has the Deny: %t, and bob: %t", s.inheritsDeny(&ann), s.inheritsDeny(&bob))
	}
}

func TestAPersonHasALimitOfMatches(t *testing.T) {
	s, ann, _ := namesakeStore(t, iam.MatchLevel)
	signIn := iam.KeepPerson{User: ann}
	for i := range 101 {
		name := fmt.Sprint("user", i)
		s.createUser(name, &iam.SCIM{Name: name})
		signIn.Names = append(signIn.Names, name)
	}
	s.do(signIn)
	if u, _ := s.machine.View().User(account, ann.Name); len(u.Matches) != 100 {
		t.Errorf("the user has %d matches", len(u.Matches))
	}
}

func TestAClearedMatchThatAnIDRulesOutBlocksNoOther(t *testing.T) {
	s, ann, _ := namesakeStore(t, iam.MatchLevel)
	s.createUser("two", &iam.SCIM{Name: "ann@x"})
	two, _ := s.machine.View().User(account, "two")
	s.do(iam.UpdateUser{User: ann.Ref(), Unmatch: two.ID})
	s.do(iam.Provision{On: two.Ref(), SCIM: &iam.SCIM{Name: "cy@x", ExternalID: "bob"}})
	s.do(iam.Provision{On: ref(iam.KindUser, "one"), SCIM: &iam.SCIM{Name: "Ann@x"}})
	if !s.inheritsDeny(&ann) {
		t.Error("ann lacks the Deny of the provisioned user with her name")
	}
}
