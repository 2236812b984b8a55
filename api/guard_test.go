package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

func credentialsIn(made map[string]any) credentials {
	return credentials{id: made["access_key_id"].(string), secret: made["secret_access_key"].(string)}
}

func TestABucketPolicyDeniesItsOwnUndo(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	hans, ida := w.user("hans", allow("s3:* doorward:ReadAccountAudit", "*")), w.user("ida", allow("s3:* doorward:ReadAccountAudit", "*"))
	w.want(w.s3(w.root, "PUT", "/photos", ""), 200, "")
	w.want(w.s3(w.root, "PUT", "/photos?policy", bucketPolicy("Deny", `{"AWS":"`+home+`user/hans"}`, "s3:*")), 204, "")
	change := w.newest()
	w.want(w.undo(hans, change), 403, "AccessDenied")
	w.mustUndo(ida, change)
}

func TestUndoingASettingBlocksPublicBuckets(t *testing.T) {
	t.Parallel()
	w := newBucketWorld(t)
	bob := w.tenant("bob", allow("*", "*"))
	w.want(w.s3(bob, "PUT", "/photos", ""), 200, "")
	w.want(w.s3(bob, "PUT", "/photos?policy", publicRead), 204, "")
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"block_public_access":["*"]}`)
	changes := len(w.store.past)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"block_public_access":[]}`)
	w.mustUndo(w.root, fmt.Sprint(w.store.past[changes].Index))
	if b, _ := w.store.View().Bucket("photos"); !strings.Contains(b.Policy, "aws:PrincipalAccount") {
		t.Errorf("the bucket is public: %s", b.Policy)
	}
}

func TestOnlyTheOwnersKeyUndoesChangesToServiceAccounts(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	una := w.user("una", allow("s3:* doorward:ReadAccountAudit", "*"))
	narrow := sessionOf(w.must(una, "AssumeRole", "RoleArn", home+"role/none", "RoleSessionName", "s1", "Policy", allow("s3:ListBucket doorward:ReadAccountAudit", "*")))
	service := credentialsIn(w.mustJSON(una, "POST", "/v1/service-accounts", `{}`))
	w.want(w.undo(narrow, w.newest()), 403, "AccessDenied")
	w.mustJSON(una, "DELETE", "/v1/service-accounts/"+service.id, "")
	deleted := w.newest()
	w.undo(narrow, deleted)
	if _, back := w.store.View().ServiceAccount(iam.AccessKeyID(service.id)); back {
		t.Fatal("a narrowed session has restored a service account")
	}
	w.mustUndo(una, deleted)
	if _, back := w.store.View().ServiceAccount(iam.AccessKeyID(service.id)); !back {
		t.Error("the owner has not restored the service account")
	}
}

func TestADenyOfIAMLeavesServiceAccountsAndLinksToTheirOwner(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{S3: "https://s3.example.org"})
	una := w.user("una", allow("s3:*", "*"), deny("iam:*", "*"))
	service := credentialsIn(w.mustJSON(una, "POST", "/v1/service-accounts", `{}`))
	w.mustJSON(una, "PATCH", "/v1/service-accounts/"+service.id, `{"secret_access_key":"Battery-Staple"}`)
	w.mustJSON(una, "DELETE", "/v1/service-accounts/"+service.id, "")
	w.want(w.link(una, "s3://photos/a.jpg", 60), 200, "")
}

func TestUndoKeepsTheRootUsersKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	first := w.withAccount("acme")
	made := w.must(first, "CreateAccessKey")
	second, created := credentials{id: made.text("AccessKeyId"), secret: made.text("SecretAccessKey")}, w.newest()
	w.root = first
	w.want(w.undo(w.user("admin", allow("*", "*")), created), 403, "AccessDenied")
	w.must(second, "DeleteAccessKey", "AccessKeyId", first.id)
	w.want(w.undo(second, created), 400, "UnmodifiableEntity")
	w.must(second, "GetCallerIdentity")
}

