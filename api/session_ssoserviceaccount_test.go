package api

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

// signInAs signs somebody in to the console with a provider and returns the session of a role, narrowed by more parameters.
func (s *signInWorld) signInAs(issuer, subject, name, role string, more ...string) credentials {
	s.t.Helper()
	now := s.now()
	token := s.idp.token(fmt.Sprintf(`{"iss":%q,"sub":%q,"aud":"console","exp":%d,"iat":%d,"groups":["staff"]}`, issuer, subject, now.Add(time.Hour).Unix(), now.Unix()))
	a := s.call(credentials{}, "AssumeRoleWithWebIdentity", append([]string{"RoleArn", "arn:aws:iam::000000000000:role/" + role, "RoleSessionName", name, "WebIdentityToken", token}, more...)...)
	s.want(a, 200, "")
	return sessionOf(a)
}

const example = "https://idp.example.com"

func newPeopleWorld(t *testing.T) *signInWorld {
	t.Helper()
	s := newSignInWorld(t)
	s.must(s.root, "AttachRolePolicy", "RoleName", "staff", "PolicyArn", "arn:aws:iam::aws:policy/auditor")
	return s
}

// program makes a service account.
func (s *signInWorld) program(person credentials) credentials {
	s.t.Helper()
	made := s.mustJSON(person, "POST", "/v1/service-accounts", `{"description":"backup"}`)
	return credentials{id: made["access_key_id"].(string), secret: made["secret_access_key"].(string)}
}

// owner is the only user of the store.
func (s *signInWorld) owner() map[string]any {
	s.t.Helper()
	users := s.mustJSON(s.root, "GET", "/v1/users", "")["users"].([]any)
	if len(users) != 1 {
		s.t.Fatalf("the store has the users %v", users)
	}
	return users[0].(map[string]any)
}

// mine are the service accounts that somebody sees as their own.
func (s *signInWorld) mine(person credentials) []any {
	s.t.Helper()
	return s.mustJSON(person, "GET", "/v1/service-accounts", "")["service_accounts"].([]any)
}

