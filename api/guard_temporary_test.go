package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/portable"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

const administratorARN = "arn:aws:iam::aws:policy/administrator"

func newTemporary(t *testing.T) (w *world, at func(hours int) string) {
	w = newWorld(t)
	began := w.now()
	return w, func(hours int) string { return began.Add(time.Duration(hours) * time.Hour).Format(time.RFC3339) }
}

// TestTemporaryPermissionCannotBeExtended has an administrator until in two hours, by a group or by an
// attached policy, try to stay one, at every interface.
func TestTemporaryPermissionCannotBeExtended(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	for _, by := range []string{"group", "policy"} {
		t.Run(by, func(t *testing.T) {
			w, at := newTemporary(t)
			ann := w.user("ann")
			w.must(w.root, "CreateGroup", "GroupName", "admins")
			w.must(w.root, "AttachGroupPolicy", "GroupName", "admins", "PolicyArn", administratorARN)
			w.must(w.root, "CreateGroup", "GroupName", "others")
			if by == "group" {
				w.must(w.root, "AddUserToGroup", "GroupName", "admins", "UserName", "ann", "Expires", at(2))
			} else {
				w.must(w.root, "AttachUserPolicy", "PolicyArn", administratorARN, "UserName", "ann", "Expires", at(2))
			}
			w.must(w.root, "CreateRole", "RoleName", "deploy", "AssumeRolePolicyDocument", trustRoot)
			refuse := func(a answer) {
				t.Helper()
				if a.status != 403 || !strings.Contains(a.message, "anything that lasts longer") {
					t.Errorf("got %d %s", a.status, a.body)
				}
			}
			session := sessionOf(w.must(ann, "AssumeRole", "RoleArn", "arn:xxx:xxx:xxx:xxxx", "RoleSessionName", "s1"))
			for _, c := range []credentials{ann, session} {
				refuse(w.call(c, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/readwrite"))
				refuse(w.call(c, "AttachUserPolicy", "UserName", "ANN", "PolicyArn", administratorARN, "Expires", "never"))
				refuse(w.call(c, "AttachUserPolicy", "UserName", "ann", "PolicyArn", administratorARN, "Expires", at(3)))
				refuse(w.call(c, "AddUserToGroup", "UserName", "ann", "GroupName", "admins", "Expires", "never"))
				refuse(w.call(c, "AddUserToGroup", "UserName", "ann", "GroupName", "others"))
				refuse(w.call(c, "PutUserPolicy", "UserName", "ann", "PolicyName", "p", "PolicyDocument", allow("*", "*")))
				refuse(w.admin(c, "POST", "idp/builtin/policy/attach", object{"policies": []string{"readwrite"}, "user": "ann"}))
				_, a := w.imported(c, false, portable.Document{Users: []portable.User{{Name: "ann", Policies: []string{"administrator until never"}}}})
				refuse(a)
				role := w.must(c, "AssumeRole", "RoleArn", home+"role/deploy", "RoleSessionName", "s2", "DurationSeconds", "3600")
				if got := role.text("Expiration"); got != at(1) {
					t.Errorf("a session of an hour ends at %s, want %s", got, at(1))
				}
			}
			w.must(ann, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/readwrite", "Expires", at(1))
			w.must(ann, "CreateUser", "UserName", "bob")
			w.must(ann, "AttachUserPolicy", "UserName", "bob", "PolicyArn", home+"policy/readwrite")
			w.pass(90 * time.Minute)
			if got := w.must(ann, "AssumeRole", "RoleArn", home+"role/deploy", "RoleSessionName", "s3").text("Expiration"); got != at(2) {
				t.Errorf("a session of a role ends at %s, and the permission to begin it at %s", got, at(2))
			}
			w.pass(30 * time.Minute)
			w.want(w.call(ann, "ListUsers"), 403, "AccessDenied")
			w.want(w.admin(ann, "GET", "list-users", nil), 403, "AccessDenied")
			w.want(w.json(ann, "GET", "/v1/export", ""), 403, "AccessDenied")
			w.want(w.call(ann, "AssumeRole", "RoleArn", home+"role/deploy", "RoleSessionName", "s4"), 403, "AccessDenied")
		})
	}
}

// TestTemporaryAdministratorCannotWidenOwnBoundary has an administrator for two hours change the text of the permissions boundary
// that limits lasting rights.
func TestTemporaryAdministratorCannotWidenOwnBoundary(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	limit := w.must(w.root, "CreatePolicy", "PolicyName", "limit", "PolicyDocument", allow("iam:* s3:GetObject", "*")).text("Arn")
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", limit, "PolicyDocument", allow("*", "*"))
	other := w.must(w.root, "CreatePolicy", "PolicyName", "other", "PolicyDocument", allow("s3:GetObject", "*")).text("Arn")
	ann := w.user("ann", allow("s3:*", "*"))
	w.must(w.root, "PutUserPermissionsBoundary", "UserName", "ann", "PermissionsBoundary", limit)
	w.must(w.root, "AttachUserPolicy", "PolicyArn", administratorARN, "UserName", "ann", "Expires", at(2))
	for _, a := range []answer{
		w.call(ann, "CreatePolicyVersion", "PolicyArn", limit, "PolicyDocument", allow("*", "*"), "SetAsDefault", "true"),
		w.call(ann, "SetDefaultPolicyVersion", "PolicyArn", limit, "VersionId", "v2"),
		w.call(ann, "DeleteUserPermissionsBoundary", "UserName", "ann"),
	} {
		if a.status != 403 || !strings.Contains(a.message, "anything that lasts longer") {
			t.Errorf("got %d %s", a.status, a.body)
		}
	}
	w.must(ann, "CreatePolicyVersion", "PolicyArn", other, "PolicyDocument", allow("*", "*"), "SetAsDefault", "true")
}

// TestTemporaryAdministratorCannotRemoveOwnDeny has an administrator for two hours take from herself what denies.
func TestTemporaryAdministratorCannotRemoveOwnDeny(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	frozen := w.must(w.root, "CreatePolicy", "PolicyName", "frozen", "PolicyDocument", deny("s3:Put*", "*")).text("Arn")
	w.must(w.root, "CreateGroup", "GroupName", "guests")
	w.must(w.root, "PutGroupPolicy", "GroupName", "guests", "PolicyName", "p", "PolicyDocument", deny("s3:Delete*", "*"))
	ann := w.user("ann", deny("s3:GetObject", "*"), allow("s3:*", "*"))
	w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", frozen)
	w.must(w.root, "AddUserToGroup", "UserName", "ann", "GroupName", "guests")
	w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", administratorARN, "Expires", at(2))
	w.user("bob", deny("s3:*", "*"))
	for name, a := range map[string]answer{
		"an inline policy":              w.call(ann, "DeleteUserPolicy", "UserName", "ann", "PolicyName", "p0"),
		"an inline policy, replaced":    w.call(ann, "PutUserPolicy", "UserName", "ann", "PolicyName", "p0", "PolicyDocument", deny("s3:GetObject", "arn:aws:s3:::none/*")),
		"a managed policy":              w.call(ann, "DetachUserPolicy", "UserName", "ann", "PolicyArn", frozen),
		"a managed policy, for all":     w.json(ann, "POST", "/v1/policies/detach", `{"policy":"`+frozen+`"}`),
		"a managed policy, by MinIO":    w.admin(ann, "POST", "idp/builtin/policy/detach", object{"policies": []string{"frozen"}, "user": "ann"}),
		"a group":                       w.call(ann, "RemoveUserFromGroup", "UserName", "ann", "GroupName", "guests"),
		"a group, emptied":              w.json(ann, "DELETE", "/v1/groups/guests/members", ""),
		"the policy of a group":         w.call(ann, "DeleteGroupPolicy", "GroupName", "guests", "PolicyName", "p"),
		"a managed policy, rewritten":   w.call(ann, "CreatePolicyVersion", "PolicyArn", frozen, "PolicyDocument", deny("s3:Put*", "arn:aws:s3:::none/*"), "SetAsDefault", "true"),
		"the policy of a group, pruned": w.json(ann, "DELETE", "/v1/groups/guests?cascade=true", ""),
	} {
		if a.status != 403 || !strings.Contains(a.message, "cannot remove a Deny that applies to you") {
			t.Errorf("%s: got %d %s", name, a.status, a.body)
		}
	}
	w.must(ann, "DeleteUserPolicy", "UserName", "bob", "PolicyName", "p0")
	w.must(ann, "DeleteUserPolicy", "UserName", "ann", "PolicyName", "p1")
	w.must(w.root, "DetachUserPolicy", "UserName", "ann", "PolicyArn", frozen)
}

// TestABoundaryKeepsLastingAdministratorsFromBeingMade: who manages users for a time can make another administrator who
// stays one, unless the policy is for users with a boundary alone.
func TestABoundaryKeepsLastingAdministratorsFromBeingMade(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	limit := w.must(w.root, "CreatePolicy", "PolicyName", "limit", "PolicyDocument", allow("s3:*", "*")).text("Arn")
	delegate := w.must(w.root, "CreatePolicy", "PolicyName", "delegate", "PolicyDocument", `{"Version":"2012-10-17","Statement":[
		{"Effect":"Allow","Action":["iam:CreateUser","iam:AttachUserPolicy"],"Resource":"arn:aws:iam::000000000000:user/team/*","Condition":{"StringEquals":{"iam:PermissionsBoundary":"`+limit+`"}}},
		{"Effect":"Allow","Action":"iam:*AccessKey*","Resource":"arn:aws:iam::000000000000:user/team/*"}]}`).text("Arn")
	for _, row := range []struct {
		name, policy string
		boundary     []string
		makes        int
		administers  int
	}{
		{"all", administratorARN, nil, 200, 200},
		{"none", delegate, nil, 403, 0},
		{"bound", delegate, []string{"PermissionsBoundary", limit}, 200, 403},
	} {
		by, other := w.user("by-"+row.name), "made-by-"+row.name
		w.must(w.root, "AttachUserPolicy", "PolicyArn", row.policy, "UserName", "by-"+row.name, "Expires", at(2))
		if a := w.call(by, "CreateUser", append([]string{"UserName", other, "Path", "/team/"}, row.boundary...)...); a.status != row.makes {
			t.Errorf("%s: a new user gets %d %s", row.name, a.status, a.body)
		}
		if row.makes != 200 {
			continue
		}
		w.must(by, "AttachUserPolicy", "UserName", other, "PolicyArn", administratorARN)
		key := w.must(by, "CreateAccessKey", "UserName", other)
		if row.boundary != nil {
			w.want(w.call(by, "DeleteUserPermissionsBoundary", "UserName", other), 403, "AccessDenied")
		}
		made := credentials{key.text("AccessKeyId"), key.text("SecretAccessKey"), ""}
		if a := w.call(made, "ListUsers"); a.status != row.administers {
			t.Errorf("%s: the new user lists users with %d, want %d", row.name, a.status, row.administers)
		}
	}
}

// TestToolsLiftNoEnd repeats what clients repeat that know of no ends.
func TestToolsLiftNoEnd(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	w.user("ann")
	w.must(w.root, "CreateGroup", "GroupName", "ops")
	attached := []string{"UserName", "ann", "PolicyArn", home + "policy/readonly"}
	joined := []string{"UserName", "ann", "GroupName", "ops"}
	w.must(w.root, "AttachUserPolicy", append(attached, "Expires", at(2))...)
	w.must(w.root, "AddUserToGroup", append(joined, "Expires", at(1))...)
	w.must(w.root, "AttachUserPolicy", attached...)
	w.must(w.root, "AddUserToGroup", joined...)
	w.admin(w.root, "POST", "idp/builtin/policy/attach", object{"policies": []string{"readonly"}, "user": "ann"})
	for call, want := range map[string]string{"ListAttachedUserPolicies": at(2), "ListGroupsForUser": at(1)} {
		if got := w.must(w.root, call, "UserName", "ann").text("Expires"); got != want {
			t.Errorf("%s says %q, want %s", call, got, want)
		}
	}
	if got := w.must(w.root, "GetGroup", "GroupName", "ops").text("Expires"); got != at(1) {
		t.Errorf("GetGroup says %q", got)
	}
	shown := w.mustJSON(w.root, "GET", "/v1/users/ann/permissions", "")["permissions"].([]any)
	if got := shown[0].(map[string]any)["expires"]; got != at(2) {
		t.Errorf("the permissions say %v", shown)
	}
	w.must(w.root, "AttachUserPolicy", append(attached, "Expires", "never")...)
	if got := w.must(w.root, "ListAttachedUserPolicies", "UserName", "ann").text("Expires"); got != "" {
		t.Errorf("never is %q", got)
	}
	for _, wrong := range []string{"tomorrow", "2026-01-01T00:00:00Z", "0", "99999-01-01T00:00:00Z"} {
		w.want(w.call(w.root, "AttachUserPolicy", append(attached, "Expires", wrong)...), 400, "ValidationError")
	}
}

// TestImportsLiftNoEnd takes users over again from systems that know of no ends.
func TestImportsLiftNoEnd(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"minio:site", "aws:000000000000", "csv:users"} {
		w, at := newTemporary(t)
		d := portable.Document{Source: source, Groups: []portable.Group{{Name: "ops"}}, Users: []portable.User{{Name: "ann", Groups: []string{"ops"}, Policies: []string{"p"}}},
			Policies: []portable.Policy{{Name: "p", Document: portable.Text(allow("s3:*", "*"))}}}
		_, a := w.imported(w.root, false, d)
		w.want(a, 200, "")
		w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/p", "Expires", at(2))
		w.must(w.root, "AddUserToGroup", "UserName", "ann", "GroupName", "ops", "Expires", at(2))
		for range 2 {
			_, a := w.imported(w.root, false, d)
			w.want(a, 200, "")
			for _, list := range []string{"ListAttachedUserPolicies", "ListGroupsForUser"} {
				if got := w.must(w.root, list, "UserName", "ann").text("Expires"); got != at(2) {
					t.Errorf("%s: then %s says %q, want %s", source, list, got, at(2))
				}
			}
			w.pass(3 * time.Hour)
		}
	}
}

// TestMinIOKnowsWhatHasEnded attaches a policy that has ended, enables a group and removes it as clients of MinIO do.
func TestMinIOKnowsWhatHasEnded(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w, at := newTemporary(t)
	ann := w.user("ann")
	attach := func() answer {
		return w.admin(w.root, "POST", "idp/builtin/policy/attach", object{"policies": []string{"auditor"}, "user": "ann"})
	}
	w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", "arn:aws:iam::aws:policy/auditor", "Expires", at(2))
	w.want(attach(), 400, "XMinioAdminPolicyChangeAlreadyApplied")
	w.pass(3 * time.Hour)
	w.want(w.call(ann, "ListUsers"), 403, "AccessDenied")
	w.want(attach(), 200, "")
	w.must(ann, "ListUsers")

	w.must(w.root, "CreateGroup", "GroupName", "ops")
	status := func() any { return w.admins(w.root, "GET", "group?group=ops", nil)["status"] }
	w.want(w.admin(w.root, "PUT", "set-group-status?group=ops&status=disabled", nil), 200, "")
	w.must(w.root, "AttachGroupPolicy", "GroupName", "ops", "PolicyArn", home+"policy/minio-disabled-group", "Expires", at(4))
	w.pass(3 * time.Hour)
	if got := status(); got != "disabled" { // what a policy denies has no end
		t.Errorf("the group is %v", got)
	}
	w.want(w.admin(w.root, "PUT", "set-group-status?group=ops&status=enabled", nil), 200, "")
	if got := status(); got != "enabled" {
		t.Errorf("then the group is %v", got)
	}

	w.must(w.root, "AttachGroupPolicy", "GroupName", "ops", "PolicyArn", home+"policy/readonly", "Expires", at(8))
	w.want(w.admin(w.root, "PUT", "update-group-members", object{"group": "ops", "members": []string{}, "isRemove": true}), 200, "")
}

// TestEndsTravel exports what ends and imports it into another store, and again, which changes nothing.
func TestEndsTravel(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	w.user("ann")
	w.must(w.root, "CreateGroup", "GroupName", "ops")
	w.must(w.root, "CreateRole", "RoleName", "deploy", "AssumeRolePolicyDocument", trustRoot)
	w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/readonly", "Expires", at(2))
	w.must(w.root, "AttachGroupPolicy", "GroupName", "ops", "PolicyArn", home+"policy/readonly", "Expires", at(3))
	w.must(w.root, "AttachRolePolicy", "RoleName", "deploy", "PolicyArn", home+"policy/readonly", "Expires", at(4))
	w.must(w.root, "AddUserToGroup", "UserName", "ann", "GroupName", "ops", "Expires", at(1))
	exported := w.json(w.root, "GET", "/v1/export", "")
	document, _, _ := strings.Cut(exported.body, `,"index":`)
	other, _ := newTemporary(t)
	for round, want := range []int{3, 0} {
		plan := other.mustJSON(other.root, "POST", "/v1/import", document+"}")
		changed := 0
		for _, item := range plan["items"].([]any) {
			if item.(map[string]any)["action"] != portable.Same {
				changed++
			}
		}
		if changed != want {
			t.Errorf("import %d changed %d identities, want %d: %v", round+1, changed, want, plan)
		}
	}
	again := other.json(other.root, "GET", "/v1/export", "")
	for _, text := range []string{"readonly until " + at(2), "readonly until " + at(3), "readonly until " + at(4), "ops until " + at(1)} {
		if !strings.Contains(exported.body, text) || !strings.Contains(again.body, text) {
			t.Errorf("%q is not in %s, or not in %s", text, exported.body, again.body)
		}
	}
	_, a := other.imported(other.root, false, portable.Document{Users: []portable.User{{Name: "bob", Policies: []string{"readonly until friday"}}}})
	other.want(a, 400, "ValidationError")
}

// TestADocumentLiftsNoEndUnlessItSaysSo applies one again after an end was set by hand, before and after that end.
func TestADocumentLiftsNoEndUnlessItSaysSo(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"", portable.SetSource("identities")} {
		w, at := newTemporary(t)
		w.must(w.root, "CreateGroup", "GroupName", "ops")
		apply := func(policy, group string) string {
			d := portable.Document{Source: source, Users: []portable.User{{Name: "ann", Policies: []string{policy}, Groups: []string{group}}}}
			body, _ := json.Marshal(object{"format": portable.Format, "source": source, "exact": source != "", "users": d.Users})
			plan := w.json(w.root, "POST", "/v1/import", string(body))
			w.want(plan, 200, "")
			return plan.body
		}
		ends := func() [2]iam.Time {
			u, _ := w.store.View().User(account, "ann")
			return [2]iam.Time{iam.ExpiresOf(u.AttachedUntil, home+"policy/readonly"), iam.ExpiresOf(u.GroupsUntil, "ops")}
		}
		apply("readonly", "ops")
		w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/readonly", "Expires", at(2))
		w.must(w.root, "AddUserToGroup", "UserName", "ann", "GroupName", "ops", "Expires", at(2))
		set := ends()
		for range 2 {
			if said := apply("readonly", "ops"); ends() != set || set[0] == 0 || set[1] == 0 || !strings.Contains(said, "readonly until never") {
				t.Errorf("%q: at %s the ends are %v, before %v: %s", source, w.now(), ends(), set, said)
			}
			w.pass(3 * time.Hour)
		}
		apply("readonly until never", "ops until never")
		if ends() != [2]iam.Time{} {
			t.Errorf("%q: the ends are still %v", source, ends())
		}
	}
}

// TestAccessShowsWhoHasItNow asks who can access a bucket before and after an end.
func TestAccessShowsWhoHasItNow(t *testing.T) {
	t.Parallel()
	w, at := newTemporary(t)
	w.user("ann")
	w.must(w.root, "AttachUserPolicy", "UserName", "ann", "PolicyArn", home+"policy/readonly", "Expires", at(1))
	grant := strings.Replace(allow("s3:PutObject", "arn:aws:s3:::photos/*"), `"Effect"`, fmt.Sprintf(`"Condition":{"DateLessThan":{"aws:CurrentTime":%q}},"Effect"`, at(1)), 1)
	w.must(w.root, "PutUserPolicy", "UserName", "ann", "PolicyName", "grant", "PolicyDocument", grant)
	for _, want := range []bool{true, false} {
		all, _ := w.accessTo("photos", 100)
		if _, found := all["user ann"]; found != want {
			t.Errorf("at %s, who can access photos: %v", w.now(), all)
		}
		w.pass(time.Hour)
	}
}
