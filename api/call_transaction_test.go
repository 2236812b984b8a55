package api

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/ldap"
	"github.com/doorward/doorward/iam"
)

// amid has others do something before the next command takes effect.
func (w *world) amid(others func()) { w.store.gate = func() { w.store.gate = nil; others() } }

// TestARecordKeepsWhatOthersChange at the same moment.
func TestARecordKeepsWhatOthersChange(t *testing.T) {
	t.Parallel()
	w := newWorld(t)

	w.user("ann")
	w.mustJSON(w.root, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"Correct-Horse-7"}`)
	w.amid(func() {
		w.mustJSON(w.root, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"Battery-Staple-8"}`)
	})
	w.must(w.root, "UpdateUser", "UserName", "ann", "NewUserName", "anna")
	w.want(w.call(credentials{id: "anna", secret: "Correct-Horse-7"}, "GetCallerIdentity"), 403, "SignatureDoesNotMatch")
	w.must(credentials{id: "anna", secret: "Battery-Staple-8"}, "GetCallerIdentity")

	w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"acme"}`)
	w.amid(func() { w.mustJSON(w.root, "PATCH", "/v1/accounts/acme", `{"status":"Inactive"}`) })
	w.mustJSON(w.root, "PATCH", "/v1/accounts/acme", `{"email":"a@example.com"}`)
	if got := w.mustJSON(w.root, "GET", "/v1/accounts/acme", "")["status"]; got != "Inactive" {
		t.Errorf("an account that was disabled while its email address changed is %v", got)
	}

	w.amid(func() { w.mustJSON(w.root, "PATCH", "/v1/settings", `{"block_public_access":["*"]}`) })
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"keys_per_user":3}`)
	if got := w.mustJSON(w.root, "GET", "/v1/settings", "")["block_public_access"].([]any); len(got) != 1 {
		t.Errorf("a setting that changed together with another one is %v", got)
	}
}

// TestACommandThatIsGuardedAgainKeepsWhatOthersChange has a change come between two attempts: the first is refused
// because the caller's own record has changed, which says who stays an administrator.
func TestACommandThatIsGuardedAgainKeepsWhatOthersChange(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann := w.user("ann", administrator)
	w.amid(func() {
		w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "more", "PolicyDocument", administrator)
		w.store.then = func() { w.mustJSON(w.root, "PATCH", "/v1/settings", `{"block_public_access":["*"]}`) }
	})
	w.mustJSON(ann, "PATCH", "/v1/settings", `{"keys_per_user":3}`)
	got := w.mustJSON(w.root, "GET", "/v1/settings", "")
	if blocked := got["block_public_access"].([]any); len(blocked) != 1 || got["keys_per_user"] != 3.0 {
		t.Errorf("of two settings that changed together, there are %v and %v", blocked, got["keys_per_user"])
	}
}

// TestASignInKeepsWhatTheProviderChanges disables somebody in the moment of the first sign-in.
func TestASignInKeepsWhatTheProviderChanges(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	p := &pushed{s.world, s.mustJSON(s.root, "POST", "/v1/scim/token", "")["token"].(string)}
	id, now := p.push("ann", "an object id"), s.now()
	token := s.idp.token(fmt.Sprintf(`{"iss":%q,"sub":"ann","oid":"an object id","aud":"console","exp":%d,"iat":%d,"groups":["staff"]}`, example, now.Add(time.Hour).Unix(), now.Unix()))
	signIn := func() answer {
		return s.call(credentials{}, "AssumeRoleWithWebIdentity", "RoleArn", home+"role/staff", "RoleSessionName", "ann", "WebIdentityToken", token)
	}
	s.amid(func() { p.setActive(id, false) })
	s.want(signIn(), 403, "AccessDenied")
	p.setActive(id, true)
	if got := p.status("ann"); got != "Active" {
		t.Errorf("ann is %s, whom the provider has enabled", got)
	}
	s.amid(func() {
		p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","path":"displayName","value":"Ann"}]}`, 200)
	})
	s.want(signIn(), 200, "")
	if got := p.must("GET", "/Users/"+id, "", 200)["displayName"]; got != "Ann" {
		t.Errorf("after a sign-in at the same moment, the display name is %v", got)
	}
}

// TestAProviderKeepsHowSomebodySignsIn changes a user whose subject an earlier release has recorded.
func TestAProviderKeepsHowSomebodySignsIn(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	p := &pushed{s.world, s.mustJSON(s.root, "POST", "/v1/scim/token", "")["token"].(string)}
	id := p.push("ann", "an object id")
	ann, _ := s.store.View().User(account, "ann")
	known := *ann.SCIM
	known.Subject = "ann"
	s.propose(iam.Provision{On: ann.Ref(), SCIM: &known})
	p.must("PATCH", "/Users/"+id, `{"Operations":[{"op":"replace","path":"displayName","value":"Ann"}]}`, 200)
	if u, _ := s.store.View().User(account, "ann"); u.SCIM.Subject != "ann" || p.must("GET", "/Users/"+id, "", 200)["displayName"] != "Ann" {
		t.Errorf("after the change, there is %+v", u.SCIM)
	}
}

