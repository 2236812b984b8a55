package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

// newest returns the id of the newest change.
func (w *world) newest() string {
	w.t.Helper()
	e := w.store.past[len(w.store.past)-1]
	return fmt.Sprint(e.Index)
}

func (w *world) undo(by credentials, changes ...string) answer {
	w.t.Helper()
	body, err := json.Marshal(map[string]any{"changes": changes})
	if err != nil {
		w.t.Fatal(err)
	}
	return w.json(by, "POST", "/v1/undo", string(body))
}

func (w *world) mustUndo(by credentials, changes ...string) answer {
	w.t.Helper()
	a := w.undo(by, changes...)
	if a.status != 200 {
		w.t.Fatalf("undo %v: %d %s", changes, a.status, a.body)
	}
	return a
}

// alice is a user with all that a user can have.
func (w *world) alice() (key, service credentials) {
	w.t.Helper()
	key = w.user("alice", allow("s3:*", "*"))
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.must(w.root, "AddUserToGroup", "GroupName", "staff", "UserName", "alice")
	w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", string(readonly))
	w.must(w.root, "TagUser", "UserName", "alice", "Tags.member.1.Key", "team", "Tags.member.1.Value", "red")
	made := w.mustJSON(key, "POST", "/v1/service-accounts", `{"description":"backup"}`)
	return key, credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
}

func (w *world) arnOf(c credentials) string { return w.call(c, "GetCallerIdentity").text("Arn") }

