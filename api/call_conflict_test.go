package api

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// overtake changes a user's record before each of the next n commands.
func (w *world) overtake(user string, n int) {
	if n == 0 {
		return
	}
	w.amid(func() {
		w.propose(iam.SetTags{On: iam.Ref{Account: account, Kind: iam.KindUser, Name: user}, Set: []iam.Tag{{Key: "n", Value: fmt.Sprint(w.store.index)}}})
		w.overtake(user, n-1)
	})
}

// withToken runs a call with an idempotency token.
func (w *world) withToken(token string, send func() answer) answer {
	w.sent = http.Header{"Amz-Sdk-Invocation-Id": {token}}
	defer func() { w.sent = nil }()
	return send()
}

// TestNoRouteCommitsForADemotedCaller demotes the caller of each route of the permission matrices just before its first commit. It also
// changes the caller's record harmlessly, which must not change the response's status.
func TestNoRouteCommitsForADemotedCaller(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	makeTargets(w)
	amy := w.user("amy", administrator)
	calls := map[string]func() answer{
		"mc admin policy set": func() answer {
			return w.admin(amy, "PUT", "set-user-or-group-policy?userOrGroup=target&isGroup=false&policyName=readonly", nil)
		},
		"CreateBucket":    func() answer { return w.s3(amy, "PUT", "/films", "") },
		"PutBucketPolicy": func() answer { return w.s3(amy, "PUT", "/photos?policy", publicRead) },
	}
	for name, row := range matrix {
		if a := actions[name]; a.writes && name != "GetFederationToken" {
			calls[name] = func() answer { return w.call(amy, name, row.pairs...) }
		}
	}
	for _, r := range v1Routes {
		if row, ok := v1Matrix[r.Pattern]; ok && r.Changes {
			calls[r.Pattern] = func() answer { return w.json(amy, row.method, row.path, row.body) }
		}
	}
	rollBack, describe := w.checkpoint(), w.stateSince()
	committing := 0
	for _, name := range slices.Sorted(maps.Keys(calls)) {
		rollBack()
		index := w.store.index
		alone := calls[name]()
		if alone.status >= 300 || w.store.index == index {
			continue
		}
		committing++

		rollBack()
		w.overtake("amy", 1)
		if a := calls[name](); a.status != alone.status {
			t.Errorf("%s beside a change of its caller's tags: %d %s", name, a.status, a.body)
		}

		rollBack()
		var demoted string
		w.amid(func() {
			w.must(w.root, "DeleteUserPolicy", "UserName", "amy", "PolicyName", "p0")
			demoted = describe()
		})
		if a := calls[name](); a.status != 403 || describe() != demoted {
			t.Errorf("%s by a demoted caller: %d %s\n%s", name, a.status, a.body, describe())
		}
	}
	if committing < 60 {
		t.Errorf("only %d of %d routes commit a command", committing, len(calls))
	}
}

// TestEachKindOfRevocationStopsACall revokes the caller's permission in each kind of record that can grant or limit it.
func TestEachKindOfRevocationStopsACall(t *testing.T) {
	t.Parallel()
	const policy = home + "policy/admin"
	denial := deny("iam:CreateUser", "*")
	query := func(action string, pairs ...string) func(*world) {
		return func(w *world) { w.must(w.root, action, pairs...) }
	}
	member := func(w *world) credentials {
		amy := w.user("amy")
		w.must(w.root, "CreatePolicy", "PolicyName", "admin", "PolicyDocument", administrator)
		w.must(w.root, "CreateGroup", "GroupName", "admins")
		w.must(w.root, "AttachGroupPolicy", "GroupName", "admins", "PolicyArn", policy)
		w.must(w.root, "AddUserToGroup", "GroupName", "admins", "UserName", "amy")
		return amy
	}
	service := func(w *world) credentials { return w.newServiceAccount(member(w)) }
	session := func(w *world) credentials {
		amy := member(w)
		role := w.roleFor("admin", arnOf+"amy", "", administrator)
		return sessionOf(w.must(amy, "AssumeRole", "RoleArn", role, "RoleSessionName", "job"))
	}
	for name, row := range map[string]struct {
		caller func(*world) credentials
		revoke func(*world)
	}{
		"the user leaves the group":  {member, query("RemoveUserFromGroup", "GroupName", "admins", "UserName", "amy")},
		"the group loses the policy": {member, query("DetachGroupPolicy", "GroupName", "admins", "PolicyArn", policy)},
		"the policy changes":         {member, query("CreatePolicyVersion", "PolicyArn", policy, "PolicyDocument", denial, "SetAsDefault", "true")},
		"the user gets a boundary":   {member, query("PutUserPermissionsBoundary", "UserName", "amy", "PermissionsBoundary", home+"policy/readonly")},
		"a service account's parent": {service, query("RemoveUserFromGroup", "GroupName", "admins", "UserName", "amy")},
		"a session's role":           {session, query("PutRolePolicy", "RoleName", "admin", "PolicyName", "no", "PolicyDocument", denial)},
		"a service control policy": {member, func(w *world) {
			w.propose(iam.PutSettings{Settings: iam.Settings{GuardRails: [][]string{{denial}}}})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			caller := row.caller(w)
			w.must(caller, "CreateUser", "UserName", "before")
			w.amid(func() { row.revoke(w) })
			w.want(w.call(caller, "CreateUser", "UserName", "ann"), 403, "AccessDenied")
			if _, exists := w.store.View().User(account, "ann"); exists {
				t.Error("the call has created the user")
			}
		})
	}
}