func TestDeletingAnAccountCoversAllThatItHas(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	closer := w.user("closer", allow("doorward:DeleteAccount", "*"))
	w.root = w.withAccount("acme")
	una := w.user("una", allow("s3:*", "*"))
	w.mustJSON(una, "POST", "/v1/access-requests", `{"resource":"s3://photos","access":["read"]}`)
	w.mustJSON(una, "POST", "/v1/service-accounts", `{}`)
	w.mustJSON(w.root, "PUT", "/v1/approvers", `{"bucket":"photos","users":["una"]}`)
	w.mustJSON(w.root, "PUT", "/v1/users/una/limits", `{"requests_per_second":5}`)
	w.must(una, "GetSessionToken")
	w.mustJSON(closer, "DELETE", "/v1/accounts/acme?cascade=true", "")
}

// TestConditionsHoldAsForTheSingleCalls has a delegated administrator, whom AWS's documented policies confine by a boundary and by tags.
func TestConditionsHoldAsForTheSingleCalls(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	statement := func(actions, condition string) string {
		return `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":[` + actions + `],"Resource":"*","Condition":` + condition + `}]}`
	}
	boundary := home + "policy/readonly"
	lead := w.user("lead",
		statement(`"iam:CreateUser","iam:PutUserPolicy","iam:PutUserPermissionsBoundary"`, `{"StringEquals":{"iam:PermissionsBoundary":"`+boundary+`"}}`),
		statement(`"iam:TagUser","iam:CreateAccessKey"`, `{"StringEquals":{"aws:RequestTag/team":"red"},"ForAllValues:StringEquals":{"aws:TagKeys":["team","desk"]}}`),
		allow("iam:DeleteUser iam:GetUser doorward:Import", "*"), deny("iam:DeleteUserPermissionsBoundary", "*"))
	w.mustJSON(lead, "POST", "/v1/users", `{"name":"ann","permissions_boundary":"`+boundary+`","secret_key":"Battery-Staple","tags":[{"key":"team","value":"red"}]}`)
	w.must(w.root, "TagUser", "UserName", "ann", "Tags.member.1.Key", "badge", "Tags.member.1.Value", "7")
	w.must(lead, "TagUser", "UserName", "ann", "Tags.member.1.Key", "team", "Tags.member.1.Value", "red", "Tags.member.2.Key", "desk", "Tags.member.2.Value", "4")
	w.mustJSON(w.root, "POST", "/v1/import", `{"format":"doorward/1","source":"apply:team","users":[{"name":"bob"}]}`)
	w.mustJSON(lead, "POST", "/v1/import", `{"format":"doorward/1","source":"apply:team","users":[{"name":"bob","permissions_boundary":"readonly","inline_policies":[{"name":"p","document":`+allow("s3:*", "*")+`}]}]}`)
	w.mustJSON(lead, "DELETE", "/v1/users/ann?cascade=true", "")
}

// TestSettleFinishesWhatACrashHasLeft commits changes without their follow-up steps.
func TestSettleFinishesWhatACrashHasLeft(t *testing.T) {
	t.Parallel()
	p := newPushed(t)
	p.push("ann", "1")
	ann := p.key("ann")
	bob := p.tenant("bob", allow("*", "*"))
	p.world.must(p.root, "CreateRole", "RoleName", "guest", "AssumeRolePolicyDocument", trustIn("arn:aws:iam::111111111111:root"))
	guest := sessionOf(p.world.must(bob, "AssumeRole", "RoleArn", home+"role/guest", "RoleSessionName", "s1"))
	kept := sessionOf(p.world.must(p.user("cleo"), "GetSessionToken"))
	u, _ := p.store.View().User(account, "ann")
	scim := *u.SCIM
	scim.Disabled = true
	for _, cmd := range []iam.Command{
		iam.PutBucket{Bucket: iam.Bucket{Name: "photos", Account: account, Policy: publicRead}},
		iam.PutSettings{Settings: iam.Settings{NoPublicAccess: []string{"*"}}},
		iam.UpdateAccount{Account: iam.Account{ID: "111111111111", Name: "other", Status: iam.Inactive}},
		iam.UpdateUser{User: u.Ref(), Status: iam.Inactive},
		iam.Provision{On: u.Ref(), SCIM: &scim},
	} {
		p.propose(cmd)
	}
	p.want(p.call(guest, "GetCallerIdentity"), 403, "InvalidClientTokenId") // a node applies the rule itself
	if _, stored := p.store.View().Session(iam.AccessKeyID(guest.id)); !stored {
		t.Fatal("nothing is left to settle")
	}
	if err := p.server.Settle(t.Context()); err != nil {
		t.Fatal(err)
	}
	settled := p.store.View()
	if b, _ := settled.Bucket("photos"); !strings.Contains(b.Policy, "aws:PrincipalAccount") {
		t.Errorf("the bucket is public: %s", b.Policy)
	}
	if key, _ := settled.AccessKey(iam.AccessKeyID(ann.id)); key.Status != iam.Inactive {
		t.Error("the key of a user who has left is active")
	}
	if _, stored := settled.Session(iam.AccessKeyID(guest.id)); stored {
		t.Error("sidecars still have the session of a disabled account")
	}
	p.world.must(kept, "GetCallerIdentity")
	index := p.store.View().Index()
	if err := p.server.Settle(t.Context()); err != nil || p.store.View().Index() != index {
		t.Errorf("settling again leads from index %d to %d: %v", index, p.store.View().Index(), err)
	}
}

