package persontest

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
	"github.com/doorward/doorward/iam/state"
)

// world records what administrators and providers have done, in terms of persons.
type world struct {
	*store
	tokens      map[signIn]token
	disabled    map[signIn]bool
	mappings    map[iam.GroupMapping]bool
	provisioned map[string]provisioning   // by user
	provisioner string                    // the provider of the user scim
	matches     map[human]map[string]bool // the provisioned users that have matched by name; false: cleared
	entries     map[string]string         // the person, by LDAP user
	members     map[[2]string]bool        // a provisioned or LDAP user and its group
	marked      map[string]bool           // the groups and users that have their marker
	credentials map[iam.AccessKeyID]owner
	cache       map[iam.AccessKeyID]*authz.Identity
}

type token struct {
	groups []string
	name   string
}

type provisioning struct{ person, userName string }

// owner is an SSO user, or else a provisioned or LDAP user.
type owner struct {
	signIn
	user string
}

// expectation has the holders whose Allows and whose Denies must apply to a credential.
type expectation struct {
	allows, denies map[string]bool
	isDisabled     bool
}

var (
	providers = []string{"a", "b"}
	persons   = []string{"ann", "bob"}
	names     = []string{"ann@x", "Ann@X", "bob@x", "cy@x"}
	roles     = []string{"sso", "analysis"}
	values    = []string{"x", "y"}
	mapped    = []string{"red", "blue"}
	local     = []string{"leave", "interns"}
	scimUsers = []string{"one", "two"}
	ldapUsers = []string{"lee", "lea", "lou"}
)

func pick[T any](t *rapid.T, from ...T) T { return rapid.SampledFrom(from).Draw(t, "") }

func (w *world) addServiceAccount(in iam.AccountID, user string, of owner) {
	key := iam.AccessKeyID(fmt.Sprint("AKEY", w.index))
	w.credentials[key] = of
	w.do(iam.CreateServiceAccount{ServiceAccount: iam.ServiceAccount{Account: in, Parent: user}, Key: iam.AccessKey{ID: key, Secret: iam.Sealed("x")}})
}

func (w *world) signIn(t *rapid.T) {
	in := signIn{pick(t, account, account, tenant), pick(t, providers...), pick(t, persons...), pick(t, "", "program"), pick(t, roles...)}
	if w.disabled[in] {
		return
	}
	claims := token{rapid.SliceOfDistinct(rapid.SampledFrom(values), rapid.ID).Draw(t, "values"), pick(t, names...)}
	w.tokens[in] = claims
	u := in.user(claims.groups, iam.Claim{Name: pick(t, iam.NameClaims...), Values: []string{claims.name}})
	key := iam.AccessKeyID(fmt.Sprint("SKEY", w.index))
	w.credentials[key] = owner{signIn: in}
	role, id, _ := u.SignInRole()
	keep := iam.KeepPerson{User: u}
	if w.remembers() {
		keep.Names = []string{claims.name}
		w.matchToken(in.human(), claims.name)
	}
	w.do(iam.Batch{Commands: []iam.Command{
		keep,
		iam.CreateSession{Session: iam.Session{
			Key: key, Secret: iam.Sealed("x"), Kind: iam.SessionRole, Parent: role, ParentID: id, Name: "s", Expires: 1 << 50,
			Tags: []iam.Tag{u.Tags[0], released.SignInUserTag(u.Name)}, SourceIdentity: u.Tags[1].Value,
		}},
	}})
	w.addServiceAccount(u.Account, u.Name, owner{signIn: in})
}

