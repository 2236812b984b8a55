package api

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/internal/tier"
)

// pushed is an account to which an identity provider pushes.
type pushed struct {
	*world
	token string
}

func newPushed(t *testing.T) *pushed {
	w := newWorld(t)
	return &pushed{w, w.mustJSON(w.root, "POST", "/v1/scim/token", "")["token"].(string)}
}

// scim sends a call of an identity provider and returns what came back as JSON.
func (p *pushed) scim(method, path, body string) (int, object) {
	p.t.Helper()
	req, err := http.NewRequest(method, p.http.URL+"/scim/v2"+path, strings.NewReader(body))
	if err != nil {
		p.t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/scim+json")
	req.Header.Set("Authorization", "Bearer "+p.token)
	for name, values := range p.sent {
		req.Header[name] = values
	}
	a := p.do(req)
	got := object{}
	if a.body != "" && json.Unmarshal([]byte(a.body), &got) != nil {
		p.t.Fatalf("%s %s: %d %s", method, path, a.status, a.body)
	}
	return a.status, got
}

func (p *pushed) must(method, path, body string, status int) object {
	p.t.Helper()
	got, answer := p.scim(method, path, body)
	if got != status {
		p.t.Fatalf("%s %s %s: %d %v, want %d", method, path, body, got, answer, status)
	}
	return answer
}

func (p *pushed) push(userName, externalID string) string {
	p.t.Helper()
	return p.must("POST", "/Users", fmt.Sprintf(`{"userName":%q,"externalId":%q,"active":true}`, userName, externalID), 201)["id"].(string)
}

func (p *pushed) members(group string) string {
	p.t.Helper()
	var names []string
	for _, m := range p.must("GET", "/Groups/"+group, "", 200)["members"].([]any) {
		names = append(names, m.(object)["display"].(string))
	}
	return strings.Join(names, " ")
}

func found(answer object) int { return int(answer["totalResults"].(float64)) }

// TestEntraPushes makes the calls of Microsoft Entra ID in their order.
func TestEntraPushes(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	if found(p.must("GET", `/Users?filter=userName+eq+%22non-existent%22`, "", 200)) != 0 {
		t.Error("the test of the connection finds somebody")
	}
	ann := p.must("POST", "/Users", `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User","urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"],
		"externalId":"ann","userName":"Ann@example.org","active":true,"displayName":"Änn  Lee","emails":[{"primary":true,"type":"work","value":"ann@example.org"}],
		"meta":{"resourceType":"User"},"name":{"formatted":"givenName familyName","familyName":"Lee","givenName":"Änn"},
		"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"department":"Physik"},"roles":[],"password":"hunter2"}`, 201)
	id := ann["id"].(string)
	if ann["displayName"] != "Änn  Lee" || ann["userName"] != "Ann@example.org" || ann["password"] != nil || !strings.HasPrefix(id, "AIDA") {
		t.Errorf("what comes back is not what was sent: %v", ann)
	}
	if found(p.must("GET", `/Users?filter=userName+eq+%22ann%40example.org%22`, "", 200)) != 1 {
		t.Error("ann is not found")
	}
	changed := p.must("PATCH", "/Users/"+id, `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[
		{"op":"Replace","path":"emails[type eq \"work\"].value","value":"a@example.org"},{"op":"Add","path":"name.familyName","value":"Kim"}]}`, 200)
	if changed["emails"].([]any)[0].(object)["value"] != "a@example.org" || changed["name"].(object)["familyName"] != "Kim" || changed["name"].(object)["givenName"] != "Änn" {
		t.Errorf("after the change: %v", changed)
	}
	group := p.must("POST", "/Groups", `{"externalId":"g1","displayName":"Physik & Chemie (Süd)","members":[]}`, 201)["id"].(string)
	if got := p.must("GET", `/Groups?excludedAttributes=members&filter=displayName+eq+%22Physik+%26+Chemie+%28S%C3%BCd%29%22`, "", 200); found(got) != 1 || got["Resources"].([]any)[0].(object)["members"] != nil {
		t.Errorf("groups: %v", got)
	}
	p.must("PATCH", "/Groups/"+group, `{"Operations":[{"op":"Add","path":"members","value":[{"value":"`+id+`"}]}]}`, 204)
	if got := p.members(group); got != "Ann@example.org" {
		t.Errorf("members are %q", got)
	}
	p.must("PATCH", "/Groups/"+group, `{"Operations":[{"op":"Remove","path":"members[value eq \"`+id+`\"]"}]}`, 204)
	if got := p.members(group); got != "" {
		t.Errorf("members are %q after the removal by a filter", got)
	}
	for _, no := range []string{`false`, `"False"`} {
		p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"Replace","path":"active","value":true}]}`, 200)
		if got := p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"Replace","path":"active","value":`+no+`}]}`, 200); got["active"] == true || p.status("Ann@example.org") != "Inactive" {
			t.Errorf("active=%s left %v", no, got)
		}
	}
	p.must("DELETE", "/Users/"+id, "", 204)
	p.must("GET", "/Users/"+id, "", 404)
	p.must("DELETE", "/Groups/"+group, "", 204)
}