func TestARemovedApproverApprovesNothing(t *testing.T) {
	t.Parallel()
	w, zoe, ann := askingWorld(t)
	request := "/v1/access-requests/" + w.ask(zoe, someReads)
	w.amid(func() { w.mustJSON(w.root, "PUT", "/v1/approvers", `{"bucket":"photos","prefix":"2026/"}`) })
	w.want(w.json(ann, "POST", request+"/approve", `{}`), 404, "NoSuchEntity")
	if status := w.mustJSON(zoe, "GET", request, "")["status"]; status != "pending" {
		t.Errorf("the access request is %v", status)
	}
}

// TestOnlyTheFirstCommitDependsOnTheCaller: a call of several commands finishes, and is not repeated from its start.
func TestOnlyTheFirstCommitDependsOnTheCaller(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	amy := w.user("amy", administrator)
	w.tenant("tom", administrator)
	w.store.then = func() {
		w.amid(func() { w.must(w.root, "DeleteUserPolicy", "UserName", "amy", "PolicyName", "p0") })
	}
	w.mustJSON(amy, "DELETE", "/v1/accounts/other?cascade=true", "")
	w.want(w.json(w.root, "GET", "/v1/accounts/other", ""), 404, "NoSuchEntity")
	w.want(w.call(amy, "ListUsers"), 403, "AccessDenied")
}

// TestSessionsAndRootCallsAreNotRepeated keeps the most frequent call, and the way back into an account, free of conflicts.
func TestSessionsAndRootCallsAreNotRepeated(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	amy := w.user("amy", administrator)
	for name, send := range map[string]func(){
		"AssumeRole":        func() { w.must(amy, "AssumeRole") },
		"root's CreateUser": func() { w.must(w.root, "CreateUser", "UserName", "ann") },
	} {
		before := w.store.index
		w.amid(func() { w.propose(iam.PutSettings{Settings: iam.Settings{KeysPerUser: uint32(before)}}) })
		send()
		if commands := w.store.index - before - 1; commands != 1 {
			t.Errorf("%s proposed %d commands, want 1", name, commands)
		}
	}
}

// TestATokenHasOneEffectAfterConflicts repeats calls that have succeeded only at a later attempt.
func TestATokenHasOneEffectAfterConflicts(t *testing.T) {
	t.Parallel()
	for _, conflicts := range []int{0, 1, 6} {
		t.Run(fmt.Sprint(conflicts, " conflicts"), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			amy := w.user("amy", administrator)
			create := func() answer { return w.call(amy, "CreateUser", "UserName", "ann") }
			w.overtake("amy", conflicts)
			w.want(w.withToken("create", create), 200, "")
			w.want(w.withToken("create", create), 200, "") // its dry run fails

			for policy, send := range map[string]func() answer{
				"p": func() answer {
					return w.call(amy, "PutUserPolicy", "UserName", "ann", "PolicyName", "p", "PolicyDocument", administrator)
				},
				"grant-read@photos": func() answer {
					return w.json(amy, "POST", "/v1/grants", `{"user":"ann","bucket":"photos","access":["read"]}`)
				},
			} {
				w.overtake("amy", conflicts)
				w.want(w.withToken(policy, send), 200, "")
				w.must(w.root, "DeleteUserPolicy", "UserName", "ann", "PolicyName", policy)
				w.want(w.withToken(policy, send), 200, "")
				w.want(w.call(w.root, "GetUserPolicy", "UserName", "ann", "PolicyName", policy), 404, "NoSuchEntity")
			}
		})
	}
}