// TestAProviderLosesNoChangeOfAGroup has it send two changes of one group at the same moment.
func TestAProviderLosesNoChangeOfAGroup(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	ann, bob, cid := p.push("ann", "1"), p.push("bob", "2"), p.push("cid", "3")
	member := func(id string) string { return `{"value":"` + id + `"}` }
	for _, row := range []struct {
		name, first, meanwhile, method, displayName, members string
	}{
		{"an attribute and the name", `{"Operations":[{"op":"replace","path":"externalId","value":"x"}]}`,
			`{"displayName":"TEAM","members":[` + member(ann) + `]}`, "PATCH", "TEAM", "ann"},
		{"all members and one more", `{"displayName":"team","members":[` + member(bob) + `]}`,
			`{"Operations":[{"op":"add","path":"members","value":[` + member(cid) + `]}]}`, "PUT", "team", "bob"},
		{"members that are there and another who is taken out", `{"Operations":[{"op":"add","path":"members","value":[` + member(ann) + `,` + member(bob) + `]}]}`,
			`{"displayName":"team","members":[]}`, "PATCH", "team", "ann bob"},
	} {
		t.Run(row.name, func(t *testing.T) {
			id := p.must("POST", "/Groups", `{"displayName":"team","members":[`+member(ann)+`]}`, 201)["id"].(string)
			other := map[string]string{"PATCH": "PUT", "PUT": "PATCH"}[row.method] // one node runs the PATCH calls of a group in turn
			p.amid(func() {
				if status, said := p.scim(other, "/Groups/"+id, row.meanwhile); status >= 300 {
					t.Errorf("the concurrent change: %d %v", status, said)
				}
			})
			if status, said := p.scim(row.method, "/Groups/"+id, row.first); status >= 300 {
				t.Fatalf("%d %v", status, said)
			}
			if got := p.must("GET", "/Groups/"+id, "", 200)["displayName"]; got != row.displayName || p.members(id) != row.members {
				t.Errorf("the group is %v with %s, want %s with %s", got, p.members(id), row.displayName, row.members)
			}
			p.must("DELETE", "/Groups/"+id, "", 204)
		})
	}
}

// TestManyJoinAGroupAtOnce over several connections, each with a call of its own.
func TestManyJoinAGroupAtOnce(t *testing.T) {
	t.Parallel()
	const users = 16
	p := newPushed(t)
	group := p.must("POST", "/Groups", `{"displayName":"team"}`, 201)["id"].(string)
	var joining sync.WaitGroup
	for n := range users {
		id := p.push(fmt.Sprint("user", n), fmt.Sprint(n))
		joining.Go(func() {
			if status, said := p.scim("PATCH", "/Groups/"+group, `{"Operations":[{"op":"add","path":"members","value":[{"value":"`+id+`"}]}]}`); status != 204 {
				t.Errorf("%d %v", status, said)
			}
		})
	}
	joining.Wait()
	if got := len(strings.Fields(p.members(group))); got != users {
		t.Errorf("%d of %d are members", got, users)
	}
}

// TestMinIOsToolsLoseNoChange has somebody else change the same before a call of theirs takes effect.
func TestMinIOsToolsLoseNoChange(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("ann")
	w.user("bob")

	w.amid(func() { w.mustJSON(w.root, "PUT", "/v1/buckets/photos/limits", `{"requests_per_second":5}`) })
	w.admins(w.root, "PUT", "set-bucket-quota?bucket=photos", object{"quota": 5000, "size": 5000, "quotatype": "hard"})
	limits := w.mustJSON(w.root, "GET", "/v1/buckets/photos", "")["limits"].(object)
	if limits["requests_per_second"] != 5.0 || limits["storage_bytes"] != 5000.0 {
		t.Errorf("of two limits set at once, the bucket has %v", limits)
	}

	join := func(user string) {
		w.admins(w.root, "PUT", "update-group-members", object{"group": "ops", "members": []string{user}})
	}
	w.amid(func() { join("bob") })
	join("ann") // both make the group
	if members := w.admins(w.root, "GET", "group?group=ops", nil)["members"].([]any); len(members) != 2 {
		t.Errorf("of two who joined at once, the group has %v", members)
	}

	replace := func(policy string) {
		w.admins(w.root, "PUT", "set-user-or-group-policy?userOrGroup=ann&isGroup=false&policyName="+policy, nil)
	}
	w.amid(func() { replace("readwrite") })
	replace("readonly")
	if got := w.must(w.root, "ListAttachedUserPolicies", "UserName", "ann").texts("PolicyName"); len(got) != 1 || got[0] != "readonly" {
		t.Errorf("the last to replace the policies leaves %v, want readonly alone", got)
	}
}