func TestUndoThatDisablesAnAccountRevokesItsSessionsElsewhere(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	bob := w.tenant("bob", allow("*", "*"))
	w.must(w.root, "CreateRole", "RoleName", "guest", "AssumeRolePolicyDocument", trustIn("arn:aws:iam::111111111111:root"))
	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"status":"Inactive"}`)
	w.mustJSON(w.root, "PATCH", "/v1/accounts/other", `{"status":"Active"}`)
	enabled := w.newest()
	guest := sessionOf(w.must(bob, "AssumeRole", "RoleArn", home+"role/guest", "RoleSessionName", "s1"))
	w.mustUndo(w.root, enabled)
	w.want(w.call(guest, "GetCallerIdentity"), 403, "InvalidClientTokenId")
}

func TestPoliciesOfOtherAccountsFollowAMovedUserWithoutPermission(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("ann")
	tia := w.tenant("tia", allow("*", "*"))
	w.must(tia, "CreateRole", "RoleName", "guest", "AssumeRolePolicyDocument", trustIn(home+"user/ann"))
	w.must(w.user("mover", allow("iam:UpdateUser", "*")), "UpdateUser", "UserName", "ann", "NewPath", "/staff/")
	if r, _ := w.store.View().Role("111111111111", "guest"); !strings.Contains(r.Trust, "user/staff/ann") {
		t.Errorf("the role trusts %s", r.Trust)
	}
}

func TestSettingTheDefaultVersionRestoresNoDeletedVersion(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	setter := w.user("setter", allow("iam:SetDefaultPolicyVersion doorward:ReadAccountAudit", "*"))
	w.must(w.root, "CreatePolicy", "PolicyName", "p", "PolicyDocument", allow("*", "*"))
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", home+"policy/p", "PolicyDocument", allow("s3:GetObject", "*"))
	w.must(w.root, "SetDefaultPolicyVersion", "PolicyArn", home+"policy/p", "VersionId", "v2")
	narrowed := w.newest()
	w.must(w.root, "DeletePolicyVersion", "PolicyArn", home+"policy/p", "VersionId", "v1")
	deleted := w.newest()
	w.want(w.undo(setter, narrowed, deleted), 403, "AccessDenied")
	w.mustUndo(w.root, deleted)
	w.mustUndo(setter, narrowed)
}

func TestRemovingTheLimitsOfADisabledAccountIsNoDeletion(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.withAccount("acme")
	w.mustJSON(w.root, "PATCH", "/v1/accounts/acme", `{"status":"Inactive","limits":{"requests_per_second":5}}`)
	w.mustJSON(w.user("clerk", allow("doorward:UpdateAccount", "*")), "PATCH", "/v1/accounts/acme", `{"limits":{}}`)
}

func TestCreatingAPolicyCoversOnlyItsDefaultVersion(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	creator := w.user("creator", allow("iam:CreatePolicy doorward:ReadAccountAudit", "*"))
	w.must(w.root, "CreatePolicy", "PolicyName", "p", "PolicyDocument", allow("s3:GetObject", "*"))
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", home+"policy/p", "PolicyDocument", allow("*", "*"))
	w.must(w.root, "DeletePolicyVersion", "PolicyArn", home+"policy/p", "VersionId", "v2")
	versionDeleted := w.newest()
	w.must(w.root, "DeletePolicy", "PolicyArn", home+"policy/p")
	deleted := w.newest()
	w.want(w.undo(creator, versionDeleted, deleted), 403, "AccessDenied")
	w.mustUndo(creator, deleted)
}