func (s *signInWorld) review() {
	s.t.Helper()
	if err := s.server.Settle(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
}

// The only user is the one that the sign-in has created.
func TestARejectedServiceAccountLeavesNoUser(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	ann := s.signInAs(example, "1", "ann", "staff")
	s.want(s.json(ann, "POST", "/v1/service-accounts", `{"access_key_id":"`+s.root.id+`","secret_access_key":"Battery-Staple-1"}`), 409, "EntityAlreadyExists")
	if users := s.mustJSON(s.root, "GET", "/v1/users", "")["users"].([]any); len(users) != 1 {
		t.Errorf("the users are %v", users)
	}
}

// TestServiceAccountsOfPeopleHaveTheirRole: at every request, as it is then.
func TestServiceAccountsOfPeopleHaveTheirRole(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	ann := s.signInAs(example, "1", "ann", "staff")
	if s.mustJSON(ann, "GET", "/v1/caller", "")["service_accounts"] != true {
		t.Error("the console does not know that she may make keys")
	}
	program := s.program(ann)
	s.must(program, "ListUsers")
	s.want(s.call(program, "CreateUser", "UserName", "eve"), 403, "AccessDenied")
	if who := s.must(program, "GetCallerIdentity"); who.text("Arn") != "arn:aws:sts::000000000000:assumed-role/staff/ann" || !strings.HasSuffix(who.text("UserId"), ":ann") {
		t.Errorf("the program is %s", who.body)
	}
	// A session that the program asks for under another name does not get that name.
	longer := sessionOf(s.must(program, "AssumeRole", "RoleSessionName", "root"))
	if arn := s.must(longer, "GetCallerIdentity").text("Arn"); arn != "arn:aws:sts::000000000000:assumed-role/staff/ann" {
		t.Errorf("a session of the program is %s", arn)
	}
	if len(s.mine(ann)) != 1 {
		t.Error("she does not see her service account")
	}

	s.must(s.root, "DetachRolePolicy", "RoleName", "staff", "PolicyArn", "arn:aws:iam::aws:policy/auditor")
	s.want(s.call(program, "ListUsers"), 403, "AccessDenied")
	s.must(s.root, "PutRolePolicy", "RoleName", "staff", "PolicyName", "users", "PolicyDocument", allow("iam:*User*", "*"))
	s.must(program, "CreateUser", "UserName", "eve")
	// What ends the older sessions of a role in AWS ends the keys that were made before, too.
	s.must(s.root, "PutRolePolicy", "RoleName", "staff", "PolicyName", "AWSRevokeOlderSessions", "PolicyDocument",
		`{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"*","Resource":"*","Condition":{"DateLessThan":{"aws:TokenIssueTime":"`+s.now().Add(time.Second).UTC().Format(time.RFC3339)+`"}}}}`)
	s.want(s.call(program, "ListUsers"), 403, "AccessDenied")
}

// TestServiceAccountsOfARemovedPersonEnd: a person whom the provider refuses cannot sign in.
func TestServiceAccountsOfARemovedPersonEnd(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	program := s.program(s.signInAs(example, "1", "ann", "staff"))
	s.pass(29 * 24 * time.Hour)
	s.review()
	s.must(program, "ListUsers")
	s.signInAs(example, "1", "ann", "staff") // renews
	s.pass(29 * 24 * time.Hour)
	s.review()
	s.must(program, "ListUsers")
	s.pass(24*time.Hour + time.Second)
	s.review()
	s.want(s.call(program, "ListUsers"), 403, "InvalidClientTokenId")

	// An administrator cannot keep them alive, and the person can.
	user := "/v1/users/" + s.owner()["name"].(string)
	s.mustJSON(s.root, "PATCH", user, `{"status":"Active"}`)
	s.review()
	s.want(s.call(program, "ListUsers"), 403, "InvalidClientTokenId")
	s.signInAs(example, "1", "ann", "staff")
	s.must(program, "ListUsers")

	// Whom an administrator has made inactive stays so.
	s.mustJSON(s.root, "PATCH", user, `{"status":"Inactive"}`)
	token := s.idp.token(fmt.Sprintf(`{"iss":%q,"sub":"1","aud":"console","exp":%d,"iat":%d,"groups":["staff"]}`, example, s.now().Add(time.Hour).Unix(), s.now().Unix()))
	s.want(s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", home+"role/staff", "RoleSessionName", "ann", "WebIdentityToken", token), 403, "AccessDenied")
	s.want(s.call(program, "ListUsers"), 403, "InvalidClientTokenId")
}

// TestOneReviewEndsAllWhoHaveLeft: it does not take its own changes for those of others.
func TestOneReviewEndsAllWhoHaveLeft(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	role, _ := s.store.View().Role(account, "staff")
	var all iam.Batch
	for n := range 500 {
		name := fmt.Sprint("p", n)
		all.Commands = append(all.Commands, iam.KeepPerson{User: iam.User{
			Account: account, Name: name, Path: "/oidc/", ID: role.ID + iam.UniqueID(":"+name), Created: 1, Role: role.ARN(), SignedIn: 1,
			Person: iam.Person{Provider: "idp.example.com", Subject: name},
		}})
	}
	s.propose(all)
	s.review()
	for u := range s.store.View().Users(account, "") {
		if u.Status == iam.Active {
			t.Errorf("%s is still active", u.Name)
		}
	}
}

// TestServiceAccountsEndWithTheSettingAndTheProvider that let their owner in.
func TestServiceAccountsEndWithTheSettingAndTheProvider(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(s *signInWorld){
		"a shorter time": func(s *signInWorld) {
			s.mustJSON(s.root, "PATCH", "/v1/settings", `{"max_sign_in_age":3600}`)
			s.pass(time.Hour)
		},
		"no sign-in with the provider": func(s *signInWorld) {
			s.want(s.json(s.root, "DELETE", "/v1/identity-providers/"+url.PathEscape(s.arn)+"/sign-in", ""), 200, "")
		},
		"no provider": func(s *signInWorld) {
			s.must(s.root, "DeleteOpenIDConnectProvider", "OpenIDConnectProviderArn", s.arn)
		},
		"no trust": func(s *signInWorld) {
			s.must(s.root, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"000000000000"},"Action":"sts:AssumeRole"}}`)
		},
		"trust in a provider whose address begins alike": func(s *signInWorld) {
			s.must(s.root, "UpdateAssumeRolePolicy", "RoleName", "staff", "PolicyDocument", `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"Federated":"`+s.arn+`2"},"Action":"sts:AssumeRoleWithWebIdentity"}}`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newPeopleWorld(t)
			program := s.program(s.signInAs(example, "1", "ann", "staff"))
			end(s)
			s.review()
			s.want(s.call(program, "ListUsers"), 403, "InvalidClientTokenId")
		})
	}
}

// TestAReplacedRoleGivesKeysNothing: one that has the name of a role which was deleted is another role.
func TestAReplacedRoleGivesKeysNothing(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	program := s.program(s.signInAs(example, "1", "ann", "staff"))
	trust, err := url.QueryUnescape(s.must(s.root, "GetRole", "RoleName", "staff").text("AssumeRolePolicyDocument"))
	if err != nil {
		t.Fatal(err)
	}
	s.must(s.root, "DetachRolePolicy", "RoleName", "staff", "PolicyArn", "arn:aws:iam::aws:policy/auditor")
	s.must(s.root, "DeleteRole", "RoleName", "staff")
	s.want(s.call(program, "ListUsers"), 403, "InvalidClientTokenId")
	s.must(s.root, "CreateRole", "RoleName", "staff", "AssumeRolePolicyDocument", trust)
	s.must(s.root, "AttachRolePolicy", "RoleName", "staff", "PolicyArn", "arn:aws:iam::aws:policy/auditor")
	s.mustJSON(s.root, "PATCH", "/v1/users/"+s.owner()["name"].(string), `{"status":"Active"}`)
	s.want(s.call(program, "ListUsers"), 403, "InvalidClientTokenId")
	s.signInAs(example, "1", "ann", "staff") // the person has the new role, and so have the keys
	s.must(program, "ListUsers")
}

// TestOnlyTheSameSubjectOfTheSameIssuerOwnsKeys, whatever name people have.
func TestOnlyTheSameSubjectOfTheSameIssuerOwnsKeys(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	const other = "https://other.example.com"
	arn := s.must(s.root, "CreateOpenIDConnectProvider", "Url", other, "ClientIDList.member.1", "console").text("OpenIDConnectProviderArn")
	s.mustJSON(s.root, "PUT", "/v1/identity-providers/"+url.PathEscape(arn)+"/sign-in", `{"client_id":"console","addresses":["`+redirect+`"]}`)
	s.must(s.root, "CreateRole", "RoleName", "lead", "AssumeRolePolicyDocument", strings.ReplaceAll(`{"Version":"2012-10-17","Statement":[
		{"Effect":"Allow","Principal":{"Federated":["ARN","`+s.arn+`"]},"Action":"sts:AssumeRoleWithWebIdentity"}]}`, "ARN", arn))
	ann := s.signInAs(example, "1", "ann", "lead")
	id := s.program(ann).id
	for whose, person := range map[string]credentials{
		"another subject with the name":       s.signInAs(example, "2", "ann", "lead"),
		"the subject of another issuer":       s.signInAs(other, "1", "ann", "lead"),
		"the same person in another role":     s.signInAs(example, "1", "ann", "staff"),
		"the same person in a narrow session": s.signInAs(example, "1", "ann", "lead", "Policy", allow("s3:*", "*")),
	} {
		if a := s.json(person, "POST", "/v1/service-accounts/"+id+"/rotate", ""); a.status < 400 || strings.Contains(a.body, "secret_access_key") {
			t.Errorf("%s gets a new secret: %d %s", whose, a.status, a.body)
		}
		if a := s.json(person, "GET", "/v1/service-accounts", ""); strings.Contains(a.body, id) {
			t.Errorf("%s sees %s", whose, a.body)
		}
	}
	if len(s.mine(s.signInAs(example, "1", "ann.lee", "lead"))) != 1 {
		t.Error("after a change of name, she does not see her own")
	}
}

// TestANarrowSessionMakesNoKeys: they would have all permissions of the role.
func TestANarrowSessionMakesNoKeys(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	for situation, session := range map[string]credentials{
		"a session policy":  s.signInAs(example, "1", "ann", "staff", "Policy", allow("iam:*", "*")),
		"a managed policy":  s.signInAs(example, "1", "ann", "staff", "PolicyArns.member.1.arn", "arn:aws:iam::aws:policy/auditor"),
		"a program's token": s.workload(),
	} {
		if a := s.json(session, "POST", "/v1/service-accounts", `{}`); a.status != 403 {
			t.Errorf("%s: %d %s", situation, a.status, a.body)
		}
	}
	ann := s.signInAs(example, "1", "ann", "staff")
	s.program(ann)
	s.must(s.root, "PutRolePolicy", "RoleName", "staff", "PolicyName", "no-keys", "PolicyDocument",
		`{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"doorward:CreateServiceAccount","Resource":"*"}}`)
	s.want(s.json(ann, "POST", "/v1/service-accounts", `{}`), 403, "AccessDenied")
}

// workload has a session by a token that is not for the console.
func (s *signInWorld) workload() credentials {
	s.t.Helper()
	s.must(s.root, "AddClientIDToOpenIDConnectProvider", "OpenIDConnectProviderArn", s.arn, "ClientID", "ci")
	s.must(s.root, "CreateRole", "RoleName", "ci", "AssumeRolePolicyDocument", `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"Federated":"`+s.arn+`"},
		"Action":"sts:AssumeRoleWithWebIdentity","Condition":{"StringEquals":{"idp.example.com:aud":"ci"}}}}`)
	token := s.idp.token(fmt.Sprintf(`{"iss":"https://idp.example.com","sub":"1","aud":"ci","exp":%d,"iat":%d}`, s.now().Add(time.Hour).Unix(), s.now().Unix()))
	a := s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", "arn:aws:iam::000000000000:role/ci", "RoleSessionName", "ci", "WebIdentityToken", token)
	s.want(a, 200, "")
	return sessionOf(a)
}

// TestAdministratorsSeePeopleOfProviders with who they are and what they may do, and give them nothing else.
func TestAdministratorsSeePeopleOfProviders(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	program := s.program(s.signInAs(example, "1", "ann", "staff"))
	u := s.owner()
	name := u["name"].(string)
	if !strings.HasPrefix(name, "ann-") || u["path"] != "/oidc/" || u["role"] != "staff" || u["policies"] != 1.0 {
		t.Errorf("the list of users has %v", u)
	}
	var shown struct {
		SignIn   personJSON `json:"sign_in"`
		Boundary string     `json:"permissions_boundary"`
	}
	json.Unmarshal([]byte(s.json(s.root, "GET", "/v1/users/"+name, "").body), &shown)
	if in := shown.SignIn; in.Provider != example || in.Subject != "1" || in.Role != "arn:aws:iam::000000000000:role/staff" || in.Last >= in.Ends || shown.Boundary != "" {
		t.Errorf("the user is shown as %+v", shown)
	}
	if told := s.json(s.root, "GET", "/v1/users/"+name+"/permissions", "").body; !strings.Contains(told, `{"source":"role","role":"staff","policy":"auditor"`) {
		t.Errorf("the user has the permissions %s", told)
	}
	s.must(s.root, "PutRolePolicy", "RoleName", "staff", "PolicyName", "photos", "PolicyDocument", allow("s3:GetObject", "arn:aws:s3:::photos/*"))
	if told := s.json(s.root, "GET", "/v1/access?resource=photos", "").body; !strings.Contains(told, `"kind":"user","name":"`+name+`"`) || !strings.Contains(told, program.id) {
		t.Errorf("who can access the bucket: %s", told)
	}
	if keys := s.json(s.root, "GET", "/v1/access-keys", "").body; !strings.Contains(keys, `"user":"`+name+`"`) {
		t.Errorf("the keys are %s", keys)
	}
	if document := s.json(s.root, "GET", "/v1/export", "").body; strings.Contains(document, name) || strings.Contains(document, program.id) {
		t.Errorf("an export has the person: %s", document)
	}
	s.must(s.root, "CreateGroup", "GroupName", "admins")
	for action, parameters := range map[string][]string{
		"AttachUserPolicy":           {"PolicyArn", "arn:aws:iam::aws:policy/administrator"},
		"PutUserPolicy":              {"PolicyName", "all", "PolicyDocument", allow("*", "*")},
		"PutUserPermissionsBoundary": {"PermissionsBoundary", "arn:aws:iam::aws:policy/administrator"},
		"AddUserToGroup":             {"GroupName", "admins"},
		"UpdateUser":                 {"NewUserName", "bob"},
	} {
		s.want(s.call(s.root, action, append([]string{"UserName", name}, parameters...)...), 400, "UnmodifiableEntity")
	}
	s.want(s.json(s.root, "DELETE", "/v1/users/"+name+"?cascade=true", ""), 200, "")
	s.want(s.call(program, "ListUsers"), 403, "InvalidClientTokenId")
}

// TestADenyAboutAPersonHoldsForServiceAccounts, also for those that were made in a store of a lower cluster version, and
// for the roles that they assume.
func TestADenyAboutAPersonHoldsForServiceAccounts(t *testing.T) {
	t.Parallel()
	for _, who := range []string{`"aws:SourceIdentity":"idp.example.com:1"`, `"aws:FederatedProvider":"arn:aws:iam::000000000000:oidc-provider/idp.example.com"`} {
		s := newPeopleWorld(t)
		s.must(s.root, "PutRolePolicy", "RoleName", "staff", "PolicyName", "photos", "PolicyDocument",
			`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:*","sts:AssumeRole"],"Resource":"*"},{"Effect":"Deny","Action":["iam:ListUsers","s3:*"],"Resource":"*","Condition":{"StringEquals":{`+who+`}}}]}`)
		next := s.must(s.root, "CreateRole", "RoleName", "next", "AssumeRolePolicyDocument",
			`{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"000000000000"},"Action":"sts:AssumeRole"}}`).text("Arn")
		s.must(s.root, "PutRolePolicy", "RoleName", "next", "PolicyName", "p", "PolicyDocument",
			`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"iam:*","Resource":"*"},{"Effect":"Deny","Action":"iam:ListUsers","Resource":"*","Condition":{"StringEquals":{`+who+`}}}]}`)
		old := s.program(s.signInAs(example, "1", "ann", "staff"))
		user := s.owner()["name"].(string)
		s.putOldUser(user, func(u *iam.User) { u.Tags, u.Claims = nil, nil })
		s.review()
		if got := s.mustJSON(s.root, "POST", "/v1/explain", `{"user":"`+user+`","action":"s3:GetObject","resource":"arn:aws:s3:::photos/x"}`); got["effect"] != "DENY" || got["explicit"] != true {
			t.Errorf("explain says %v", got)
		}
		ann, bob := s.signInAs(example, "1", "ann", "staff"), s.signInAs(example, "2", "bob", "staff")
		for name, c := range map[string]credentials{"her session": ann, "an old service account": old, "a new one": s.program(ann)} {
			s.want(s.call(c, "ListUsers"), 403, "AccessDenied")
			further := sessionOf(s.must(c, "AssumeRole", "RoleArn", next, "RoleSessionName", "further"))
			if a := s.call(further, "ListUsers"); a.status != 403 {
				t.Errorf("%s escapes the Deny by %s in another role: %s", name, who, a.body)
			}
		}
		if strings.Contains(who, "SourceIdentity") {
			s.must(s.program(bob), "ListUsers")
		}
		s.want(s.call(s.root, "UntagUser", "UserName", user, "TagKeys.member.1", "AWS:sourceidentity"), 400, "InvalidInput")
	}
}