func (w *world) pickSSOUser(t *rapid.T) (signIn, iam.Ref) {
	all := slices.SortedFunc(maps.Keys(w.tokens), func(a, b signIn) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	if len(all) == 0 {
		t.Skip()
	}
	in := pick(t, all...)
	return in, new(in.user(nil)).Ref()
}

func (w *world) deleteSSOUser(t *rapid.T) {
	in, user := w.pickSSOUser(t)
	if slices.Contains(slices.Collect(maps.Values(w.matches[in.human()])), false) {
		return // only the users that existed then record that a match was cleared
	}
	delete(w.tokens, in)
	delete(w.disabled, in)
	if len(w.namesOf(in.human())) == 0 {
		delete(w.matches, in.human())
	}
	maps.DeleteFunc(w.credentials, func(_ iam.AccessKeyID, of owner) bool { return of.signIn == in })
	w.do(iam.DeleteUser{User: user, Cascade: true})
}

func (w *world) toggleStatus(t *rapid.T) {
	in, user := w.pickSSOUser(t)
	w.disabled[in] = !w.disabled[in]
	w.do(iam.UpdateUser{User: user, Status: map[bool]iam.Status{true: iam.Inactive, false: iam.Active}[w.disabled[in]]})
}

func (w *world) toggleMapping(t *rapid.T) {
	mapping := iam.SSOMapping{Role: roleARN(account, pick(t, roles...)), Provider: pick(t, providers...), Claim: "groups", Value: pick(t, values...)}
	m := iam.GroupMapping{Group: pick(t, mapped...), Mapping: mapping}
	w.mappings[m] = !w.mappings[m]
	if w.mappings[m] {
		w.do(iam.MapGroups{Add: []iam.GroupMapping{m}})
	} else {
		w.do(iam.MapGroups{Remove: []iam.GroupMapping{m}})
	}
}

func (w *world) provision(t *rapid.T) {
	name := pick(t, scimUsers...)
	p := provisioning{pick(t, "ann", "bob", "nickname", "nickname"), pick(t, names...)}
	isChanged := w.provisioned[name] != p
	w.provisioned[name] = p
	if isChanged {
		w.matchStored(name)
	}
	w.do(iam.Provision{On: ref(iam.KindUser, name), SCIM: &iam.SCIM{Name: p.userName, ExternalID: "oid-" + p.person}})
}

// replaceSCIMUser changes the provider whose names are compared.
func (w *world) replaceSCIMUser(t *rapid.T) {
	w.provisioner = pick(t, "a", "a", "b", "")
	w.do(iam.DeleteUser{User: ref(iam.KindUser, iam.SCIMUser)})
	w.createUser(iam.SCIMUser, nil)
	w.do(iam.Provision{On: ref(iam.KindUser, iam.SCIMUser), SCIM: &iam.SCIM{Token: []byte("hash")}, Provider: w.provisioner})
	w.matchStored(scimUsers...)
}

// toggleEntry signs a person in under an LDAP name, or deletes the user with that name.
func (w *world) toggleEntry(t *rapid.T) {
	name, person := pick(t, ldapUsers...), pick(t, persons...)
	if w.entries[name] == "" {
		w.entries[name] = person
		w.do(iam.KeepPerson{User: iam.User{Account: account, Name: name, Path: "/", ID: iam.UniqueID("AIDA" + name), DN: "uid=" + name, UUID: "oid-" + person}})
		w.addServiceAccount(account, name, owner{user: name})
		return
	}
	delete(w.entries, name)
	delete(w.marked, name)
	maps.DeleteFunc(w.members, func(m [2]string, _ bool) bool { return m[0] == name })
	maps.DeleteFunc(w.credentials, func(_ iam.AccessKeyID, of owner) bool { return of.user == name })
	w.do(iam.DeleteUser{User: ref(iam.KindUser, name), Cascade: true})
}

func (w *world) pickUser(t *rapid.T) string {
	return pick(t, slices.Concat(scimUsers, slices.Sorted(maps.Keys(w.entries)))...)
}

func (w *world) toggleMember(t *rapid.T) {
	m := [2]string{w.pickUser(t), pick(t, local...)}
	w.members[m] = !w.members[m]
	if w.members[m] {
		w.do(iam.AddUserToGroup{User: ref(iam.KindUser, m[0]), Group: ref(iam.KindGroup, m[1])})
	} else {
		w.do(iam.RemoveUserFromGroup{User: ref(iam.KindUser, m[0]), Group: ref(iam.KindGroup, m[1])})
	}
}

func pickGroup(t *rapid.T) iam.Ref {
	return ref(iam.KindGroup, pick(t, slices.Concat(mapped, local)...))
}

func (w *world) mark(t *rapid.T) {
	holder := pick(t, ref(iam.KindUser, w.pickUser(t)), pickGroup(t))
	w.marked[holder.Name] = true
	w.do(iam.PutInlinePolicy{On: holder, Policy: marker(holder.Name)})
}

// renameTwice checks the decisions while a holder has another name.
func (w *world) renameTwice(t *rapid.T) {
	holder := pick(t, ref(iam.KindUser, pick(t, scimUsers...)), pickGroup(t))
	if holder.Kind == iam.KindUser {
		w.matchStored(holder.Name)
	}
	for _, names := range [][2]string{{holder.Name, "other"}, {"other", holder.Name}} {
		if holder.Kind == iam.KindUser {
			w.do(iam.UpdateUser{User: ref(holder.Kind, names[0]), NewName: names[1]})
		} else {
			w.do(iam.UpdateGroup{Group: ref(holder.Kind, names[0]), NewName: names[1]})
		}
		w.check(t)
	}
}

// addUser adds a provisioned or LDAP user, and its groups.
func (w *world) addUser(to map[string]bool, user string) {
	to[user] = true
	for _, group := range local {
		to[group] = to[group] || w.members[[2]string{user, group}]
	}
}

// addMapped adds the groups that the last token of a sign-in matches in some roles.
func (w *world) addMapped(to map[string]bool, in signIn, roles ...string) {
	for m, exists := range w.mappings {
		if exists && m.Mapping.Provider == in.provider && slices.Contains(w.tokens[in].groups, m.Mapping.Value) && slices.Contains(roles, m.Mapping.RoleRef().Name) {
			to[m.Group] = true
		}
	}
}

func (w *world) expect(of owner) expectation {
	want := expectation{allows: map[string]bool{}, denies: map[string]bool{}}
	if of.user == "" {
		want.isDisabled = w.disabled[of.signIn]
		if of.account == account {
			w.expectOfSignIn(&want, of.signIn)
		}
		return want
	}
	w.addUser(want.allows, of.user)
	w.addUser(want.denies, of.user)
	for name, person := range w.entries {
		if person == w.entries[of.user] {
			w.addUser(want.denies, name)
		}
	}
	for in := range w.tokens {
		if in.account == account && in.person == w.provisioned[of.user].person && (w.provisioner == "" || w.provisioner == in.provider) {
			w.addMapped(want.denies, in, roles...)
			want.isDisabled = want.isDisabled || w.disabled[in]
		}
	}
	return want
}

func (w *world) expectOfSignIn(want *expectation, in signIn) {
	w.addMapped(want.allows, in, in.role)
	var byID, byName []string
	for other, token := range w.tokens {
		isAtConsole := other.account == in.account && other.provider == in.provider && other.person == in.person && other.client == ""
		if other != in && !isAtConsole {
			continue
		}
		w.addMapped(want.denies, other, roles...)
		for user, p := range w.provisioned {
			if p.person == in.person {
				byID = append(byID, user)
			} else if in.provider == w.provisioner && strings.EqualFold(p.userName, token.name) {
				byName = append(byName, user)
			}
		}
	}
	if len(byID) == 0 {
		byID = byName
	}
	if w.remembers() && !w.isMatchedByID(in.human()) {
		byID = w.matchedUsers(in.human())
	}
	for _, user := range byID {
		w.addUser(want.denies, user)
	}
}

// check decides as a sidecar does: it resolves a credential again only after a change of one of its records.
func (w *world) check(t *rapid.T) {
	for _, c := range w.unseen {
		table, in, name := state.KeyOf(c)
		maps.DeleteFunc(w.cache, func(_ iam.AccessKeyID, who *authz.Identity) bool {
			return slices.Contains(who.Records, authz.Record{Table: table, Account: in, Name: name})
		})
	}
	w.unseen = nil
	compiler := authz.NewCompiler()
	for key, of := range w.credentials {
		who, _ := authz.Resolve(w.sidecar, key)
		if cached := w.cache[key]; cached != nil && (!reflect.DeepEqual(cached.Policies, who.Policies) || cached.Principal != who.Principal) {
			t.Fatalf("%+v has other policies, although none of its records has changed", of)
		}
		w.cache[key] = who
		want := w.expect(of)
		if fault := who.Refused(0); (fault != authz.NoFault) != want.isDisabled {
			t.Fatalf("%s of %+v: the fault is %v, and the person is disabled: %t", key, of, fault, want.isDisabled)
		}
		if want.isDisabled {
			continue
		}
		compiled := compiler.Compile(who.Policies)
		decide := func(bucket string) authz.Decision {
			return compiled.Decide(&authz.Request{Principal: who.Principal, Action: "s3:ListBucket", Resource: "arn:aws:s3:::" + bucket}, nil)
		}
		for name := range w.marked {
			if isAllowed, isDenied := decide("ok-"+name).Allowed(), decide("no-"+name).Explicit; isAllowed != want.allows[name] || isDenied != want.denies[name] {
				t.Fatalf("%s of %+v: the Allow of %s applies: %t, want %t; its Deny: %t, want %t", key, of, name, isAllowed, want.allows[name], isDenied, want.denies[name])
			}
		}
	}
}

func newWorld(t *rapid.T, level uint16) *world {
	w := &world{
		store: newStore(t, level), tokens: map[signIn]token{}, disabled: map[signIn]bool{}, mappings: map[iam.GroupMapping]bool{},
		provisioned: map[string]provisioning{}, entries: map[string]string{}, members: map[[2]string]bool{}, marked: map[string]bool{},
		credentials: map[iam.AccessKeyID]owner{}, cache: map[iam.AccessKeyID]*authz.Identity{}, matches: map[human]map[string]bool{},
	}
	for _, in := range []iam.AccountID{account, tenant} {
		var all []iam.SSOMapping
		for _, role := range roles {
			w.createRole(in, role)
			for _, provider := range providers {
				all = append(all, iam.SSOMapping{Role: roleARN(in, role), Provider: provider, Claim: "groups", Value: "all"})
			}
		}
		w.createGroup(in, "all", all...)
	}
	for _, name := range slices.Concat(mapped, local) {
		w.createGroup(account, name)
	}
	w.createUser(iam.SCIMUser, nil)
	for _, name := range scimUsers {
		w.createUser(name, nil)
		w.addServiceAccount(account, name, owner{user: name})
	}
	return w
}

// TestDeniesFollowThePersonAndAllowsDoNot applies commands. Package revocationtest has the same test with sign-ins through the API.
func TestDeniesFollowThePersonAndAllowsDoNot(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, pick[uint16](t, iam.PersonLevel-1, iam.PersonLevel, iam.MatchLevel))
		for range 25 {
			pick(t, w.signIn, w.toggleMapping, w.provision, w.toggleEntry, w.toggleMember, w.mark)(t)
		}
		w.do(iam.RaiseLevel{Level: iam.PersonLevel})
		w.check(t)
		w.replaceSCIMUser(t)
		t.Repeat(map[string]func(*rapid.T){
			"sign in": w.signIn, "delete": w.deleteSSOUser, "disable": w.toggleStatus, "map": w.toggleMapping, "provision": w.provision,
			"provider": w.replaceSCIMUser, "LDAP": w.toggleEntry, "join": w.toggleMember, "attach": w.mark, "rename": w.renameTwice, "": w.check,
			"raise": w.raise, "unmatch": w.unmatch, "deprovision": w.deprovision,
		})
	})
}

