package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
)

// TestGivingTakesNothingAway has somebody who may attach policies and add to groups, and is denied the contrary, set ends.
func TestGivingTakesNothingAway(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	hans := w.user("hans", allow("iam:AttachUserPolicy iam:AddUserToGroup iam:UpdateAccessKey doorward:Import", "*"), deny("iam:Detach* iam:RemoveUserFromGroup", "*"))
	w.user("boss")
	w.must(w.root, "AttachUserPolicy", "UserName", "boss", "PolicyArn", administratorARN)
	w.must(w.root, "CreateGroup", "GroupName", "ops")
	w.must(w.root, "AddUserToGroup", "UserName", "boss", "GroupName", "ops")
	_, imported := w.imported(hans, false, portable.Document{Users: []portable.User{{Name: "boss", Policies: []string{"administrator until " + at(1)}}}})
	_, joined := w.imported(hans, false, portable.Document{Users: []portable.User{{Name: "boss", Groups: []string{"ops until " + at(1)}}}})
	for name, a := range map[string]answer{
		"a policy":              w.call(hans, "AttachUserPolicy", "UserName", "boss", "PolicyArn", administratorARN, "Expires", at(1)),
		"a group":               w.call(hans, "AddUserToGroup", "UserName", "boss", "GroupName", "ops", "Expires", at(1)),
		"a policy, by a file":   imported,
		"a group, by a file":    joined,
		"a policy, by a member": w.call(hans, "DetachUserPolicy", "UserName", "boss", "PolicyArn", administratorARN),
	} {
		if a.status != 403 || !strings.Contains(a.message, "iam:DetachUserPolicy") && !strings.Contains(a.message, "iam:RemoveUserFromGroup") {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
	w.must(hans, "AttachUserPolicy", "UserName", "boss", "PolicyArn", home+"policy/readonly", "Expires", at(1))
	w.must(hans, "AttachUserPolicy", "UserName", "boss", "PolicyArn", home+"policy/readonly", "Expires", at(2))
}

// TestTheLastAdministratorsKeyGetsNoEarlierEnd: an account would have none the day after. One that has an end is protected, too.
func TestTheLastAdministratorsKeyGetsNoEarlierEnd(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	boss := w.user("boss", allow("*", "*"))
	ends := fmt.Sprintf(`{"expires":%q}`, at(1))
	w.want(w.json(boss, "PATCH", "/v1/users/boss/access-keys/"+boss.id, ends), 400, "UnmodifiableEntity")
	w.mustJSON(w.root, "PATCH", "/v1/users/boss/access-keys/"+boss.id, fmt.Sprintf(`{"expires":%q}`, at(2)))
	w.want(w.json(boss, "PATCH", "/v1/users/boss/access-keys/"+boss.id, ends), 400, "UnmodifiableEntity")
	w.want(w.call(boss, "DeleteUserPolicy", "UserName", "boss", "PolicyName", "p0"), 400, "UnmodifiableEntity")
	w.key("boss")
	w.mustJSON(boss, "PATCH", "/v1/users/boss/access-keys/"+boss.id, ends)
}

// TestTemporaryRoleCannotBeExtended has somebody who may be an administrator for two hours, by a role, try to stay one.
func TestTemporaryRoleCannotBeExtended(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	tom := w.user("tom", allow("s3:GetObject", "*"))
	w.roleFor("admins", home+"root", "", allow("*", "*"))
	w.roleFor("others", home+"root", "", allow("s3:*", "*"))
	w.must(w.root, "CreatePolicy", "PolicyName", "enter", "PolicyDocument", allow("sts:AssumeRole", home+"role/admins"))
	w.must(w.root, "AttachUserPolicy", "UserName", "tom", "PolicyArn", home+"policy/enter", "Expires", at(2))
	w.propose(iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account}})
	w.pass(90 * time.Minute)
	assume := func(by credentials) answer {
		return w.must(by, "AssumeRole", "RoleArn", home+"role/admins", "RoleSessionName", "s1")
	}
	admin := sessionOf(assume(tom))
	for range 2 {
		again := assume(admin)
		if got := again.text("Expiration"); got != at(2) {
			t.Errorf("a session that the role begins ends at %s, want %s", got, at(2))
		}
		admin = sessionOf(again)
	}
	for name, a := range map[string]answer{
		"a policy":                    w.call(admin, "AttachUserPolicy", "UserName", "tom", "PolicyArn", administratorARN),
		"a policy of the own":         w.call(admin, "PutUserPolicy", "UserName", "tom", "PolicyName", "p", "PolicyDocument", allow("*", "*")),
		"a role that trusts tom":      w.call(admin, "CreateRole", "RoleName", "toms", "AssumeRolePolicyDocument", trustIn(home+"user/tom")),
		"one that trusts everybody":   w.call(admin, "CreateRole", "RoleName", "toms", "AssumeRolePolicyDocument", trustIn("*")),
		"a role that trusts him then": w.call(admin, "UpdateAssumeRolePolicy", "RoleName", "others", "PolicyDocument", trustIn(home+"user/tom")),
		"a bucket":                    w.s3(admin, "PUT", "/photos?policy", bucketPolicy("Allow", `{"AWS":"`+home+`user/tom"}`, "s3:*")),
		"the token of a provider":     w.json(admin, "POST", "/v1/scim/token", ""),
		"a tag that policies ask for": w.call(admin, "TagUser", "UserName", "tom", "Tags.member.1.Key", "team", "Tags.member.1.Value", "red"),
	} {
		if a.status != 403 || !strings.Contains(a.body, "anything that lasts longer") {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
	w.must(admin, "AttachUserPolicy", "UserName", "tom", "PolicyArn", administratorARN, "Expires", at(2))
	w.must(admin, "CreateRole", "RoleName", "jobs", "AssumeRolePolicyDocument", trustRoot)
	w.want(w.s3(admin, "PUT", "/photos?policy", publicRead), 204, "")
}

// TestAKeyThatEndsGivesNothingByARole: as without the role.
func TestAKeyThatEndsGivesNothingByARole(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	w.must(w.root, "CreateUser", "UserName", "ann")
	w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "p", "PolicyDocument", allow("*", "*"))
	w.roleFor("admins", home+"root", "", allow("*", "*"))
	made := w.mustJSON(w.root, "POST", "/v1/users/ann/access-keys", fmt.Sprintf(`{"expires":%q}`, at(2)))
	key := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	admin := sessionOf(w.must(key, "AssumeRole", "RoleArn", home+"role/admins", "RoleSessionName", "s1"))
	for name, a := range map[string]answer{
		"a key":             w.json(admin, "POST", "/v1/users/ann/access-keys", `{}`),
		"the secret key":    w.json(admin, "PUT", "/v1/users/ann/secret-key", `{"secret_key":"Battery-Staple"}`),
		"the own key":       w.json(admin, "PATCH", "/v1/users/ann/access-keys/"+key.id, `{"expires":null}`),
		"a service account": w.json(key, "POST", "/v1/service-accounts", `{}`),
	} {
		if a.status != 403 || !strings.Contains(a.message, "anything that lasts longer") {
			t.Errorf("%s: %d %s", name, a.status, a.body)
		}
	}
	w.must(admin, "CreateUser", "UserName", "bob")
	w.must(admin, "CreateAccessKey", "UserName", "bob")
}

// TestAnImportTrustsThisAccount takes over what another account has exported: who was trusted there is not here, and who was
// denied something has the number of this account.
func TestAnImportTrustsThisAccount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	operator := w.root
	tia := w.tenant("tia", allow("*", "*"))
	w.must(tia, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument", trustIn("arn:aws:iam::111111111111:root"))
	w.must(tia, "CreateRole", "RoleName", "short", "AssumeRolePolicyDocument", trustIn("111111111111"))
	w.must(tia, "CreatePolicy", "PolicyName", "keep", "PolicyDocument", deny("iam:*", "arn:aws:iam::111111111111:user/ceo"))
	exported := w.json(tia, "GET", "/v1/export", "")
	document, _, _ := strings.Cut(exported.body, `,"index":`)
	plan := w.json(operator, "POST", "/v1/import", document+"}")
	w.want(plan, 200, "")
	if !strings.Contains(plan.body, "ARNs of account 111111111111 are imported as ARNs of 000000000000") {
		t.Errorf("the plan does not say so: %s", plan.body)
	}
	for _, role := range []string{"backup", "short"} {
		w.must(tia, "AssumeRole", "RoleArn", "arn:aws:iam::111111111111:role/"+role, "RoleSessionName", "s1")
		w.want(w.call(tia, "AssumeRole", "RoleArn", home+"role/"+role, "RoleSessionName", "s1"), 403, "AccessDenied")
	}
	if p, _ := w.store.View().PolicyNamed(account, "keep"); !strings.Contains(p.DefaultDocument(), home+"user/ceo") {
		t.Errorf("the policy is %s", p.DefaultDocument())
	}
}

// TestAnExportSaysWhatItLeavesOut: a provider brings a group back, and not what an administrator gave it.
func TestAnExportSaysWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	p.must("POST", "/Groups", `{"displayName":"staff"}`, 201)
	p.must("POST", "/Groups", `{"displayName":"guests"}`, 201)
	p.must("POST", "/Users", `{"userName":"sam"}`, 201)
	p.user("anna")
	for _, step := range [][]string{
		{"CreateGroup", "GroupName", "own"},
		{"AttachGroupPolicy", "GroupName", "staff", "PolicyArn", home + "policy/readwrite"},
		{"PutUserPolicy", "UserName", "sam", "PolicyName", "more", "PolicyDocument", allow("s3:*", "*")},
		{"PutUserPermissionsBoundary", "UserName", "sam", "PermissionsBoundary", home + "policy/readonly"},
		{"AddUserToGroup", "GroupName", "staff", "UserName", "anna"},
		{"AddUserToGroup", "GroupName", "own", "UserName", "sam"},
		{"AddUserToGroup", "GroupName", "own", "UserName", "anna"},
	} {
		p.world.must(p.root, step[0], step[1:]...)
	}
	p.mustJSON(p.root, "PUT", "/v1/approvers", `{"bucket":"photos","prefix":"2026/","users":["anna"]}`)
	exported := p.json(p.root, "GET", "/v1/export", "")
	said := exported.header.Get("X-Doorward-Warnings")
	for _, want := range []string{"1 users and 2 groups", "group staff (readwrite), user sam (boundary readonly, more)", "anna (staff), sam (own)", "Approvers of access requests are not in the export. After the import, set them again for s3://photos/2026/"} {
		if !strings.Contains(said, want) {
			t.Errorf("an export says %q, want %q", said, want)
		}
	}
	document, _, _ := strings.Cut(exported.body, `,"index":`)
	p.want(p.json(p.tenant("tia", allow("*", "*")), "POST", "/v1/import", document+"}"), 200, "")
}