// TestAPersonKeepsItsLimits under whatever name it signs in: people choose the names of their sessions.
func TestAPersonKeepsItsLimits(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	s.program(s.signInAs(example, "1", "ann", "staff"))
	user := "/v1/users/" + s.owner()["name"].(string)
	s.mustJSON(s.root, "PUT", user+"/limits", `{"requests_per_second":5}`)
	s.signInAs(example, "1", "somebody", "staff")
	if limits, _ := s.mustJSON(s.root, "GET", user, "")["limits"].(map[string]any); limits["requests_per_second"] != 5.0 {
		t.Errorf("after another sign-in, the limits are %v", limits)
	}
}

// TestPeopleOfAnotherAccountSignIn with a provider of that account, once the operator of the store allows it.
func TestPeopleOfAnotherAccountSignIn(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	made := s.mustJSON(s.root, "POST", "/v1/accounts", `{"id":"111111111111","name":"physics","quotas":{"users":1}}`)
	tenant := credentials{id: made["access_key_id"].(string), secret: made["secret_access_key"].(string)}
	trust, err := url.QueryUnescape(s.must(s.root, "GetRole", "RoleName", "staff").text("AssumeRolePolicyDocument"))
	if err != nil {
		t.Fatal(err)
	}
	s.arn = s.must(tenant, "CreateOpenIDConnectProvider", "Url", example, "ClientIDList.member.1", "console").text("OpenIDConnectProviderArn")
	s.must(tenant, "CreateRole", "RoleName", "physicists", "AssumeRolePolicyDocument", strings.ReplaceAll(trust, ":000000000000:", ":111111111111:"))
	allowed, path := `{"name":"Physics","client_id":"console","addresses":["`+redirect+`"]}`, "/v1/identity-providers/"+url.PathEscape(s.arn)+"/sign-in"
	s.want(s.json(tenant, "PUT", path, allowed), 403, "AccessDenied")
	if s.mustJSON(tenant, "GET", "/v1/caller", "")["operator"] != nil {
		t.Error("the console offers the account to allow it itself")
	}
	s.want(s.begin(redirect), 403, "AccessDenied")
	s.sent = map[string][]string{call.AccountHeader: {"physics"}}
	s.want(s.json(s.root, "PUT", path, allowed), 200, "")
	if s.mustJSON(s.root, "GET", "/v1/caller", "")["operator"] != true {
		t.Error("the console does not know that the operator may allow it")
	}
	s.sent = nil

	if page := s.json(tenant, "GET", "/v1/identity-providers", "").body; !strings.Contains(page, redirect+"?account=physics") {
		t.Errorf("the account does not learn where its people sign in: %s", page)
	}
	for query, name := range map[string]string{"": "Example", "?account=physics": "Physics", "?account=000000000000": "Example", "?account=chemistry": ""} {
		if ways := s.json(credentials{}, "GET", "/v1/sign-in"+query, "").body; strings.Count(ways, `"name"`) != min(len(name), 1) || !strings.Contains(ways, name) {
			t.Errorf("the sign-in page%s offers %s", query, ways)
		}
	}
	s.want(s.begin(redirect), 200, "")
	var given struct {
		Token string
		Roles []string
	}
	a := s.finish()
	json.Unmarshal([]byte(a.body), &given)
	if len(given.Roles) != 1 || given.Roles[0] != "arn:aws:iam::111111111111:role/physicists" {
		t.Fatalf("%d %s", a.status, a.body)
	}
	sign := func(name string) credentials {
		t.Helper()
		return sessionOf(s.must(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", given.Roles[0], "RoleSessionName", name, "WebIdentityToken", given.Token))
	}
	program := s.program(sign("ann"))
	if arn := s.must(program, "GetCallerIdentity").text("Arn"); arn != "arn:aws:sts::111111111111:assumed-role/physicists/ann" {
		t.Errorf("the program is %s", arn)
	}

	// The quotas of the account hold for people as for other users.
	s.nonce, s.claims = "nonce-1", `,"groups":["staff"],"sub":"bob"`
	s.begin(redirect)
	json.Unmarshal([]byte(s.finish().body), &given)
	s.want(s.json(sign("bob"), "POST", "/v1/service-accounts", `{}`), 409, "LimitExceeded")
	s.pass(31 * 24 * time.Hour)
	s.review()
	s.want(s.call(program, "GetCallerIdentity"), 403, "InvalidClientTokenId")

	// People of a disabled account get no session, and the reason once they are proved. Nobody else gets one there either.
	guest := s.user("guest", allow("sts:AssumeRole", "*"))
	s.must(tenant, "CreateRole", "RoleName", "visitors", "AssumeRolePolicyDocument",
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:root"},"Action":"sts:AssumeRole"}]}`)
	visit := []string{"RoleArn", "arn:aws:iam::111111111111:role/visitors", "RoleSessionName", "guest"}
	s.must(guest, "AssumeRole", visit...)
	s.begin(redirect)
	json.Unmarshal([]byte(s.finish().body), &given) // a new token
	s.mustJSON(s.root, "PATCH", "/v1/accounts/physics", `{"status":"Inactive"}`)
	s.begin(redirect)
	for way, a := range map[string]answer{
		"console": s.finish(), "another account": s.call(guest, "AssumeRole", visit...),
		"token": s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", given.Roles[0], "RoleSessionName", "ann", "WebIdentityToken", given.Token),
	} {
		if a.code != "AccessDenied" || !strings.Contains(a.message, "physics is disabled") {
			t.Errorf("%s: %d %s", way, a.status, a.body)
		}
	}
}