func TestADeletedUserComesBackWithAllThatItHad(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key, service := w.alice()
	w.must(w.root, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument",
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:user/alice"},"Action":"sts:AssumeRole"}]}`)
	before := w.must(w.root, "GetUser", "UserName", "alice").body
	trust := w.must(w.root, "GetRole", "RoleName", "backup").text("AssumeRolePolicyDocument")
	session := sessionOf(w.must(key, "GetSessionToken"))
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	deleted := w.newest()
	w.want(w.call(key, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.mustUndo(w.root, deleted)

	if after := w.must(w.root, "GetUser", "UserName", "alice").body; cutRequest(after) != cutRequest(before) {
		t.Errorf("alice was\n%s\nand is\n%s", before, after)
	}
	if now := w.must(w.root, "GetRole", "RoleName", "backup").text("AssumeRolePolicyDocument"); now != trust {
		t.Errorf("the role trusts %s, not %s", now, trust)
	}
	for _, c := range []credentials{key, service} {
		if who := w.arnOf(c); !strings.HasSuffix(who, ":user/alice") {
			t.Errorf("key %s is that of %q", c.id, who)
		}
	}
	if groups := w.must(w.root, "ListGroupsForUser", "UserName", "alice").text("GroupName"); groups != "staff" {
		t.Errorf("alice is in %q", groups)
	}
	w.want(w.call(session, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.must(w.root, "DeleteUserPolicy", "UserName", "alice", "PolicyName", "p0")
	if again := w.undo(w.root, deleted); again.status != 409 && !strings.Contains(again.body, `"effects":[]`) {
		t.Errorf("the same again: %d %s", again.status, again.body)
	}
}

// cutRequest takes the id of the request out of an answer.
func cutRequest(body string) string {
	before, _, _ := strings.Cut(body, "<ResponseMetadata>")
	return before
}

// TestUndoNeedsPermissionsOfItsEffects has users undo who have a part of the permissions.
func TestUndoNeedsPermissionsOfItsEffects(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.alice()
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	deleted := w.newest()
	const sees = "doorward:ReadAccountAudit "
	for _, may := range []string{
		sees,
		sees + "iam:CreateUser",
		sees + "iam:CreateUser iam:CreateAccessKey iam:AttachUserPolicy iam:AddUserToGroup iam:TagUser",
		sees + "iam:CreateUser iam:CreateAccessKey iam:PutUserPolicy iam:AddUserToGroup iam:TagUser",
		sees + "iam:CreateUser iam:CreateAccessKey iam:PutUserPolicy iam:AttachUserPolicy iam:TagUser",
		sees + "iam:CreateUser iam:PutUserPolicy iam:AttachUserPolicy iam:AddUserToGroup iam:TagUser",
		"iam:*",
	} {
		a := w.undo(w.user("with-"+fmt.Sprint(len(may)), allow(may, "*")), deleted)
		if a.status != 403 && a.status != 404 {
			t.Errorf("with %s: %d %s", may, a.status, a.body)
		}
	}
	w.want(w.call(w.root, "GetUser", "UserName", "alice"), 404, "NoSuchEntity")
	w.mustUndo(w.user("clerk", allow(sees+"iam:CreateUser iam:CreateAccessKey iam:PutUserPolicy iam:AttachUserPolicy iam:AddUserToGroup iam:TagUser", "*")), deleted)
}

func TestADelegateTakesNothingBackBeyondTheBoundary(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("alice")
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	delegate := w.user("delegate", `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["doorward:ReadAccountAudit","iam:CreateAccessKey"],"Resource":"*"},
		{"Effect":"Allow","Action":"iam:CreateUser","Resource":"*","Condition":{"StringEquals":{"iam:PermissionsBoundary":"`+string(readonly)+`"}}}]}`)
	deleted := ""
	for _, e := range w.store.past {
		if e.Changed[0].Is.Delete != nil {
			deleted = fmt.Sprint(e.Index)
		}
	}
	w.want(w.undo(delegate, deleted), 403, "AccessDenied")
	w.mustUndo(w.root, deleted)
}

func TestTakingAMoveBackNeedsThePermissionOnBothARNs(t *testing.T) {
	t.Parallel()
	for _, move := range []struct{ parameter, value, arn string }{{"NewPath", "/guests/", "user/guests/ann"}, {"NewUserName", "anna", "user/admins/anna"}} {
		w := newWorld(t)
		reads, on := allow("doorward:ReadAccountAudit", "*"), func(arn string) string { return allow("iam:UpdateUser", "arn:aws:iam::*:"+arn) }
		ofOld, ofNew, ofBoth := w.user("old", reads, on("user/admins/ann")), w.user("new", reads, on(move.arn)), w.user("both", reads, on("user/admins/ann"), on(move.arn))
		w.must(w.root, "CreateUser", "UserName", "ann", "Path", "/admins/")
		w.must(w.root, "UpdateUser", "UserName", "ann", move.parameter, move.value)
		moved := w.newest()
		w.want(w.undo(ofOld, moved), 403, "AccessDenied")
		w.want(w.undo(ofNew, moved), 403, "AccessDenied")
		w.mustUndo(ofBoth, moved)
	}
}

// TestAKeyThatEndedForItselfStaysEnded deletes a key between the deletion of its user and another try to take that back.
func TestAKeyThatEndedForItselfStaysEnded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key, service := w.alice()
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	deleted := w.newest()
	w.mustUndo(w.root, deleted)
	w.must(w.root, "DeleteAccessKey", "UserName", "alice", "AccessKeyId", key.id)
	a := w.mustUndo(w.root, deleted)
	if !strings.Contains(a.body, key.id) {
		t.Errorf("the answer does not say that the key stays: %s", a.body)
	}
	w.want(w.call(key, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.arnOf(service)
}

func TestAServiceAccountThatItsUserEndedIsTheUsersAffair(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key, service := w.alice()
	w.mustJSON(key, "DELETE", "/v1/service-accounts/"+service.id, "")
	ended := w.newest()
	w.mustUndo(w.root, ended)
	w.want(w.call(service, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	w.want(w.undo(w.user("other", allow("s3:*", "*")), ended), 404, "NoSuchEntity")
	w.mustUndoEnabled(key, ended)
	if who := w.arnOf(service); who == "" {
		t.Error("the service account of alice did not come back")
	}
}

func TestALinkThatEndedStaysEnded(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	key, _ := w.alice()
	w.mustJSON(key, "POST", "/v1/links", `{"resource":"s3://photos/a.jpg","seconds":3600}`)
	link := string(w.store.past[len(w.store.past)-1].Changed[0].Is.ServiceAccount.Key)
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	a := w.mustUndo(w.root, w.newest())
	if _, ok := w.store.View().ServiceAccount(iam.AccessKeyID(link)); ok || !strings.Contains(a.body, "a revoked link cannot be restored") {
		t.Errorf("the link is back: %v, %s", ok, a.body)
	}
	if _, ok := w.store.View().AccessKey(iam.AccessKeyID(link)); ok {
		t.Error("the key of the link is back")
	}
}

// TestANamesakeGetsNoKey has another user take the name of the one whose key was deleted.
func TestANamesakeGetsNoKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	old := w.user("alice")
	w.must(w.root, "DeleteAccessKey", "UserName", "alice", "AccessKeyId", old.id)
	ended := w.newest()
	w.must(w.root, "DeleteUser", "UserName", "alice")
	w.must(w.root, "CreateUser", "UserName", "alice")
	if a := w.undo(w.root, ended); a.status == 200 {
		t.Errorf("the key is that of another alice: %s", a.body)
	}
	w.want(w.call(old, "GetCallerIdentity"), 403, "InvalidClientTokenId")
}

func TestUndoKeepsLaterChangesOrConflicts(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.alice()
	w.must(w.root, "CreateGroup", "GroupName", "guests")
	w.must(w.root, "RemoveUserFromGroup", "GroupName", "staff", "UserName", "alice")
	left := w.newest()
	w.must(w.root, "AddUserToGroup", "GroupName", "guests", "UserName", "alice")
	w.must(w.root, "TagUser", "UserName", "alice", "Tags.member.1.Key", "team", "Tags.member.1.Value", "blue")
	blue := w.newest()
	w.must(w.root, "TagUser", "UserName", "alice", "Tags.member.1.Key", "team", "Tags.member.1.Value", "green")
	green := w.newest()
	w.mustUndo(w.root, left)
	if groups := w.must(w.root, "ListGroupsForUser", "UserName", "alice").texts("GroupName"); len(groups) != 2 {
		t.Errorf("alice is in %q, not in both", groups)
	}
	a := w.undo(w.root, blue)
	w.want(a, 409, "DeleteConflict")
	if !strings.Contains(a.message, green) {
		t.Errorf("the answer does not name change %s: %s", green, a.message)
	}
	w.mustUndo(w.root, blue, green)
	if tag := w.must(w.root, "ListUserTags", "UserName", "alice").text("Value"); tag != "red" {
		t.Errorf("the team is %s", tag)
	}
}

// TestTheHistoryTellsNoSecret reads all that is told of changes with secrets.
func TestTheHistoryTellsNoSecret(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key, service := w.alice()
	w.mustJSON(w.root, "PUT", "/v1/users/alice/secret-key", `{"secret_key":"Battery-Staple"}`)
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	text := w.json(w.root, "GET", "/v1/history", "").body + w.mustUndo(w.root, w.newest()).body + w.json(w.root, "GET", "/v1/history", "").body
	if !strings.Contains(text, key.id) || !strings.Contains(text, service.id) || !strings.Contains(text, "user/alice") {
		t.Fatalf("the history tells nothing of alice: %s", text)
	}
	secrets := []string{key.secret, service.secret, "Battery-Staple"}
	for k := range w.store.View().AccessKeys("") {
		raw, _ := json.Marshal([]byte(k.Secret))
		secrets = append(secrets, string(k.Secret), strings.Trim(string(raw), `"`))
	}
	for _, secret := range secrets {
		if strings.Contains(text, secret) {
			t.Errorf("the history has the secret %q", secret)
		}
	}
}

// TestAccountsSeeTheirOwnChanges has a tenant look for those of the operator.
func TestAccountsSeeTheirOwnChanges(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	tenant := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	w.user("alice", allow("s3:*", "*"))
	w.must(w.root, "DeleteUserPolicy", "UserName", "alice", "PolicyName", "p0")
	ofOperator := w.newest()
	w.must(tenant, "CreateUser", "UserName", "bob")
	if text := w.json(tenant, "GET", "/v1/history", "").body; strings.Contains(text, "alice") || !strings.Contains(text, "bob") {
		t.Errorf("the tenant sees %s", text)
	}
	if text := w.json(w.root, "GET", "/v1/history", "").body; !strings.Contains(text, "alice") || strings.Contains(text, "bob") {
		t.Errorf("the operator sees %s", text)
	}
	w.want(w.undo(tenant, ofOperator), 404, "NoSuchEntity")
}

func TestSettingsAndPoliciesComeBack(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"groups_per_user":1}`)
	low := w.newest()
	arn := w.must(w.root, "CreatePolicy", "PolicyName", "reports", "PolicyDocument", allow("s3:GetObject", "arn:aws:s3:::reports/*")).text("Arn")
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", allow("s3:*", "*"), "SetAsDefault", "true")
	wide := w.newest()
	text := w.json(w.root, "GET", "/v1/history?about=policy/reports", "").body
	if !strings.Contains(text, `"verdict":"wider"`) || strings.Contains(text, "groups_per_user") {
		t.Errorf("of the policy, the history tells %s", text)
	}
	if text := w.json(w.root, "GET", "/v1/history?about=settings", "").body; !strings.Contains(text, `"what":"groups_per_user","before":"10","after":"1"`) {
		t.Errorf("of the settings, the history tells %s", text)
	}
	w.want(w.undo(w.user("clerk", allow("doorward:ReadAccountAudit doorward:ReadAudit iam:*", "*")), low), 403, "AccessDenied")
	w.mustUndo(w.root, low, wide)
	if got := w.mustJSON(w.root, "GET", "/v1/settings", "")["groups_per_user"]; got != 10.0 {
		t.Errorf("groups_per_user is %v", got)
	}
	if p := w.must(w.root, "GetPolicy", "PolicyArn", arn).text("DefaultVersionId"); p != "v1" {
		t.Errorf("the default version is %s", p)
	}
	if v := w.must(w.root, "CreatePolicyVersion", "PolicyArn", arn, "PolicyDocument", allow("s3:*", "*")).text("VersionId"); v != "v3" {
		t.Errorf("the next version is %s: numbers are never used again", v)
	}
}

// TestTheHistoryIsReadInPages follows the markers, also between changes of one moment.
func TestTheHistoryIsReadInPages(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for i := range 5 {
		w.must(w.root, "CreateGroup", "GroupName", fmt.Sprint("g", i))
		w.pass(24 * time.Hour)
	}
	path, seen := "/v1/history?MaxItems=2", ""
	for marker := ""; ; {
		page := w.mustJSON(w.root, "GET", path+marker, "")
		for _, x := range page["changes"].([]any) {
			seen += x.(map[string]any)["effects"].([]any)[0].(map[string]any)["of"].(string) + " "
		}
		next, more := page["marker"].(string)
		if !more {
			break
		}
		marker = "&Marker=" + next
	}
	if seen != "group/g4 group/g3 group/g2 group/g1 group/g0 " {
		t.Errorf("the pages have %s", seen)
	}
	if day := w.json(w.root, "GET", "/v1/history?from=2026-11-25&to=2026-11-26", "").body; strings.Count(day, `"id"`) != 2 {
		t.Errorf("two days have %s", day)
	}
	w.want(w.json(w.root, "GET", "/v1/history?from=yesterday", ""), 400, "ValidationError")
	w.want(w.json(w.root, "GET", "/v1/history?Marker=x", ""), 400, "ValidationError")
	w.want(w.undo(w.root, "999999"), 404, "NoSuchEntity")
	w.want(w.undo(w.root), 400, "ValidationError")
}

// TestManyUsersComeBackInParts takes back more than one entry of the log holds.
func TestManyUsersComeBackInParts(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.members("staff", 700)
	var all iam.Batch
	for i := range 700 {
		all.Commands = append(all.Commands, iam.DeleteUser{User: iam.Ref{Account: account, Kind: iam.KindUser, Name: fmt.Sprint("u", i)}, Cascade: true})
	}
	for i := range 700 {
		w.must(w.root, "PutUserPolicy", "UserName", fmt.Sprint("u", i), "PolicyName", "p", "PolicyDocument", allow("s3:GetObject", "arn:aws:s3:::"+strings.Repeat("x", 500)+"/*"))
	}
	before := w.store.View().Sum()
	w.propose(all)
	deleted := w.newest()
	w.mustUndo(w.root, deleted)
	if n := w.store.View().Held(account).Users; n != 700 || w.store.View().Sum() != before {
		t.Errorf("%d users are back, and the state is another one", n)
	}
	if parts := len(w.store.past); fmt.Sprint(w.store.past[parts-2].Index) == deleted {
		t.Error("all came back with one command: the test needs more of them")
	}
}

func TestASecretThatNoKeyOpensStaysAway(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key, service := w.alice()
	w.mustJSON(w.root, "DELETE", "/v1/users/alice?cascade=true", "")
	for _, r := range w.store.past[len(w.store.past)-1].Changed {
		if k := r.Was.AccessKey; k != nil && string(k.ID) == key.id {
			k.Secret = nil
		}
	}
	if a := w.mustUndo(w.root, w.newest()); !strings.Contains(a.body, "encryption key") {
		t.Errorf("the answer does not say why the key stays away: %s", a.body)
	}
	if _, ok := w.store.View().AccessKey(iam.AccessKeyID(key.id)); ok || w.arnOf(service) == "" {
		t.Error("the key is back, or the service account is not")
	}
}

// TestARoleThatComesBackTrustsNoNamesake has somebody else take the name of whom a deleted role trusted.
func TestARoleThatComesBackTrustsNoNamesake(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateUser", "UserName", "alice")
	w.must(w.root, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument",
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::000000000000:user/alice"},"Action":"sts:AssumeRole"}]}`)
	w.must(w.root, "DeleteRole", "RoleName", "backup")
	deleted := w.newest()
	w.must(w.root, "DeleteUser", "UserName", "alice")
	w.must(w.root, "CreateUser", "UserName", "alice")
	w.want(w.undo(w.root, deleted), 409, "DeleteConflict")
}

// TestUndoCannotExtendTemporaryPermission has an administrator for an hour take back that he was put out of a group.
func TestUndoCannotExtendTemporaryPermission(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "admins")
	w.must(w.root, "PutGroupPolicy", "GroupName", "admins", "PolicyName", "all", "PolicyDocument", allow("*", "*"))
	mallory := w.user("mallory")
	w.must(w.root, "AddUserToGroup", "GroupName", "admins", "UserName", "mallory")
	w.must(w.root, "RemoveUserFromGroup", "GroupName", "admins", "UserName", "mallory")
	out := w.newest()
	w.want(w.undo(mallory, out), 404, "NoSuchEntity")
	arn := iam.ARN(w.must(w.root, "CreatePolicy", "PolicyName", "all", "PolicyDocument", allow("*", "*")).text("Arn"))
	w.propose(iam.AttachPolicy{To: iam.Ref{Account: account, Kind: iam.KindUser, Name: "mallory"}, Policy: arn, SetExpires: true, Expires: iam.At(w.now().Add(time.Hour))})
	w.want(w.undo(mallory, out), 403, "AccessDenied")
	w.mustUndo(w.root, out)
}

// TestUndoRespectsOperatorsRestrictions has a tenant take back a provider and a public bucket.
func TestUndoRespectsOperatorsRestrictions(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	tenant, of := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}, iam.AccountID(made["id"].(string))
	w.propose(iam.CreateProvider{Provider: iam.Provider{Account: of, URL: "idp.example.org", ClientIDs: []string{"app"}}})
	w.must(tenant, "DeleteOpenIDConnectProvider", "OpenIDConnectProviderArn", "arn:aws:iam::"+string(of)+":oidc-provider/idp.example.org")
	w.mustUndo(tenant, w.newest())
	if p, ok := w.store.View().Provider(of, "idp.example.org"); !ok || !p.Pending {
		t.Errorf("the provider is back: %v, and the operator has to allow it: %+v", ok, p)
	}

	public := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}]}`
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: of, Policy: public}})
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: of}})
	closed := w.newest()
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"block_public_access":["`+string(of)+`"]}`)
	w.want(w.undo(tenant, closed), 403, "AccessDenied")
}

