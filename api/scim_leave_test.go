package api

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
)

func (p *pushed) setActive(id string, active bool) object {
	p.t.Helper()
	return p.must("PATCH", "/Users/"+id, fmt.Sprintf(`{"Operations":[{"op":"replace","path":"active","value":%v}]}`, active), 200)
}

// TestSessionsEndWhoseBeginningIsForgotten disables somebody whose role session has lasted longer than what began it.
func TestSessionsEndWhoseBeginningIsForgotten(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	p.world.must(p.root, "CreateRole", "RoleName", "deploy", "MaxSessionDuration", "43200", "AssumeRolePolicyDocument", trustRoot)
	p.world.must(p.root, "PutRolePolicy", "RoleName", "deploy", "PolicyName", "p", "PolicyDocument", allow("*", "*"))
	assume := func(by credentials) credentials {
		return sessionOf(p.world.must(by, "AssumeRole", "RoleArn", home+"role/deploy", "RoleSessionName", "s1", "DurationSeconds", "3600"))
	}
	self := func(by credentials) credentials {
		return sessionOf(p.world.must(by, "AssumeRole", "RoleArn", home+"role/none", "RoleSessionName", "s1", "DurationSeconds", "900"))
	}
	bob := assume(p.user("bob", allow("*", "*")))
	for name, begin := range map[string]func(key, service credentials) credentials{
		"a key that was deleted":              func(key, _ credentials) credentials { return assume(key) },
		"a session that has expired":          func(key, _ credentials) credentials { return assume(self(key)) },
		"a role session of such a session":    func(key, _ credentials) credentials { return assume(assume(self(key))) },
		"a service account":                   func(_, service credentials) credentials { return assume(service) },
		"an expired one of a service account": func(_, service credentials) credentials { return assume(self(service)) },
	} {
		id := p.push("ann", "1")
		p.world.must(p.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "p", "PolicyDocument", allow("*", "*"))
		key := p.key("ann")
		made := p.mustJSON(key, "POST", "/v1/service-accounts", `{}`)
		service := credentials{id: made["access_key_id"].(string), secret: made["secret_access_key"].(string)}
		role := begin(key, service)
		deletion := iam.DeleteServiceAccount{ServiceAccount: iam.Ref{Account: account, Kind: iam.KindServiceAccount, Name: service.id}}
		p.propose(iam.Guarded{Command: deletion, Spared: []iam.AccessKeyID{iam.AccessKeyID(service.id)}}) // as after a crash at level 19
		p.world.must(p.root, "DeleteAccessKey", "UserName", "ann", "AccessKeyId", key.id)
		p.propose(iam.ExpireSessions{Cutoff: iam.At(p.now().Add(20 * time.Minute)), Max: 100})
		p.world.must(role, "ListUsers")
		p.setActive(id, false)
		if a := p.call(role, "ListUsers"); a.status != 403 {
			t.Errorf("begun by %s: the role session of somebody who was disabled gets %d", name, a.status)
		}
		p.must("DELETE", "/Users/"+id, "", 204)
	}
	p.world.must(bob, "ListUsers")
}