func TestParallelGrantsToOneUserSucceed(t *testing.T) {
	t.Parallel()
	const grants = 30
	w := newWorld(t)
	amy := w.user("amy", administrator)
	w.user("ann")
	var arrived, calls sync.WaitGroup
	arrived.Add(grants)
	var proposals atomic.Int32
	w.store.gate = func() { // all calls are checked before the first is committed
		if proposals.Add(1) <= grants {
			arrived.Done()
			arrived.Wait()
		}
		time.Sleep(2 * time.Millisecond) // the latency of a quorum, in which calls collide again
	}
	for i := range grants {
		calls.Go(func() {
			w.want(w.json(amy, "POST", "/v1/grants", fmt.Sprintf(`{"user":"ann","bucket":"data%d","access":["read"]}`, i)), 200, "")
		})
	}
	calls.Wait()
	if ann, _ := w.store.View().User(account, "ann"); len(ann.Inline) != grants {
		t.Errorf("the user has %d of %d grants", len(ann.Inline), grants)
	}
}

// TestATokenIsUsableAfterAFailure: the store remembers that a request had no effect, but a retry must still be applied.
func TestATokenIsUsableAfterAFailure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	amy := w.user("amy", administrator)
	create := func() answer { return w.call(amy, "CreateUser", "UserName", "ann") }
	w.overtake("amy", 20)
	w.want(w.withToken("overtaken", create), 409, "ConcurrentModification")
	w.want(w.withToken("overtaken", create), 200, "")

	w.want(w.withToken("rejected", create), 409, "EntityAlreadyExists")
	w.must(w.root, "DeleteUser", "UserName", "ann")
	w.want(w.withToken("rejected", create), 200, "")
	w.must(w.root, "GetUser", "UserName", "ann")
}

func TestCreatePolicyVersionReturnsItsOwnVersion(t *testing.T) {
	t.Parallel()
	const policy = home + "policy/p"
	w := newWorld(t)
	amy := w.user("amy", administrator)
	w.must(amy, "CreatePolicy", "PolicyName", "p", "PolicyDocument", administrator)
	create := func() answer {
		return w.call(amy, "CreatePolicyVersion", "PolicyArn", policy, "PolicyDocument", administrator)
	}
	wantVersion := func(when, token, want string) {
		t.Helper()
		if a := w.withToken(token, create); a.text("VersionId") != want {
			t.Errorf("%s: %d %s, want version %s", when, a.status, a.body, want)
		}
	}
	w.amid(func() { wantVersion("the call that overtakes", "first", "v2") })
	wantVersion("the call that is overtaken", "second", "v3")
	w.pass(time.Minute)
	wantVersion("a retry", "first", "v2")
	wantVersion("a retry after a conflict", "second", "v3")
	wantVersion("another call", "third", "v4")
	wantVersion("the last call within the limit", "fourth", "v5")
	wantVersion("a retry at the limit", "second", "v3")
	w.must(amy, "DeletePolicyVersion", "PolicyArn", policy, "VersionId", "v3")
	wantVersion("a retry after the deletion", "second", "v3")

	w.server.node.History = nil
	wantVersion("a retry at a node without a history", "fourth", "v5")
	other := func() answer {
		return w.call(amy, "CreatePolicyVersion", "PolicyArn", policy, "PolicyDocument", allow("s3:*", "*"))
	}
	w.want(w.withToken("fifth", other), 200, "")
	w.must(amy, "DeletePolicyVersion", "PolicyArn", policy, "VersionId", "v6")
	w.want(w.withToken("fifth", other), 404, "NoSuchEntity")
}

// loadWithSessions begins a session in every part of the state before each command, as the heaviest load of AssumeRole would.
func (w *world) loadWithSessions() {
	first := sessionOf(w.must(w.user("job", administrator), "AssumeRole"))
	model, _ := w.store.View().Session(iam.AccessKeyID(first.id))
	number := 0
	var load func()
	load = func() {
		w.store.gate = nil
		byPart := map[int]iam.Command{}
		for len(byPart) < state.Buckets {
			number++
			s := *model
			s.Key = iam.AccessKeyID(fmt.Sprintf("ASIA%016d", number))
			byPart[state.BucketOf(iam.Change{Session: &s})] = iam.CreateSession{Session: s}
		}
		for commands := range slices.Chunk(slices.Collect(maps.Values(byPart)), 512) {
			w.propose(iam.Batch{Commands: commands})
		}
		w.store.gate = load
	}
	w.store.gate = load
}

