package api

import (
	"context"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/ldap/slapdtest"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// MinIO CVE-2026-33419: refusals told whether the name or the password was wrong.
func TestAssumeRoleWithLDAPIdentity(t *testing.T) {
	t.Parallel()
	directory, err := ldap.New(ldap.Config{
		URL: slapdtest.Start(t), LookupDN: slapdtest.LookupDN, LookupPassword: slapdtest.LookupPassword,
		UserBase: "ou=people," + slapdtest.Base, GroupBase: "ou=groups," + slapdtest.Base,
		Policies: map[string][]string{slapdtest.StaffDN: {"administers", "readonly"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	login := func(name, password string, more ...string) answer {
		return w.call(credentials{}, "AssumeRoleWithLDAPIdentity", append([]string{"LDAPUsername", name, "LDAPPassword", password}, more...)...)
	}
	// A policy of the mapping that is not there may have denied something.
	w.want(login("alice", "alice-secret"), 403, "AccessDenied")
	w.must(w.root, "CreatePolicy", "PolicyName", "administers", "PolicyDocument", allow("sts:* iam:* s3:*", "*"))
	a := login("alice", "alice-secret", "DurationSeconds", "900")
	w.want(a, 200, "")
	if a.text("Arn") != "arn:aws:sts::000000000000:federated-user/alice" {
		t.Errorf("ARN %s", a.text("Arn"))
	}
	alice := sessionOf(a)
	if got := w.must(alice, "GetCallerIdentity").text("UserId"); got != "000000000000:alice" {
		t.Errorf("UserId %s", got)
	}
	w.want(w.call(alice, "ListUsers"), 200, "")
	w.pass(901 * time.Second)
	w.want(w.call(alice, "GetCallerIdentity"), 403, "ExpiredToken")

	for situation, c := range map[string]struct {
		a      answer
		status int
		code   string
	}{
		"a wrong password":        {login("alice", "wrong"), 403, "AccessDenied"},
		"an unknown name":         {login("carol", "alice-secret"), 403, "AccessDenied"},
		"nobody's policies":       {login("bob", "bob-secret"), 403, "AccessDenied"},
		"an empty password":       {login("alice", ""), 400, "MissingParameter"},
		"no password":             {w.call(credentials{}, "AssumeRoleWithLDAPIdentity", "LDAPUsername", "alice"), 400, "MissingParameter"},
		"a filter":                {login("*)(uid=*", "alice-secret"), 400, "ValidationError"},
		"a session policy":        {login("alice", "alice-secret", "Policy", allow("s3:*", "*")), 400, "InvalidQueryParameter"},
		"a session that is short": {login("alice", "alice-secret", "DurationSeconds", "60"), 400, "ValidationError"},
	} {
		if c.a.status != c.status || c.a.code != c.code {
			t.Errorf("%s: %d %s, want %d %s\n%s", situation, c.a.status, c.a.code, c.status, c.code, c.a.body)
		}
	}
	if wrong, unknown := login("alice", "wrong"), login("carol", "wrong"); wrong.message != unknown.message {
		t.Errorf("names can be found out: %q and %q", wrong.message, unknown.message)
	}
}

func TestAStoreWithoutADirectorySaysSo(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.want(w.call(credentials{}, "AssumeRoleWithLDAPIdentity", "LDAPUsername", "alice", "LDAPPassword", "alice-secret"), 400, "InvalidAction")
}

// TestPeopleOfTheDirectoryMayDoWhatTheirPoliciesAllow: and they are neither the root user, who
// begins their sessions, nor a user of the same name.
func TestPeopleOfTheDirectoryMayDoWhatTheirPoliciesAllow(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Directories: inFirst(people{"alice": {Name: "alice", Policies: []string{"managers"}}, "carol": {Name: "carol", Policies: []string{"auditor"}}})})
	w.must(w.root, "CreatePolicy", "PolicyName", "managers", "PolicyDocument", allow("iam:* sts:*", "*"))
	w.user("alice")
	alice, carol := w.signIn("alice"), w.signIn("carol")

	w.must(alice, "CreateUser", "UserName", "bob")
	w.want(w.call(carol, "CreateUser", "UserName", "eve"), 403, "AccessDenied")
	if kind := w.mustJSON(alice, "GET", "/v1/caller", "")["kind"]; kind != "directory user" {
		t.Errorf("alice is a %v", kind)
	}
	for action, parameters := range map[string][]string{
		"CreateAccessKey":    nil, // would be the root user's
		"GetUser":            nil,
		"ChangePassword":     {"OldPassword", "old", "NewPassword", "Battery-Staple"},
		"GetSessionToken":    nil,
		"GetFederationToken": {"Name", "carol"},
		"AssumeRole":         {"RoleSessionName", "longer"},
	} {
		if a := w.call(alice, action, parameters...); a.status < 400 || a.status >= 500 {
			t.Errorf("%s: %d %s", action, a.status, a.body)
		}
	}
	// What GetFederationToken gives is for data alone, whoever it is for.
	w.want(w.call(sessionOf(w.must(w.root, "GetFederationToken", "Name", "alice", "Policy", allow("iam:*", "*"))), "ListUsers"), 403, "AccessDenied")
}

// inFirst gives the first account of the store a directory, and no other.
func inFirst(d nodeapi.Directory) func() map[iam.AccountID]nodeapi.Directory {
	return func() map[iam.AccountID]nodeapi.Directory {
		return map[iam.AccountID]nodeapi.Directory{iam.FirstAccount: d}
	}
}

// people are a directory in which a name's password is the name.
type people map[string]ldap.Person

func (p people) Authenticate(_ context.Context, name, password string) (ldap.Person, error) {
	if person, ok := p[name]; ok && name == password {
		return person, nil
	}
	return ldap.Person{}, ldap.ErrRefused
}

func (p people) Find(ctx context.Context, name string) (ldap.Person, error) {
	return p.Authenticate(ctx, name, name)
}

func (p people) Check(context.Context, ...string) ([]string, error) { return nil, nil }
func (p people) Locate(_ context.Context, dn, _ string) (ldap.Entry, error) {
	return ldap.Entry{DN: dn}, nil
}

func (p people) HidesMembers(context.Context, string, string) (bool, error) { return false, nil }

func (p people) Mapping() map[string][]string  { return nil }
func (p people) POSIXSource() *iam.POSIXSource { return nil }

func (w *world) signIn(name string) credentials {
	w.t.Helper()
	a := w.call(credentials{}, "AssumeRoleWithLDAPIdentity", "LDAPUsername", name, "LDAPPassword", name)
	w.want(a, 200, "")
	return sessionOf(a)
}

// anybody is a directory that knows everybody by the name that they type.
type anybody struct{ nodeapi.Directory }

func (anybody) Authenticate(_ context.Context, name, _ string) (ldap.Person, error) {
	return ldap.Person{Name: name, DN: "uid=" + name, Policies: []string{"readonly"}}, nil
}

func TestNamesOfTheDirectoryAreInAnyLanguage(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Directories: inFirst(anybody{})})
	login := func(name string) answer {
		return w.call(credentials{}, "AssumeRoleWithLDAPIdentity", "LDAPUsername", name, "LDAPPassword", "secret")
	}
	for _, name := range []string{"jörg", "Пользователь", "山田", "Max Mustermann", "ann@example.com", "o'brien"} {
		a := login(name)
		w.want(a, 200, "")
		if got := w.must(sessionOf(a), "GetCallerIdentity").text("Arn"); got != "arn:aws:sts::000000000000:federated-user/"+name {
			t.Errorf("%s has the ARN %s", name, got)
		}
	}
	for _, name := range []string{"a/b", "a:b", "a*", "${aws:username}", "a\nb", " ann", "a\u200bb", `a\b\c`, `\ann`} {
		w.want(login(name), 400, "ValidationError")
	}
}