// linkedStore has an SSO user whom the provisioned user "one" matches, with a session whose holder shares only the oid.
func linkedStore(t *testing.T, level uint16) (*store, iam.User) {
	s := newStore(t, level)
	s.createRole(account, "sso")
	s.createGroup(account, "all", iam.SSOMapping{Role: roleARN(account, "sso"), Provider: "a", Claim: "groups", Value: "all"})
	s.createUser("one", &iam.SCIM{Name: "one", ExternalID: "ann"})
	s.do(iam.PutInlinePolicy{On: ref(iam.KindUser, "one"), Policy: marker("one")})
	u := signIn{account, "a", "ann", "", "sso"}.user(nil)
	s.do(iam.KeepPerson{User: u})
	role, id, _ := u.SignInRole()
	s.do(iam.CreateSession{Session: iam.Session{
		Key: "SKEY", Secret: iam.Sealed("x"), Kind: iam.SessionRole, Parent: role, ParentID: id, Name: "s", Expires: 1 << 50,
		Holder: &iam.Holder{Account: account, Person: iam.Person{Provider: "a", Subject: "ann-at-app"}, Object: u.Object()},
	}})
	return s, u
}

func TestANewEpochLinksPersonsIfItRaisesTheLevel(t *testing.T) {
	for floor, want := range map[uint16]int{iam.PersonLevel - 1: 0, iam.PersonLevel: 1} {
		s, u := linkedStore(t, iam.PersonLevel-1)
		s.machine.BeginEpoch(2, 1000, floor)
		if who, _ := authz.ResolveRef(s.machine.View(), u.Ref()); len(who.Policies.Identity) != want {
			t.Errorf("with floor %d, the policies are %v", floor, who.Policies.Identity)
		}
	}
}