func (w *world) status(user string) string {
	w.t.Helper()
	return w.mustJSON(w.root, "GET", "/v1/users/"+url.PathEscape(user), "")["status"].(string)
}

// TestOktaPushes makes the calls of Okta in their order.
func TestOktaPushes(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	p.must("GET", "/ServiceProviderConfig", "", 200)
	if got := p.must("GET", "/Users?startIndex=1&count=2", "", 200); found(got) != 0 || got["Resources"] == nil {
		t.Errorf("the test of the connection gets %v", got)
	}
	const whole = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"bob@example.org","externalId":"00u1","name":{"givenName":"Bob","familyName":%q},"emails":[{"primary":true,"value":"bob@example.org","type":"work"}],"groups":[],"active":%v}`
	id := p.must("POST", "/Users", fmt.Sprintf(whole, "Lee", true), 201)["id"].(string)
	if status, refused := p.scim("POST", "/Users", fmt.Sprintf(whole, "Lee", true)); status != 409 || refused["scimType"] != "uniqueness" {
		t.Errorf("again: %d %v", status, refused)
	}
	if got := p.must("PUT", "/Users/"+id, fmt.Sprintf(whole, "Kim", true), 200); got["name"].(object)["familyName"] != "Kim" || got["id"] != id {
		t.Errorf("replaced by %v", got)
	}
	key := p.key("bob@example.org")
	p.must("PUT", "/Users/"+id, fmt.Sprintf(whole, "Kim", false), 200)
	p.want(p.call(key, "GetUser"), 403, "InvalidClientTokenId")
	p.must("PUT", "/Users/"+id, fmt.Sprintf(whole, "Kim", true), 200)
	p.want(p.call(key, "GetUser"), 403, "InvalidClientTokenId") // who comes back gets new keys
	if p.status("bob@example.org") != "Active" {
		t.Error("bob did not come back")
	}
	group := p.must("POST", "/Groups", `{"displayName":"staff","members":[{"value":"`+id+`","display":"bob@example.org"}]}`, 201)["id"].(string)
	p.must("PATCH", "/Groups/"+group, `{"Operations":[{"op":"replace","value":{"id":"`+group+`","displayName":"all staff"}}]}`, 204)
	if got := p.must("GET", "/Groups/"+group, "", 200); got["displayName"] != "all staff" || p.members(group) != "bob@example.org" {
		t.Errorf("renamed to %v", got)
	}
	if got := p.must("PUT", "/Groups/"+group, `{"displayName":"all staff","members":[]}`, 200); len(got["members"].([]any)) != 0 {
		t.Errorf("emptied to %v", got)
	}
}

// TestAuthentikPushes makes the calls of Authentik in their order: users by PUT, members one by one.
func TestAuthentikPushes(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	ann, bob := p.push("ann", "uid-ann"), p.push("bob", "uid-bob")
	if status, _ := p.scim("POST", "/Users", `{"userName":"ann","externalId":"uid-ann"}`); status != 409 {
		t.Errorf("ann is pushed twice: %d", status)
	}
	if got := p.must("GET", `/Users?filter=userName+eq+%22ann%22`, "", 200); found(got) != 1 || got["Resources"].([]any)[0].(object)["id"] != ann {
		t.Errorf("found %v", got)
	}
	group := p.must("POST", "/Groups", `{"displayName":"team","externalId":"g"}`, 201)["id"].(string)
	p.must("PATCH", "/Groups/"+group, fmt.Sprintf(`{"Operations":[{"op":"add","path":"members","value":[{"value":%q}]},{"op":"add","path":"members","value":[{"value":%q}]}]}`, ann, bob), 204)
	p.must("PATCH", "/Groups/"+group, fmt.Sprintf(`{"Operations":[{"op":"remove","path":"members","value":[{"value":%q}]}]}`, ann), 204)
	if got := p.members(group); got != "bob" {
		t.Errorf("a removal by a list of values leaves %q, want bob", got)
	}
	p.must("DELETE", "/Users/"+bob, "", 204)
	if got := p.members(group); got != "" {
		t.Errorf("bob is gone, and %q is a member", got)
	}
}

// TestPushesTouchNothingElse holds what a token must not reach: what administrators made, and other accounts.
func TestPushesTouchNothingElse(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	boss := p.user("boss", allow("*", "*"))
	p.world.must(p.root, "CreateGroup", "GroupName", "admins")
	p.world.must(p.root, "AttachGroupPolicy", "GroupName", "admins", "PolicyArn", administratorARN)
	id := p.world.must(boss, "GetUser").text("UserId")
	admins := p.world.must(p.root, "GetGroup", "GroupName", "admins").text("GroupId")
	ann := p.push("ann", "1")
	before := p.store.View().Sum()
	for _, call := range []struct {
		method, path, body string
		status             int
	}{
		{"POST", "/Users", `{"userName":"boss"}`, 409},
		{"POST", "/Users", `{"userName":"BOSS"}`, 409},
		{"POST", "/Users", `{"userName":"scim"}`, 409},
		{"POST", "/Groups", `{"displayName":"admins","members":[{"value":"` + ann + `"}]}`, 409},
		{"GET", "/Users/" + id, "", 404},
		{"PATCH", "/Users/" + id, `{"Operations":[{"op":"replace","path":"active","value":false}]}`, 404},
		{"PUT", "/Users/" + id, `{"userName":"boss","active":false}`, 404},
		{"DELETE", "/Users/" + id, "", 404},
		{"PATCH", "/Groups/" + admins, `{"Operations":[{"op":"add","path":"members","value":[{"value":"` + ann + `"}]}]}`, 404},
		{"DELETE", "/Groups/" + admins, "", 404},
		{"PATCH", "/Users/" + ann, `{"Operations":[{"op":"replace","path":"userName","value":"boss"}]}`, 409},
		{"POST", "/Groups", `{"displayName":"new","members":[{"value":"` + id + `"}]}`, 400},
		{"POST", "/Users", `[]`, 400},
		{"POST", "/Users", `{"active":true}`, 400},
		{"POST", "/Users", `{"userName":"new","active":0}`, 400},
		{"PATCH", "/Users/" + ann, `{"Operations":[{"op":"replace","path":"active","value":"no"}]}`, 400},
		{"GET", "/Users?filter=userName+co+%22a%22", "", 400},
		{"GET", "/Things", "", 404},
	} {
		if status, answer := p.scim(call.method, call.path, call.body); status != call.status || answer["detail"] == nil {
			t.Errorf("%s %s %s: %d %v, want %d", call.method, call.path, call.body, status, answer, call.status)
		}
	}
	if p.store.View().Sum() != before {
		t.Error("a refused call has changed something")
	}

	// The token is good for nothing else, and ends with the next one.
	req, _ := http.NewRequest("GET", p.http.URL+"/v1/users", nil)
	req.Header.Set("Authorization", "Bearer "+p.token)
	if a := p.do(req); a.status != 403 && a.status != 400 {
		t.Errorf("the token lists users: %d %s", a.status, a.body)
	}
	old := p.token
	p.token = p.mustJSON(p.root, "POST", "/v1/scim/token", "")["token"].(string)
	p.must("GET", "/Users", "", 200)
	for _, wrong := range []string{old, "", "doorward-scim-" + string(account) + "-", p.token + "x", strings.Replace(p.token, string(account), otherAccount, 1)} {
		now := p.token
		p.token = wrong
		p.must("GET", "/Users", "", 401)
		p.token = now
	}
	if exported := p.json(p.root, "GET", "/v1/export", "").body; strings.Contains(exported, p.token) || strings.Contains(exported, `"ann"`) {
		t.Error("an export has the token, or who was pushed")
	}
}

// TestATokenIsOfOneAccount has a tenant's provider ask for the operator's users, and the operator's for a tenant's.
func TestATokenIsOfOneAccount(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	p.push("ann", "1")
	tenant := &pushed{p.world, p.mustJSON(p.tenant("chief", allow("*", "*")), "POST", "/v1/scim/token", "")["token"].(string)}
	if got := found(tenant.must("GET", "/Users", "", 200)); got != 0 {
		t.Errorf("the tenant's token finds %d users of the operator", got)
	}
	tenant.push("ann", "1")
	p.sent = http.Header{call.AccountHeader: {"other"}}
	defer func() { p.sent = nil }()
	p.push("bob", "2")
	p.sent = nil
	if got := found(tenant.must("GET", "/Users", "", 200)); got != 1 {
		t.Errorf("the operator's token has made %d users for the tenant", got-1)
	}
}

// TestDeprovisioningRevokesAllCredentials has somebody with every kind of credentials be disabled, and come back.
func TestDeprovisioningRevokesAllCredentials(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	id := p.push("ann", "1")
	p.world.must(p.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "p", "PolicyDocument", allow("*", "*"))
	p.world.must(p.root, "CreateRole", "RoleName", "deploy", "AssumeRolePolicyDocument", trustRoot)
	p.world.must(p.root, "PutRolePolicy", "RoleName", "deploy", "PolicyName", "p", "PolicyDocument", allow("*", "*"))
	key := p.key("ann")
	service := p.mustJSON(key, "POST", "/v1/service-accounts", `{}`)
	role := sessionOf(p.world.must(key, "AssumeRole", "RoleArn", home+"role/deploy", "RoleSessionName", "s1"))
	all := map[string]credentials{
		"an access key": key, "a service account": {service["access_key_id"].(string), service["secret_access_key"].(string), ""},
		"a session":      sessionOf(p.world.must(key, "AssumeRole", "RoleArn", "arn:xxx:xxx:xxx:xxxx", "RoleSessionName", "s1")),
		"a role session": role, "a role session by another": sessionOf(p.world.must(role, "AssumeRole", "RoleArn", home+"role/deploy", "RoleSessionName", "s2")),
	}
	works := func(want bool, when string) {
		t.Helper()
		for name, c := range all {
			if a := p.call(c, "ListUsers"); (a.status == 200) != want {
				t.Errorf("%s: %s answers %d %s", when, name, a.status, a.code)
			}
		}
	}
	works(true, "before")
	p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","value":{"active":false}}]}`, 200)
	works(false, "disabled")
	p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","value":{"active":true}}]}`, 200)
	works(false, "enabled again")
	all = map[string]credentials{"a new access key": p.key("ann")}
	works(true, "enabled again")

	// What an administrator disables stays so.
	p.mustJSON(p.root, "PATCH", "/v1/users/ann", `{"status":"Inactive"}`)
	for _, active := range []string{"true", "false", "true"} {
		p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","path":"active","value":`+active+`}]}`, 200)
	}
	works(false, "disabled by an administrator")
}