// TestReviewsNameWhoGaveIt and not a call that changed nothing, or one about somebody who had the name before.
func TestReviewsNameWhoGaveIt(t *testing.T) {
	t.Parallel()
	w, _ := audited(t)
	job := w.user("job", allow("*", "*"))
	for range 2 {
		w.must(w.root, "CreateUser", "UserName", "anna")
		w.must(w.root, "AttachUserPolicy", "UserName", "anna", "PolicyArn", home+"policy/readwrite")
		w.must(job, "AttachUserPolicy", "UserName", "anna", "PolicyArn", home+"policy/readwrite")
		if got := w.givers(1)["anna readwrite"]; got != "root" {
			t.Errorf("anna has the policy by %q", got)
		}
		w.must(w.root, "UpdateUser", "UserName", "anna", "NewUserName", "ann")
		if got := w.givers(1)["ann readwrite"]; got != "root" {
			t.Errorf("after a rename, ann has the policy by %q", got)
		}
		w.must(w.root, "DetachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/readwrite")
		w.must(w.root, "DeleteUser", "UserName", "ann")
	}
}

// TestTenantsSeeWhoEnters: their audit log has what concerns their account, whoever did it, and nothing else.
func TestTenantsSeeWhoEnters(t *testing.T) {
	t.Parallel()
	w, _ := audited(t)
	tia, eve := w.tenant("tia", allow("*", "*")), w.user("eve", allow("sts:*", "*"))
	w.must(tia, "CreateRole", "RoleName", "guest", "AssumeRolePolicyDocument", trustIn(home+"root"))
	w.must(eve, "AssumeRole", "RoleArn", "arn:aws:iam::111111111111:role/guest", "RoleSessionName", "s1")
	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"email":"it@example.org"}`)
	w.user("secret")
	seen := w.json(tia, "GET", "/v1/account/audit", "").body
	for _, want := range []string{`"AssumeRole"`, "user/eve", "PATCH /v1/accounts/{account}"} {
		if !strings.Contains(seen, want) {
			t.Errorf("the tenant does not see %s: %s", want, seen)
		}
	}
	if strings.Contains(seen, eve.id) || strings.Contains(seen, `"secret"`) {
		t.Errorf("the tenant sees too much: %s", seen)
	}
}

// TestANarrowSessionsLinksAreItsOwn: they end with it, and those of its user are not its affair.
func TestANarrowSessionsLinksAreItsOwn(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	uma := w.user("uma", allow("s3:* sts:*", "*"))
	lasting := w.mustJSON(uma, "POST", "/v1/links", `{"resource":"s3://photos/a.jpg","seconds":31536000}`)["access_key_id"].(string)
	narrow := sessionOf(w.must(uma, "AssumeRole", "RoleArn", "arn:xxx:xxx:xxx:xxxx", "RoleSessionName", "s1", "DurationSeconds", "900", "Policy", allow("s3:GetObject s3:ListBucket", "*")))
	w.want(w.link(narrow, "s3://photos/dir/", 60), 403, "AccessDenied")
	w.want(w.link(narrow, "s3://photos/a.jpg", 901), 403, "AccessDenied")
	made := w.mustJSON(narrow, "POST", "/v1/links", `{"resource":"s3://photos/a.jpg","seconds":900}`)
	if url := made["url"].(string); made["access_key_id"] != narrow.id || !strings.Contains(url, "X-Amz-Security-Token=") {
		t.Errorf("the link is %v", made)
	}
	if listed := w.json(narrow, "GET", "/v1/links", "").body; strings.Contains(listed, lasting) {
		t.Errorf("the session sees %s", listed)
	}
	w.want(w.json(narrow, "DELETE", "/v1/links/"+lasting, ""), 404, "NoSuchEntity")
}