func TestAnObjectIDDoesNotChangeTheReplayOfAnEarlierLevel(t *testing.T) {
	for level, want := range map[uint16]int{iam.PersonLevel - 1: 0, iam.PersonLevel: 1} {
		s, u := linkedStore(t, level)
		s.do(iam.DeleteUser{User: u.Ref(), Cascade: true})
		if got := s.machine.View().Len(iam.TableDeletedUsers); got != want {
			t.Errorf("at level %d, there are %d tombstones, want %d", level, got, want)
		}
	}
}

func TestATemporaryAllowDoesNotSpread(t *testing.T) {
	s, u := linkedStore(t, iam.PersonLevel)
	p := iam.Policy{Account: account, Name: "p", Path: "/", ID: "p", Versions: []iam.PolicyVersion{{Number: 1, Document: marker("p").Document}}, Default: 1, Next: 2}
	s.do(iam.CreatePolicy{Policy: p})
	s.do(iam.AttachPolicy{To: ref(iam.KindUser, "one"), Policy: p.ARN(), SetExpires: true, Expires: 1 << 42})
	who, _ := authz.ResolveRef(s.sidecar, u.Ref())
	for _, policies := range []authz.Policies{who.Policies, who.At(1).Policies} {
		decide := func(bucket string) authz.Decision {
			ctx := new(authz.Context)
			ctx.SetMoment(1)
			return authz.Reference(policies, &authz.Request{Principal: who.Principal, Action: "s3:ListBucket", Resource: "arn:aws:s3:::" + bucket, Context: ctx})
		}
		if decide("ok-p").Allowed() || !decide("no-p").Explicit || len(who.Ends) > 0 {
			t.Errorf("the policies are %v, and end at %v", policies.Identity, who.Ends)
		}
	}
}