func TestUnrelatedSessionsMakeNoCallFail(t *testing.T) {
	t.Parallel()
	const groups, later = 100, "2030-01-01T00:00:00Z"
	s := newPeopleWorld(t)
	w := s.world
	w.mustJSON(w.root, "PATCH", "/v1/settings", fmt.Sprintf(`{"groups_per_user":%d}`, groups))
	amy := w.user("amy")
	for i := range groups {
		name := fmt.Sprint("team", i)
		policy := w.must(w.root, "CreatePolicy", "PolicyName", name, "PolicyDocument", administrator).text("Arn")
		w.must(w.root, "CreateGroup", "GroupName", name)
		w.must(w.root, "AttachGroupPolicy", "GroupName", name, "PolicyArn", policy)
		w.must(w.root, "AddUserToGroup", "GroupName", name, "UserName", "amy")
		w.mustJSON(w.root, "POST", "/v1/groups/"+name+"/map", `{"provider":"idp.example.com","value":"staff","role":"staff"}`)
	}
	sso := s.signInAs(example, "1", "eve", "staff")
	session, _ := w.store.View().Session(iam.AccessKeyID(sso.id))
	if !session.NeedsUser {
		t.Fatal("the SSO administrator has no mapped groups")
	}
	temporary := w.user("tim")
	w.must(w.root, "AttachUserPolicy", "UserName", "tim", "PolicyArn", home+"policy/team0", "Expires", later)
	document := portable.Document{Source: "apply:staff"}
	for i := range 50 {
		document.Users = append(document.Users, portable.User{Name: fmt.Sprint("user", i), Policies: []string{"readonly"}})
	}
	if plan, a := w.imported(amy, false, document); !plan.Applied {
		t.Fatal(a.body)
	}
	p := &pushed{w, w.mustJSON(w.root, "POST", "/v1/scim/token", "")["token"].(string)}
	fay := p.push("fay", "2")
	group := p.pushGroup("pushed", p.push("gil", "3"))

	w.loadWithSessions()
	w.must(sso, "DetachUserPolicy", "UserName", "user0", "PolicyArn", home+"policy/readonly")
	w.mustJSON(amy, "PATCH", "/v1/users/user1", `{"status":"Inactive"}`)
	w.mustJSON(amy, "POST", "/v1/grants", `{"user":"user2","bucket":"photos","access":["read"],"expires":"`+later+`"}`)
	w.want(w.s3(amy, "PUT", "/photos?policy", bucketPolicy("Deny", `{"AWS":"`+arnOf+`user3"}`, "s3:*")), 204, "")
	for i, caller := range []credentials{amy, temporary} {
		for j := range document.Users {
			document.Users[j].Tags = []portable.Tag{{Key: "round", Value: fmt.Sprint(i)}}
		}
		if plan, a := w.imported(caller, false, document); !plan.Applied || plan.Items[0].Action != portable.Update {
			t.Errorf("import %d: %d %s", i, a.status, a.body)
		}
	}
	p.must("PATCH", "/Groups/"+group, `{"Operations":[{"op":"add","path":"members","value":[{"value":"`+fay+`"}]}]}`, 204)
	p.setActive(fay, false)
}

// TestACallerWithManyRecordsFitsIntoALogEntry has more policies than an entry could name. Parts take their place.
func TestACallerWithManyRecordsFitsIntoALogEntry(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"groups_per_user":100,"attached_policies":100}`)
	amy := w.user("amy", administrator)
	var last iam.Group
	for i := range 40 {
		last = iam.Group{Account: account, Name: fmt.Sprint("team", i), Path: "/", ID: iam.UniqueID(fmt.Sprintf("AGPA%017d", i))}
		commands := []iam.Command{iam.CreateGroup{Group: last}, iam.AddUserToGroup{User: iam.Ref{Account: account, Kind: iam.KindUser, Name: "amy"}, Group: last.Ref()}}
		for j := range 100 {
			p := iam.Policy{
				Account: account, Name: fmt.Sprint(strings.Repeat("p", 120), i, "-", j), Path: "/", ID: iam.UniqueID(fmt.Sprintf("ANPA1%08d%08d", i, j)),
				Versions: []iam.PolicyVersion{{Number: 1, Document: allow("s3:GetObject", "*")}}, Default: 1, Next: 2,
			}
			commands = append(commands, iam.CreatePolicy{Policy: p}, iam.AttachPolicy{To: last.Ref(), Policy: p.ARN()})
		}
		w.propose(iam.Batch{Commands: commands})
	}
	w.must(amy, "CreateUser", "UserName", "ann")
	w.amid(func() {
		w.must(w.root, "PutGroupPolicy", "GroupName", last.Name, "PolicyName", "no", "PolicyDocument", deny("iam:CreateUser", "*"))
	})
	w.want(w.call(amy, "CreateUser", "UserName", "bob"), 403, "AccessDenied")
}
