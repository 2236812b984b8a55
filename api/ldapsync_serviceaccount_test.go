package api

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldapsync"
	"github.com/doorward/doorward/iam"
)

// TestServiceAccountsOfPeopleFollowTheDirectory: they can do what their owner can, and end with the owner's rights.
func TestServiceAccountsOfPeopleFollowTheDirectory(t *testing.T) {
	t.Parallel()
	alice := ldap.Person{DN: "uid=alice", Name: "alice", Policies: []string{"auditor"}}
	directory := people{"alice": alice, "bob": {DN: "uid=bob", Name: "bob", Policies: []string{"auditor"}}, "carol": {DN: "uid=carol", Name: "carol", Policies: []string{"auditor"}}}
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	w.user("carol")
	made := w.mustJSON(w.signIn("alice"), "POST", "/v1/service-accounts", `{"description":"backup"}`)
	id := made["access_key_id"].(string)
	program := credentials{id: id, secret: made["secret_access_key"].(string)}
	w.must(program, "ListUsers")
	w.want(w.call(program, "CreateUser", "UserName", "eve"), 403, "AccessDenied")

	// They are hers alone, and a user of the store with the name of somebody else has its own.
	w.want(w.json(w.signIn("bob"), "DELETE", "/v1/service-accounts/"+id, ""), 404, "NoSuchEntity")
	w.want(w.json(w.signIn("carol"), "POST", "/v1/service-accounts", `{}`), 409, "EntityAlreadyExists")
	if mine := w.mustJSON(w.signIn("carol"), "GET", "/v1/service-accounts", "")["service_accounts"].([]any); len(mine) > 0 {
		t.Errorf("carol of the directory sees those of carol of the store: %v", mine)
	}
	if mine := w.mustJSON(w.signIn("alice"), "GET", "/v1/service-accounts", ""); len(mine["service_accounts"].([]any)) != 1 || mine["manageable"] != true {
		t.Errorf("alice has %v", mine)
	}

	review := func(late bool) {
		t.Helper()
		if late {
			w.pass(ldapsync.DirectoryLease + time.Second)
		}
		if err := w.checkDirectory(account); err != nil {
			t.Fatal(err)
		}
	}
	for situation, now := range map[string]*ldap.Person{
		"she is gone":                       nil,
		"her groups have no policy":         {DN: alice.DN, Name: "alice"},
		"somebody else has the name":        {DN: "uid=alice,ou=new", Name: "alice", Policies: alice.Policies},
		"a policy of hers is not there now": {DN: alice.DN, Name: "alice", Policies: []string{"auditor", "none"}},
	} {
		delete(directory, "alice")
		if now != nil {
			directory["alice"] = *now
		}
		review(false)
		if a := w.call(program, "ListUsers"); a.status != 403 {
			t.Errorf("%s, and the service account answers %d", situation, a.status)
		}
		directory["alice"] = alice
		review(false)
		w.must(program, "ListUsers")
	}

	directory["alice"] = ldap.Person{DN: alice.DN, Name: "alice", Policies: []string{"readonly"}}
	review(false)
	w.want(w.call(program, "ListUsers"), 403, "AccessDenied")
	directory["alice"] = alice
	review(false)

	// A directory that does not answer takes nothing away, but for good.
	w.server.node.Directories = inFirst(silent{directory})
	if err := w.checkDirectory(account); !errors.Is(err, ldap.ErrUnreachable) {
		t.Errorf("a silent directory: %v", err)
	}
	w.must(program, "ListUsers")
	review(true)
	w.want(w.call(program, "ListUsers"), 403, "InvalidClientTokenId")
}