// TestPeopleWhoLeaveCannotSignIn matches whom the provider pushes with who signs in with its tokens: by the
// subject, or by the object id of Entra ID.
func TestPeopleWhoLeaveCannotSignIn(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	p := &pushed{s.world, s.mustJSON(s.root, "POST", "/v1/scim/token", "")["token"].(string)}
	signIn := func(subject string) answer {
		now := s.now()
		token := s.idp.token(fmt.Sprintf(`{"iss":%q,"sub":%q,"oid":"object","aud":"console","exp":%d,"iat":%d,"groups":["staff"]}`, example, subject, now.Add(time.Hour).Unix(), now.Unix()))
		return s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", home+"role/staff", "RoleSessionName", "ann", "WebIdentityToken", token)
	}
	for subject, externalID := range map[string]string{"sub-1": "sub-1", "pairwise": "object"} {
		id := p.push("ann-"+subject, externalID)
		other := s.signInAs(example, "other", "bob", "staff")
		ann := sessionOf(signIn(subject))
		program := s.program(ann)
		s.world.must(program, "ListUsers")
		p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","path":"active","value":false}]}`, 200)
		for _, c := range []credentials{ann, program} {
			if a := s.call(c, "ListUsers"); a.status != 403 {
				t.Errorf("%s is disabled, and gets %d", subject, a.status)
			}
		}
		if a := signIn(subject); a.status != 403 || !strings.Contains(a.message, "disabled") {
			t.Errorf("%s is disabled, and signs in: %d %s", subject, a.status, a.body)
		}
		s.world.must(other, "ListUsers")
		p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","path":"active","value":true}]}`, 200)
		s.want(signIn(subject), 200, "")
		s.want(s.call(program, "ListUsers"), 403, "InvalidClientTokenId") // old keys stay inactive
		p.must("DELETE", "/Users/"+id, "", 204)
	}
}