// TestDisabledUserStaysDisabledWithoutSCIMToken deletes the user in whose name the provider has pushed.
func TestDisabledUserStaysDisabledWithoutSCIMToken(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	p := &pushed{s.world, s.mustJSON(s.root, "POST", "/v1/scim/token", "")["token"].(string)}
	p.setActive(p.push("ann", "ann"), false)
	s.mustJSON(s.root, "DELETE", "/v1/users/scim?cascade=true", "")
	now := s.now()
	token := s.idp.token(fmt.Sprintf(`{"iss":%q,"sub":"ann","aud":"console","exp":%d,"iat":%d,"groups":["staff"]}`, example, now.Add(time.Hour).Unix(), now.Unix()))
	s.want(s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", home+"role/staff", "RoleSessionName", "ann", "WebIdentityToken", token), 403, "AccessDenied")
}

// TestUserDisabledTwiceStaysDisabled: the provider first, and then an administrator.
func TestUserDisabledTwiceStaysDisabled(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	id := p.push("ann", "1")
	p.setActive(id, false)
	p.mustJSON(p.root, "PATCH", "/v1/users/ann", `{"status":"Inactive"}`)
	p.setActive(id, true)
	if got := p.status("ann"); got != "Inactive" {
		t.Errorf("the provider has made ann %s, whom an administrator disabled", got)
	}
	p.mustJSON(p.root, "PATCH", "/v1/users/ann", `{"status":"Active"}`)
	p.setActive(id, false)
	p.setActive(id, true)
	if got := p.status("ann"); got != "Active" {
		t.Errorf("ann is %s, whom the provider alone has disabled", got)
	}
}

// TestOthersChangeWhomAProviderChanges at the same moment: nothing of it is lost.
func TestOthersChangeWhomAProviderChanges(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	id := p.push("ann", "1")
	amid := func(other func()) { p.store.gate = func() { p.store.gate = nil; other() } }
	session := func() credentials {
		return sessionOf(p.world.must(p.key("ann"), "AssumeRole", "RoleArn", home+"role/none", "RoleSessionName", "s1"))
	}

	one, other := session(), session()
	amid(func() { // the sessions are looked for behind the first command
		amid(func() { p.mustJSON(p.root, "DELETE", "/v1/sessions/"+one.id, "") })
	})
	p.setActive(id, false)
	p.want(p.call(other, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	p.setActive(id, true)

	amid(func() { p.setActive(id, false) })
	if got := p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","path":"displayName","value":"Ann"}]}`, 200); got["active"] != false || got["displayName"] != "Ann" {
		t.Errorf("after two changes at once: %v", got)
	}
	p.setActive(id, true)
	if got := p.status("ann"); got != "Active" {
		t.Errorf("ann is %s, whom the provider has enabled", got)
	}
}

// TestPushedUsersAreRenamed also with a secret key, whose id is the name.
func TestPushedUsersAreRenamed(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	id := p.push("ann", "1")
	p.mustJSON(p.root, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"Correct-Horse-7"}`)
	rename := func(to string) {
		p.must("PATCH", "/Users/"+id, fmt.Sprintf(`{"Operations":[{"op":"replace","path":"userName","value":%q}]}`, to), 200)
	}
	rename("ann.kim")
	p.world.must(credentials{id: "ann.kim", secret: "Correct-Horse-7"}, "GetCallerIdentity")
	for _, names := range [][2]string{{"ΝΙΚΟΣ", "νικος"}, {"MÜLLER", "müller"}} { // which are the same, ignoring case
		rename(names[0])
		rename(names[1])
		if got := p.must("GET", "/Users?filter="+url.QueryEscape(`userName eq "`+names[1]+`"`), "", 200); found(got) != 1 {
			t.Errorf("%s was %s, and is not found", names[1], names[0])
		}
	}
}

// TestPoliciesLimitWhatATokenReaches denies the user in whose name the provider pushes some groups and users.
func TestPoliciesLimitWhatATokenReaches(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	ann, boss := p.push("ann", "1"), p.push("boss", "2")
	admins := p.must("POST", "/Groups", `{"displayName":"admins"}`, 201)["id"].(string)
	staff := p.must("POST", "/Groups", `{"displayName":"staff"}`, 201)["id"].(string)
	join := fmt.Sprintf(`{"Operations":[{"op":"add","path":"members","value":[{"value":%q}]}]}`, ann)
	for _, action := range []string{"iam:UpdateGroup", "iam:AddUserToGroup", "iam:*"} {
		p.world.must(p.root, "PutUserPolicy", "UserName", "scim", "PolicyName", "limit", "PolicyDocument", fmt.Sprintf(
			`{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":[%q,"iam:UpdateUser"],"Resource":["arn:aws:iam::*:group/scim/admins","arn:aws:iam::*:user/scim/boss"]}}`, action))
		p.must("PATCH", "/Groups/"+admins, join, 403)
		p.must("PATCH", "/Users/"+boss, `{"Operations":[{"op":"replace","path":"active","value":false}]}`, 403)
		p.must("PATCH", "/Groups/"+staff, join, 204)
		p.setActive(ann, true)
	}
	p.must("DELETE", "/Groups/"+admins, "", 403)
	p.must("POST", "/Groups", `{"displayName":"others"}`, 201)
}

// TestMemberRemovalSucceedsDespiteFailedAddition: somebody who cannot join kept everybody in who was to leave.
func TestMemberRemovalSucceedsDespiteFailedAddition(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	ann, bob := p.push("ann", "1"), p.push("bob", "2")
	group := p.must("POST", "/Groups", `{"displayName":"staff"}`, 201)["id"].(string)
	for n := range 10 { // as many as a user may be in
		p.must("POST", "/Groups", fmt.Sprintf(`{"displayName":"g%d","members":[{"value":%q}]}`, n, ann), 201)
	}
	for name, call := range map[string]struct {
		method, body string
		status       int
	}{
		"a user in too many groups": {"PATCH", `{"Operations":[{"op":"remove","path":"members[value eq \"` + bob + `\"]"},{"op":"add","path":"members","value":[{"value":"` + ann + `"}]}]}`, 400},
		"a user who was deleted":    {"PUT", `{"displayName":"staff","members":[{"value":"AIDANOBODY"}]}`, 400},
		"a name that is taken":      {"PUT", `{"displayName":"g1"}`, 409},
	} {
		p.must("PATCH", "/Groups/"+group, `{"Operations":[{"op":"add","path":"members","value":[{"value":"`+bob+`"}]}]}`, 204)
		p.must(call.method, "/Groups/"+group, call.body, call.status)
		if got := p.members(group); got != "" {
			t.Errorf("%s keeps %s in the group", name, got)
		}
	}
}

// TestMemberRemovalSucceedsDespiteDeniedAddition: a Deny that keeps a provider from making administrators must not keep them in.
func TestMemberRemovalSucceedsDespiteDeniedAddition(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	ann, bob := p.push("ann", "1"), p.push("bob", "2")
	for name, call := range map[string]struct {
		body   string
		status int
	}{
		"alone":             {`{"displayName":"admins","members":[]}`, 200},
		"for somebody else": {`{"displayName":"admins","members":[{"value":"` + ann + `"}]}`, 403},
	} {
		p.world.must(p.root, "PutUserPolicy", "UserName", "scim", "PolicyName", "limit", "PolicyDocument", deny("s3:*", "*"))
		group := p.must("POST", "/Groups", `{"displayName":"admins","members":[{"value":"`+bob+`"}]}`, 201)["id"].(string)
		p.world.must(p.root, "PutUserPolicy", "UserName", "scim", "PolicyName", "limit", "PolicyDocument", deny("iam:AddUserToGroup", "*"))
		p.must("PUT", "/Groups/"+group, call.body, call.status)
		if got := p.members(group); got != "" {
			t.Errorf("%s: %s stays in the group", name, got)
		}
		p.must("DELETE", "/Groups/"+group, "", 204)
	}
}

// TestGroupConflictIsRetryable: providers take 409 for an answer that stays.
func TestGroupConflictIsRetryable(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	group := p.must("POST", "/Groups", `{"displayName":"staff"}`, 201)["id"].(string)
	changes := 0
	var others func()
	others = func() {
		p.store.gate = nil
		changes++
		p.propose(iam.Provision{On: iam.Ref{Account: account, Kind: iam.KindGroup, Name: "staff"}, SCIM: &iam.SCIM{Name: "staff", ExternalID: fmt.Sprint(changes)}})
		p.store.gate = others
	}
	p.store.gate = others
	p.must("PATCH", "/Groups/"+group, `{"Operations":[{"op":"replace","path":"displayName","value":"Staff"}]}`, 503)
}

// TestALargeGroupIsCompletedByTheNextCall has the store fail behind each part of a change of more members than fit into one.
func TestALargeGroupIsCompletedByTheNextCall(t *testing.T) {
	t.Parallel()
	const many = 2500
	p := newPushed(t)
	old := p.push("old", "0")
	group := p.must("POST", "/Groups", `{"displayName":"all","members":[{"value":"`+old+`"}]}`, 201)["id"].(string)
	members := p.pushMany(many)
	has := func() int { return len(p.must("GET", "/Groups/"+group, "", 200)["members"].([]any)) }
	body := `{"displayName":"all","members":[` + strings.Join(members, ",") + `]}`
	for _, want := range []int{0, 1000, 2000} { // one part more each time, the first of which is the one who leaves
		parts := 0
		p.store.gate = func() {
			if parts++; parts == 2 {
				p.store.busy = iam.ErrUnchanged
			}
		}
		p.must("PUT", "/Groups/"+group, body, 503)
		p.store.gate, p.store.busy = nil, nil
		if got := has(); got != want {
			t.Errorf("the group has %d members, want %d", got, want)
		}
	}
	p.must("PUT", "/Groups/"+group, body, 200)
	if got := has(); got != many {
		t.Errorf("the group has %d members, want %d", got, many)
	}
}

// pushMany provisions users, a multiple of five, and returns them as members of a group.
func (p *pushed) pushMany(many int) (members []string) {
	for part := range 5 {
		var made iam.Batch
		for n := range many / 5 {
			id := fmt.Sprintf("AIDA%d", part*many/5+n)
			made.Commands = append(made.Commands, iam.CreateUser{User: iam.User{Account: account, Name: id, Path: "/scim/", ID: iam.UniqueID(id), Created: 1, SCIM: &iam.SCIM{Name: id}}})
			members = append(members, `{"value":"`+id+`"}`)
		}
		p.propose(made)
	}
	return members
}

func TestAnInterruptedGroupCreationIsFinishedByItsRepetition(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	members := p.pushMany(2500)
	group := func(externalID string, members []string) string {
		return `{"displayName":"all","externalId":"` + externalID + `","members":[` + strings.Join(members, ",") + `]}`
	}
	for range 2 { // the repetition is interrupted too
		p.failSecondCommand()
		if failed := p.must("POST", "/Groups", group("g1", members), 503); !strings.Contains(fmt.Sprint(failed["detail"]), "Repeat the request") {
			t.Errorf("the error is %v", failed)
		}
		p.store.busy = nil
		for name, other := range map[string]string{"another external ID": group("g2", members), "other members": group("g1", members[1:])} {
			if status, _ := p.scim("POST", "/Groups", other); status != 409 {
				t.Errorf("a namesake with %s: %d, want 409", name, status)
			}
		}
	}
	if got := len(p.must("POST", "/Groups", group("g1", members), 201)["members"].([]any)); got != len(members) {
		t.Errorf("the group has %d members, want %d", got, len(members))
	}
	p.must("POST", "/Groups", group("g1", members), 409)

	p.must("POST", "/Groups", `{"displayName":"admins","members":[`+members[0]+`]}`, 201)
	p.must("POST", "/Groups", `{"displayName":"admins","members":[`+strings.Join(members, ",")+`]}`, 409)
}
