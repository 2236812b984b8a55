package api

import (
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/api/nodeapi"
	"github.com/doorward/doorward/iam"
)

// TestADirectoryGivesIdentitiesInItsAccountAlone has two directories that both know an alice, in groups with one DN.
func TestADirectoryGivesIdentitiesInItsAccountAlone(t *testing.T) {
	t.Parallel()
	const staff = "cn=staff"
	person := func(name string) ldap.Person {
		return ldap.Person{DN: "uid=" + name, Name: name, Groups: []string{staff}, Policies: []string{"staff"}}
	}
	theirs := people{"alice": person("alice"), "ann": person("ann")}
	w := newWorldAs(t, call.Config{
		Directories: func() map[iam.AccountID]nodeapi.Directory {
			return map[iam.AccountID]nodeapi.Directory{
				iam.FirstAccount: people{"alice": person("alice"), "bob": person("bob")},
				"111111111111":   theirs, "333333333333": people{"eve": person("eve")},
			}
		},
	})
	mia := w.tenant("mia", allow("*", "*"))
	w.mustJSON(w.root, "POST", "/v1/accounts", `{"id":"222222222222","name":"without"}`)
	w.must(w.root, "CreatePolicy", "PolicyName", "staff", "PolicyDocument", allow("s3:*", "*"))
	w.must(mia, "CreatePolicy", "PolicyName", "staff", "PolicyDocument", allow("iam:* doorward:*", "*"))
	login := func(name, account string) answer {
		pairs := []string{"LDAPUsername", name, "LDAPPassword", name}
		if account != "" {
			pairs = append(pairs, "ConfigName", account)
		}
		return w.call(credentials{}, "AssumeRoleWithLDAPIdentity", pairs...)
	}

	for account, arn := range map[string]string{
		"": "arn:aws:sts::000000000000:federated-user/alice", "000000000000": "arn:aws:sts::000000000000:federated-user/alice",
		"Other": "arn:aws:sts::111111111111:federated-user/alice", "111111111111": "arn:aws:sts::111111111111:federated-user/alice",
	} {
		if a := login("alice", account); a.status != 200 || a.text("Arn") != arn {
			t.Errorf("alice in account %q is %s: %d %s", account, a.text("Arn"), a.status, a.body)
		}
	}
	w.want(login("ann", ""), 403, "AccessDenied")
	w.want(login("bob", "other"), 403, "AccessDenied")
	// An account that does not exist is like one without a directory, also if the settings have one for it.
	for _, account := range []string{"without", "nothing", "333333333333"} {
		if a := login("eve", account); a.code != "InvalidAction" || a.message != strings.Replace(login("eve", "none").message, "none", account, 1) {
			t.Errorf("eve in account %s: %d %s", account, a.status, a.body)
		}
	}

	alice, operators := sessionOf(login("alice", "other")), sessionOf(login("alice", ""))
	if users := w.must(alice, "ListUsers").body; !strings.Contains(users, "111111111111:user/mia") || strings.Contains(users, "000000000000") {
		t.Errorf("alice of the other account sees %s", users)
	}
	w.want(w.call(operators, "ListUsers"), 403, "AccessDenied")
	w.want(w.json(alice, "GET", "/v1/accounts", ""), 403, "AccessDenied")

	// What a tenant attaches to an entry counts for its own people.
	attach := `{"dn":"` + staff + `","policy":"arn:aws:iam::aws:policy/auditor"}`
	w.mustJSON(mia, "POST", "/v1/identity-providers/ldap/attach", attach)
	w.want(w.call(sessionOf(login("alice", "")), "ListUsers"), 403, "AccessDenied")
	for who, mapped := range map[credentials]bool{mia: true, w.root: false} {
		if told := w.json(who, "GET", "/v1/identity-providers", "").body; !strings.Contains(told, `"directory":`) || strings.Contains(told, "policy/auditor") != mapped {
			t.Errorf("the directory of %s: %s", who.id, told)
		}
	}
	for account, directory := range map[string]bool{"": true, "other": true, "without": false, "none": false} {
		if told := w.mustJSON(credentials{}, "GET", "/v1/sign-in?account="+account, "")["directory"]; told != directory {
			t.Errorf("sign-in of account %q has a directory: %v", account, told)
		}
	}

	// Service accounts follow the directory of their owner, and no other.
	program := func(by credentials) credentials {
		made := w.mustJSON(by, "POST", "/v1/service-accounts", `{}`)
		return credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	}
	here, there := program(operators), program(alice)
	delete(theirs, "alice")
	if reviewed := w.server.DirectoryAccounts(); len(reviewed) != 2 {
		t.Errorf("accounts with a directory: %v", reviewed)
	}
	for _, account := range w.server.DirectoryAccounts() {
		if err := w.checkDirectory(account); err != nil {
			t.Fatal(err)
		}
	}
	w.must(here, "GetCallerIdentity")
	w.want(w.call(there, "GetCallerIdentity"), 403, "InvalidClientTokenId")

	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"status":"Inactive"}`)
	w.want(login("ann", "other"), 403, "AccessDenied")
	if wrong := w.call(credentials{}, "AssumeRoleWithLDAPIdentity", "LDAPUsername", "ann", "LDAPPassword", "wrong", "ConfigName", "other"); strings.Contains(wrong.message, "disabled") {
		t.Errorf("somebody with a wrong password is told that %s", wrong.message)
	}
}