func TestAMissingLinkedUserFailsClosed(t *testing.T) {
	s, u := linkedStore(t, iam.PersonLevel)
	damaged := s.sidecar.Apply(s.index+1, []iam.Change{{Delete: &iam.Deletion{Table: iam.TableUsers, Account: account, Name: "one"}}})
	if who, ok := authz.ResolveRef(damaged, u.Ref()); ok && who.Refused(0) == authz.NoFault {
		t.Error("the user is accepted")
	}
}

func TestTheSCIMUserRecordsTheOnlyProviderWithSignIn(t *testing.T) {
	s := newStore(t, iam.PersonLevel-1)
	want := func(when, provider string) {
		t.Helper()
		if got := s.machine.View().SCIMProvider(account); got != provider {
			t.Errorf("%s, the provider is %q, want %q", when, got, provider)
		}
	}
	addProvider := func(url string, in *iam.SignIn) {
		s.do(iam.CreateProvider{Provider: iam.Provider{Account: account, URL: url, ClientIDs: []string{"console"}}})
		s.do(iam.UpdateProvider{Provider: ref(iam.KindProvider, url), SetSignIn: true, SignIn: in})
	}
	scim, in := ref(iam.KindUser, iam.SCIMUser), &iam.SignIn{Name: "SSO", Scopes: "openid", Client: "console", Addresses: []string{"https://store.example.com/console/"}}
	s.createUser(iam.SCIMUser, &iam.SCIM{Token: []byte("first")})
	addProvider("ci", nil)
	addProvider("a", in)
	want("below the level", "")
	s.do(iam.RaiseLevel{Level: iam.PersonLevel})
	want("after the raise", "a")
	addProvider("b", in)
	s.do(iam.Provision{On: scim})
	s.do(iam.Provision{On: scim, SCIM: &iam.SCIM{Token: []byte("second")}, Provider: "b"})
	want("after a further provider and another token", "a")
	s.do(iam.DeleteUser{User: scim})
	s.createUser(iam.SCIMUser, &iam.SCIM{Token: []byte("third")})
	want("with two providers", "")
	s.do(iam.DeleteProvider{Provider: ref(iam.KindProvider, "a")})
	want("when one is left", "b")
}