// TestTokensOfDeletedPeopleAreRefused has a provider delete somebody without disabling them first. What it issued
// before works no more, and neither do the sessions that were made with it.
func TestTokensOfDeletedPeopleAreRefused(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	s.world.must(s.root, "CreateRole", "RoleName", "named", "AssumeRolePolicyDocument",
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"Federated":"`+s.arn+`"},"Action":["sts:AssumeRoleWithWebIdentity","sts:SetSourceIdentity"]}]}`)
	s.world.must(s.root, "AttachRolePolicy", "RoleName", "named", "PolicyArn", "arn:aws:iam::aws:policy/auditor")
	p := &pushed{s.world, s.mustJSON(s.root, "POST", "/v1/scim/token", "")["token"].(string)}
	issue := func(subject, object, more string) string {
		now := s.now()
		return s.idp.token(fmt.Sprintf(`{"iss":%q,"sub":%q,"oid":%q,"aud":"console","exp":%d,"iat":%d,"groups":["staff"]%s}`, example, subject, object, now.Add(12*time.Hour).Unix(), now.Unix(), more))
	}
	bring := func(role, token string) answer {
		return s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", home+"role/"+role, "RoleSessionName", "ann", "WebIdentityToken", token)
	}
	for _, row := range []struct{ name, subject, object, externalID string }{
		{"matched by the subject", "ann", "", "ann"},
		{"matched by the object id of Entra ID", "pairwise", "object", "object"},
	} {
		id := p.push("ann", row.externalID)
		bob := sessionOf(bring("staff", issue("bob", "other", "")))
		plain, named := issue(row.subject, row.object, ""), issue(row.subject, row.object, `,"https://aws.amazon.com/source_identity":"ann.lee"`)
		unused := issue(row.subject, row.object, `,"jti":"unused"`)
		of := func(a answer) credentials { s.want(a, 200, ""); return sessionOf(a) }
		sessions := map[string]credentials{"a session": of(bring("staff", plain)), "a session with a source identity of the token": of(bring("named", named))}
		sessions["a service account"] = s.program(sessions["a session"])
		for _, c := range sessions {
			s.world.must(c, "ListUsers")
		}
		p.must("DELETE", "/Users/"+id, "", 204)
		for name, c := range sessions {
			if a := s.call(c, "ListUsers"); a.status != 403 {
				t.Errorf("%s: %s of somebody who was deleted gets %d", row.name, name, a.status)
			}
		}
		s.world.must(bob, "ListUsers")
		s.pass(time.Hour)
		for name, token := range map[string]string{"a token that was used": plain, "one with a source identity": named, "one that was not used": unused} {
			if a := bring("named", token); a.status != 403 || !strings.Contains(a.message, "deleted") {
				t.Errorf("%s: %s signs somebody in who was deleted: %d %s", row.name, name, a.status, a.body)
			}
		}
		s.want(bring("staff", issue("bob", "other", "")), 200, "")
		s.want(bring("staff", issue(row.subject, row.object, "")), 200, "") // the provider knows the person again
	}
}

// TestDeprovisioningDuringSignInLeavesNoSession has a sign-in and the provider's call happen at the same moment, in either order.
func TestDeprovisioningDuringSignInLeavesNoSession(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	p := &pushed{s.world, s.mustJSON(s.root, "POST", "/v1/scim/token", "")["token"].(string)}
	now := s.now()
	token := s.idp.token(fmt.Sprintf(`{"iss":%q,"sub":"ann","aud":"console","exp":%d,"iat":%d,"groups":["staff"]}`, example, now.Add(time.Hour).Unix(), now.Unix()))
	signIn := func() answer {
		return s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", home+"role/staff", "RoleSessionName", "ann", "WebIdentityToken", token)
	}
	amid := func(other func()) { s.store.gate = func() { s.store.gate = nil; other() } }
	for _, deleted := range []bool{false, true} {
		id := p.push("ann", "ann")
		leave := func() {
			if deleted {
				p.must("DELETE", "/Users/"+id, "", 204)
			} else {
				p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","path":"active","value":false}]}`, 200)
			}
		}
		amid(leave)
		s.want(signIn(), 403, "AccessDenied")
		if !deleted {
			p.must("DELETE", "/Users/"+id, "", 204)
		}

		id = p.push("ann", "ann")
		var began answer
		amid(func() { began = signIn() })
		leave()
		s.want(began, 200, "")
		if a := s.call(sessionOf(began), "ListUsers"); a.status != 403 {
			t.Errorf("deleted: %v. A session that began at the same moment gets %d", deleted, a.status)
		}
		if !deleted {
			p.must("DELETE", "/Users/"+id, "", 204)
		}
	}
}