// TestACallThatOthersOvertakeEnds: it is not decided for ever.
func TestACallThatOthersOvertakeEnds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	others := 0
	w.store.gate = func() {
		gate := w.store.gate
		w.store.gate = nil
		others++
		w.mustJSON(w.root, "PUT", "/v1/buckets/photos/limits", `{"requests_per_second":`+fmt.Sprint(others)+`}`)
		w.store.gate = gate
	}
	a := w.admin(w.root, "PUT", "set-bucket-quota?bucket=photos", object{"quota": 5000})
	w.want(a, 409, "ConcurrentModification")
	if others != 20 {
		t.Errorf("it was tried %d times, want 20", others)
	}
}

// TestDeletedLDAPUserDoesNotReturn with a review that finds other groups.
func TestDeletedLDAPUserDoesNotReturn(t *testing.T) {
	t.Parallel()
	directory := people{"alice": {DN: "uid=alice", Name: "alice", Policies: []string{"auditor"}}}
	w := newWorldAs(t, call.Config{Directories: inFirst(directory)})
	w.mustJSON(w.signIn("alice"), "POST", "/v1/service-accounts", `{}`)
	directory["alice"] = ldap.Person{DN: "uid=alice", Name: "alice", Policies: []string{"readonly"}}
	w.amid(func() { w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "") })
	if err := w.checkDirectory(account); err != nil {
		t.Fatal(err)
	}
	if users := w.mustJSON(w.root, "GET", "/v1/users", "")["users"].([]any); len(users) > 0 {
		t.Errorf("after the review, there are %v", users)
	}
}

// TestDeletedUserDoesNotReturn with a review of those who do not sign in any more.
func TestDeletedUserDoesNotReturn(t *testing.T) {
	t.Parallel()
	s := newPeopleWorld(t)
	s.program(s.signInAs(example, "1", "ann", "staff"))
	name := s.owner()["name"].(string)
	s.pass(31 * 24 * time.Hour)
	s.amid(func() { s.mustJSON(s.root, "DELETE", "/v1/users/"+name+"?cascade=true", "") })
	s.review()
	if users := s.mustJSON(s.root, "GET", "/v1/users", "")["users"].([]any); len(users) > 0 {
		t.Errorf("after the review, there are %v", users)
	}
}

// TestConcurrentlyRevokedCallerChangesNothing: whoever revokes an access key that somebody else has looks for what was done
// with it until then, and not for what comes after.
func TestConcurrentlyRevokedCallerChangesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	n := 0
	for name, revoke := range map[string]func(user string, c credentials){
		"deleted": func(user string, c credentials) {
			w.must(w.root, "DeleteAccessKey", "UserName", user, "AccessKeyId", c.id)
		},
		"inactive": func(user string, c credentials) {
			w.must(w.root, "UpdateAccessKey", "UserName", user, "AccessKeyId", c.id, "Status", "Inactive")
		},
		"of an inactive user": func(user string, _ credentials) {
			w.mustJSON(w.root, "PATCH", "/v1/users/"+user, `{"status":"Inactive"}`)
		},
		"of a namesake": func(user string, _ credentials) {
			w.mustJSON(w.root, "DELETE", "/v1/users/"+user+"?cascade=true", "")
			w.must(w.root, "CreateUser", "UserName", user)
		},
	} {
		for _, as := range []string{"key", "session"} {
			if as == "session" && name != "of an inactive user" && name != "of a namesake" {
				continue
			}
			n++
			user := fmt.Sprint("ann", n)
			long := w.user(user, administrator)
			c := long
			if as == "session" {
				c = sessionOf(w.must(long, "GetSessionToken"))
			}
			w.amid(func() { revoke(user, long) })
			if a := w.call(c, "CreateAccessKey", "UserName", user); a.status != 403 {
				t.Errorf("a %s that is %s at the same moment makes a key: %d %s", as, name, a.status, a.body)
			}
		}
	}
	w.user("ann", administrator)
	w.mustJSON(w.root, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"Correct-Horse-7"}`)
	ann := credentials{id: "ann", secret: "Correct-Horse-7"}
	w.amid(func() {
		w.pass(time.Second)
		w.mustJSON(w.root, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"Battery-Staple-8"}`)
	})
	w.want(w.call(ann, "CreateUser", "UserName", "eve"), 403, "InvalidClientTokenId")
}