// TestLDAPUserKeepsAttachedPolicies: what the store could not keep is refused, and an inline policy is kept.
func TestLDAPUserKeepsAttachedPolicies(t *testing.T) {
	t.Parallel()
	directory := people{"alice": {DN: "uid=alice", Name: "alice", Policies: []string{"auditor"}}}
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	made := w.mustJSON(w.signIn("alice"), "POST", "/v1/service-accounts", `{}`)
	program := credentials{id: made["access_key_id"].(string), secret: made["secret_access_key"].(string)}
	deny := strings.Replace(allow("iam:ListUsers", "*"), "Allow", "Deny", 1)
	no := w.must(w.root, "CreatePolicy", "PolicyName", "no", "PolicyDocument", deny).text("Arn")
	w.want(w.call(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", no), 400, "UnmodifiableEntity")
	w.want(w.call(w.root, "DetachUserPolicy", "UserName", "alice", "PolicyArn", "arn:aws:iam::aws:policy/auditor"), 400, "UnmodifiableEntity")
	w.must(w.root, "PutUserPolicy", "UserName", "alice", "PolicyName", "no", "PolicyDocument", deny)
	directory["alice"] = ldap.Person{DN: "uid=alice", Name: "alice", Policies: []string{"auditor", "readonly"}}
	if err := w.checkDirectory(account); err != nil {
		t.Fatal(err)
	}
	w.must(program, "ListRoles")
	w.want(w.call(program, "ListUsers"), 403, "AccessDenied")

	// A policy that goes is detached from people, too.
	own := w.must(w.root, "CreatePolicy", "PolicyName", "own", "PolicyDocument", allow("iam:ListGroups", "*")).text("Arn")
	directory["alice"] = ldap.Person{DN: "uid=alice", Name: "alice", Policies: []string{"auditor", "own"}}
	if err := w.checkDirectory(account); err != nil {
		t.Fatal(err)
	}
	if got := w.mustJSON(w.root, "POST", "/v1/policies/detach", `{"policy":"`+own+`"}`)["detached"]; got != 1.0 {
		t.Errorf("%v have lost the policy, want alice", got)
	}
}

// TestANameOfTheDirectoryIsNoPerson gives the name of somebody who has left to somebody else.
func TestANameOfTheDirectoryIsNoPerson(t *testing.T) {
	t.Parallel()
	directory := people{"ann": {DN: "uid=ann,ou=left", Name: "ann", Policies: []string{"readwrite"}}}
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	former := w.signIn("ann")
	made := w.mustJSON(former, "POST", "/v1/service-accounts", `{}`)
	directory["ann"] = ldap.Person{DN: "uid=ann,ou=new", Name: "ann", Policies: []string{"readonly"}}
	ann := w.signIn("ann")
	mine := func(by credentials) int {
		return len(w.mustJSON(by, "GET", "/v1/service-accounts", "")["service_accounts"].([]any))
	}
	foreign := func(by credentials, id any) {
		t.Helper()
		path := "/v1/service-accounts/" + id.(string)
		for _, change := range [][3]string{{"GET", path, ""}, {"POST", path + "/rotate", ""}, {"PATCH", path, `{"secret_access_key":"Battery-Staple"}`}, {"DELETE", path, ""}} {
			if a := w.json(by, change[0], change[1], change[2]); a.status != 404 {
				t.Errorf("%s of another person: %d %s", change[0], a.status, a.body)
			}
		}
	}
	foreign(ann, made["access_key_id"])
	if mine(ann) != 0 || mine(former) != 1 { // a sign-in deletes nothing
		t.Errorf("the new ann has %d service accounts, the former one %d", mine(ann), mine(former))
	}
	w.want(w.json(former, "POST", "/v1/service-accounts", `{}`), 403, "AccessDenied")
	w.want(w.json(ann, "POST", "/v1/service-accounts", `{}`), 409, "EntityAlreadyExists")
	w.propose(iam.DeleteUser{User: iam.Ref{Account: account, Kind: iam.KindUser, Name: "ann"}, Cascade: true})
	w.mustJSON(ann, "POST", "/v1/service-accounts", `{}`)
	if mine(ann) != 1 {
		t.Errorf("then the new ann has %d service accounts", mine(ann))
	}

	// Sessions end with the entry.
	if err := w.checkDirectory(account); err != nil {
		t.Fatal(err)
	}
	w.want(w.call(former, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.must(ann, "GetCallerIdentity")
	delete(directory, "ann")
	w.server.node.Directories = inFirst(silent{directory})
	if err := w.checkDirectory(account); !errors.Is(err, ldap.ErrUnreachable) {
		t.Errorf("a silent directory: %v", err)
	}
	w.must(ann, "GetCallerIdentity")
	w.server.node.Directories = inFirst(directory)
	if err := w.checkDirectory(account); err != nil {
		t.Fatal(err)
	}
	w.want(w.call(ann, "GetCallerIdentity"), 403, "InvalidClientTokenId")
}

// TestSessionsOfRolesEndWithTheEntry has somebody of the directory begin sessions of roles, one by another, and leave.
func TestSessionsOfRolesEndWithTheEntry(t *testing.T) {
	t.Parallel()
	directory := people{"ann": {DN: "uid=ann", Name: "ann", Policies: []string{"administrator"}}, "bob": {DN: "uid=bob", Name: "bob", Policies: []string{"administrator"}}}
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	w.must(w.root, "CreateRole", "RoleName", "deploy", "MaxSessionDuration", "43200", "AssumeRolePolicyDocument", trustRoot)
	w.must(w.root, "PutRolePolicy", "RoleName", "deploy", "PolicyName", "p", "PolicyDocument", allow("*", "*"))
	ends := w.now().Add(time.Hour).UTC().Format(time.RFC3339)
	assume := func(by credentials, seconds string) credentials {
		a := w.must(by, "AssumeRole", "RoleArn", home+"role/deploy", "RoleSessionName", "s1", "DurationSeconds", seconds)
		if got := a.text("Expiration"); got != ends {
			t.Errorf("a session of a role ends at %s, and that of the person who began it at %s", got, ends)
		}
		return sessionOf(a)
	}
	ann, bob := w.signIn("ann"), assume(w.signIn("bob"), "43200")
	first := assume(ann, "43200")
	w.pass(10 * time.Minute)
	second := assume(first, "3600")
	delete(directory, "ann")
	if err := w.checkDirectory(account); err != nil {
		t.Fatal(err)
	}
	for _, c := range []credentials{ann, first, second} {
		w.want(w.call(c, "ListUsers"), 403, "InvalidClientTokenId")
	}
	w.must(bob, "ListUsers")
}

// TestSessionsEndWithAPolicyOfTheirPerson: a session has the policies of its sign-in.
func TestSessionsEndWithAPolicyOfTheirPerson(t *testing.T) {
	t.Parallel()
	directory := people{"ann": {DN: "uid=ann", Name: "ann", Policies: []string{"auditor", "readonly"}}}
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	w.must(w.root, "CreatePolicy", "PolicyName", "guests", "PolicyDocument", deny("iam:ListUsers", "*"))
	for _, row := range []struct {
		name     string
		policies []string
		ends     bool
	}{
		{"she has got another", []string{"auditor", "readonly", "writeonly"}, false},
		{"she has lost one", []string{"auditor"}, true},
		{"she has got one that denies", []string{"auditor", "guests"}, true},
	} {
		ann := w.signIn("ann")
		directory["ann"] = ldap.Person{DN: "uid=ann", Name: "ann", Policies: row.policies}
		if err := w.checkDirectory(account); err != nil {
			t.Fatal(err)
		}
		if a := w.call(ann, "GetCallerIdentity"); (a.status == 403) != row.ends {
			t.Errorf("%s, and her session answers %d", row.name, a.status)
		}
	}
}

// silent is a directory that does not answer.
type silent struct{ people }

func (silent) Find(context.Context, string) (ldap.Person, error) {
	return ldap.Person{}, ldap.ErrUnreachable
}

// checkDirectory runs the leader's check, in a term that began with the store.
func (w *world) checkDirectory(in iam.AccountID) error {
	return w.server.CheckDirectory(w.t.Context(), in, w.store.View().Store().Created.Go())
}