// TestTenThousandUsersAtOnce pushes them from several connections, each after a search, as providers do, and
// then makes all of them members of a group and empties it.
func TestTenThousandUsersAtOnce(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	const users, connections, part = 10_000, 16, 1000
	p := newPushed(t)
	var all sync.WaitGroup
	failed := make(chan error, connections)
	send := func(method, path, body string, want int) error {
		req, err := http.NewRequest(method, p.http.URL+"/scim/v2"+path, strings.NewReader(body))
		if err != nil {
			return err
		}
		req.Header.Set("Authorization", "Bearer "+p.token)
		resp, err := p.http.Client().Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err == nil && resp.StatusCode != want {
			err = fmt.Errorf("%s %s: %d %s", method, path, resp.StatusCode, text)
		}
		return err
	}
	for c := range connections {
		all.Go(func() {
			for n := c; n < users; n += connections {
				err := send("GET", fmt.Sprintf("/Users?filter=userName+eq+%%22u%d%%40example.org%%22", n), "", 200)
				if err == nil {
					err = send("POST", "/Users", fmt.Sprintf(`{"userName":"u%d@example.org","externalId":"%d","active":true}`, n, n), 201)
				}
				if err != nil {
					failed <- err
					return
				}
			}
		})
	}
	all.Wait()
	close(failed)
	for err := range failed {
		t.Fatal(err)
	}
	var members []string
	for start := 1; start <= users; start += part {
		page := p.must("GET", fmt.Sprintf("/Users?startIndex=%d&count=%d", start, part), "", 200)
		if found(page) != users || len(page["Resources"].([]any)) != part {
			t.Fatalf("the page from %d on has %v of %d", start, page["itemsPerPage"], found(page))
		}
		for _, u := range page["Resources"].([]any) {
			members = append(members, fmt.Sprintf(`{"value":%q}`, u.(object)["id"]))
		}
	}
	group := p.must("POST", "/Groups", `{"displayName":"all","members":[`+strings.Join(members, ",")+`]}`, 201)["id"].(string)
	if got := len(p.must("GET", "/Groups/"+group, "", 200)["members"].([]any)); got != users {
		t.Errorf("the group has %d members", got)
	}
	p.must("PATCH", "/Groups/"+group, `{"Operations":[{"op":"remove","path":"members"}]}`, 204)
	if got := p.members(group); got != "" {
		t.Errorf("the group still has %.100s", got)
	}
}