// TestTheOperatorHelpsATenant has the operator take back in an account what its administrator has done.
func TestTheOperatorHelpsATenant(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	tenant := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	w.must(tenant, "CreateUser", "UserName", "bob")
	key := w.must(tenant, "CreateAccessKey", "UserName", "bob")
	w.mustJSON(tenant, "DELETE", "/v1/users/bob?cascade=true", "")
	deleted := w.newest()
	w.want(w.undo(w.root, deleted), 404, "NoSuchEntity")
	w.sent = http.Header{"X-Amz-Doorward-Account": {"physics"}}
	w.mustUndo(w.root, deleted)
	w.sent = nil
	if who := w.arnOf(credentials{key.text("AccessKeyId"), key.text("SecretAccessKey"), ""}); !strings.HasSuffix(who, ":user/bob") {
		t.Errorf("the key is that of %q", who)
	}
}

// TestADeletedAccountComesBack deletes an account with all that one can have, and compares the whole state.
func TestADeletedAccountComesBack(t *testing.T) {
	t.Parallel()
	w, _ := audited(t)
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	tenant, id := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}, made["id"].(string)
	w.must(tenant, "CreateUser", "UserName", "bob")
	w.must(tenant, "PutUserPolicy", "UserName", "bob", "PolicyName", "all", "PolicyDocument", allow("s3:*", "*"))
	k := w.must(tenant, "CreateAccessKey", "UserName", "bob")
	bob := credentials{k.text("AccessKeyId"), k.text("SecretAccessKey"), ""}
	w.mustJSON(bob, "POST", "/v1/service-accounts", `{"description":"backup"}`)
	w.must(tenant, "CreateGroup", "GroupName", "staff")
	w.must(tenant, "AddUserToGroup", "GroupName", "staff", "UserName", "bob")
	w.must(tenant, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument",
		`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::`+id+`:user/bob"},"Action":"sts:AssumeRole"}]}`)
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: iam.AccountID(id), Policy: `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam::` + id + `:user/bob"},"Action":"s3:*","Resource":"arn:aws:s3:::photos/*"}]}`}})
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos/limits", `{"requests_per_second":5}`)
	var many iam.Batch // more than one entry of the log holds
	for i := range 700 {
		tags := []iam.Tag{{Key: "a", Value: strings.Repeat("x", 250)}, {Key: "b", Value: strings.Repeat("y", 250)}}
		many.Commands = append(many.Commands, iam.CreateUser{User: iam.User{Account: iam.AccountID(id), Name: fmt.Sprint("u", i), Path: "/", ID: iam.UniqueID(fmt.Sprint("AIDAMANY", i)), Tags: tags}})
	}
	w.propose(many)
	permissions := strings.Fields("doorward:ReadAudit doorward:CreateAccount doorward:EnterAccount doorward:AssignBucket iam:* doorward:ReadAccountAudit doorward:UpdateAccount doorward:CreateServiceAccount s3:*")
	clerks := map[string]credentials{"": w.user("clerk", allow(strings.Join(permissions, " "), "*"))}
	for i, without := range permissions[:5] {
		clerks[without] = w.user(fmt.Sprint("clerk-", i), allow(strings.Join(slices.Delete(slices.Clone(permissions), i, i+1), " "), "*"))
	}
	before := w.store.View()

	w.mustJSON(w.root, "DELETE", "/v1/accounts/"+id+"?cascade=true&take_buckets=true", "")
	deleted := w.newest()
	w.want(w.call(tenant, "GetCallerIdentity"), 403, "InvalidClientTokenId")
	for without, clerk := range clerks {
		if without == "" {
			continue
		}
		if a := w.undo(clerk, deleted); a.status != 403 && a.status != 404 {
			t.Errorf("without %s: %d %.300s", without, a.status, a.body)
		}
	}
	w.store.then = func() { w.store.busy = errors.New("no leader") } // behind the first part
	w.want(w.undo(clerks[""], deleted), 503, "ServiceUnavailable")
	w.store.busy = nil
	if n := w.store.View().Held(iam.AccountID(id)).Users; n == 0 || n == 701 {
		t.Errorf("%d users are back, not some of them", n)
	}
	w.mustUndo(clerks[""], deleted)
	if again := w.mustUndo(clerks[""], deleted); !strings.Contains(again.body, `"effects":[]`) {
		t.Errorf("the same again: %s", again.body)
	}
	for _, r := range differences(before, w.store.View()) {
		t.Errorf("%s was\n%+v\nand is\n%+v", r.name, r.was, r.is)
	}
	if who := w.arnOf(tenant); !strings.HasSuffix(who, ":root") {
		t.Errorf("the key is that of %q", who)
	}
	if who := w.arnOf(bob); !strings.HasSuffix(who, ":user/bob") {
		t.Errorf("the key is that of %q", who)
	}
}
