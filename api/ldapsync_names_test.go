package api

import (
	"net/url"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

var foreignNames = []string{"o'neil", "jörg müller", "Пользователь"}

func TestEveryActionLooksUpLDAPUsersButCreatesNone(t *testing.T) {
	t.Parallel()
	checked := 0
	for _, a := range actions {
		for _, p := range a.params {
			if !strings.HasSuffix(p.Name, "UserName") {
				continue
			}
			checked++
			isNew := a.name == "CreateUser" || p.Name == "NewUserName"
			for _, name := range foreignNames {
				if err := form.Check(p, name); (err != nil) != isNew {
					t.Errorf("%s with %s=%s: %v", a.name, p.Name, name, err)
				}
			}
		}
	}
	if checked < 20 {
		t.Errorf("only %d parameters name a user", checked)
	}
}

func TestAnyLDAPUserCanBeRestricted(t *testing.T) {
	t.Parallel()
	directory := people{}
	for _, name := range foreignNames {
		directory[name], _ = anybody{}.Authenticate(t.Context(), name, name)
	}
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	const closed = `{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"s3:*","Resource":"*"}}`
	arn := w.must(w.root, "CreatePolicy", "PolicyName", "closed", "PolicyDocument", closed).text("Arn")
	w.must(w.root, "CreateGroup", "GroupName", "restricted")
	w.must(w.root, "AttachGroupPolicy", "GroupName", "restricted", "PolicyArn", arn)
	for _, name := range foreignNames {
		session := map[string]credentials{name: w.signIn(name)}
		w.wantReaders(true, session)
		w.must(w.root, "AddUserToGroup", "UserName", name, "GroupName", "restricted")
		w.wantReaders(false, session)
		w.must(w.root, "RemoveUserFromGroup", "UserName", name, "GroupName", "restricted")
		w.wantReaders(true, session)
		w.must(w.root, "PutUserPolicy", "UserName", name, "PolicyName", "closed", "PolicyDocument", closed)
		w.wantReaders(false, session)
		w.must(w.root, "DeleteUserPolicy", "UserName", name, "PolicyName", "closed")
		w.wantReaders(true, session)
		w.must(w.root, "PutUserPermissionsBoundary", "UserName", name, "PermissionsBoundary", arn)
		w.wantReaders(false, session)
		w.want(w.json(w.root, "PUT", "/v1/users/"+url.PathEscape(name)+"/secret-key", `{"secret_key":"Battery-Staple"}`), 400, "ValidationError")
		w.mustJSON(w.root, "PATCH", "/v1/users/"+url.PathEscape(name), `{"status":"Inactive"}`)
	}
}

func TestANewSSOUsersNameIsNoFlag(t *testing.T) {
	t.Parallel()
	s := newFederatedWorld(t)
	session := s.signInAs(example, "1", "-ric", "staff")
	if arn := s.must(session, "GetCallerIdentity").text("Arn"); !strings.HasSuffix(arn, "/staff/-ric") {
		t.Errorf("the session is %s", arn)
	}
	all := s.store.View().UsersKnownAs(iam.FirstAccount, "1")
	if len(all) != 1 || !strings.HasPrefix(all[0].Name, "_ric-") {
		t.Fatalf("the users are %+v", all)
	}

	// A user who already has such a name keeps it.
	old := *all[0]
	old.Name = "-" + old.Name[1:]
	s.mustJSON(s.root, "DELETE", "/v1/users/"+all[0].Name+"?cascade=true", "")
	s.propose(iam.KeepPerson{User: old})
	s.signInAs(example, "1", "-ric", "staff")
	if all := s.store.View().UsersKnownAs(iam.FirstAccount, "1"); len(all) != 1 || all[0].Name != old.Name {
		t.Errorf("after another sign-in, the users are %+v", all)
	}
}
