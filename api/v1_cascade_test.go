package api

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/tier"
)

func TestAGroupGoesWithItsMembersAndPolicies(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.must(w.root, "PutGroupPolicy", "GroupName", "staff", "PolicyName", "p", "PolicyDocument", allow("s3:*", "*"))
	w.must(w.root, "AttachGroupPolicy", "GroupName", "staff", "PolicyArn", "arn:aws:iam::000000000000:policy/readonly")
	w.members("staff", 5)
	w.want(w.json(w.root, "DELETE", "/v1/groups/staff", ""), 409, "DeleteConflict")
	w.want(w.json(w.user("half", allow("iam:DeleteGroup", "*")), "DELETE", "/v1/groups/staff?cascade=true", ""), 403, "AccessDenied")
	w.mustJSON(w.root, "DELETE", "/v1/groups/staff?cascade=true", "")
	w.want(w.call(w.root, "GetGroup", "GroupName", "staff"), 404, "NoSuchEntity")
	w.must(w.root, "GetUser", "UserName", "u0")
}

func TestARoleGoesWithItsPoliciesOrNotAtAll(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateRole", "RoleName", "backup", "AssumeRolePolicyDocument", trustRoot)
	w.must(w.root, "PutRolePolicy", "RoleName", "backup", "PolicyName", "p", "PolicyDocument", allow("s3:*", "*"))
	w.must(w.root, "AttachRolePolicy", "RoleName", "backup", "PolicyArn", string(readonly))
	w.must(w.root, "CreateInstanceProfile", "InstanceProfileName", "host")
	w.must(w.root, "AddRoleToInstanceProfile", "InstanceProfileName", "host", "RoleName", "backup")
	w.want(w.json(w.root, "DELETE", "/v1/roles/backup", ""), 409, "DeleteConflict")
	w.want(w.json(w.user("half", allow("iam:DeleteRole", "*")), "DELETE", "/v1/roles/backup?cascade=true", ""), 403, "AccessDenied")
	w.want(w.json(w.root, "DELETE", "/v1/roles/backup?cascade=true", ""), 409, "DeleteConflict")
	w.must(w.root, "GetRolePolicy", "RoleName", "backup", "PolicyName", "p")
	if kept := w.must(w.root, "ListAttachedRolePolicies", "RoleName", "backup").text("PolicyName"); kept != "readonly" {
		t.Errorf("the role that stays has lost its policy: %q", kept)
	}
	w.must(w.root, "RemoveRoleFromInstanceProfile", "InstanceProfileName", "host", "RoleName", "backup")
	w.mustJSON(w.root, "DELETE", "/v1/roles/backup?cascade=true", "")
	w.want(w.call(w.root, "GetRole", "RoleName", "backup"), 404, "NoSuchEntity")
}

// TestAUserGoesUnlessAPartOfItIsDenied: the permission to delete users is enough for all that they have.
func TestAUserGoesUnlessAPartOfItIsDenied(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.members("staff", 1)
	w.must(w.root, "PutUserPolicy", "UserName", "u0", "PolicyName", "p", "PolicyDocument", allow("s3:*", "*"))
	w.must(w.root, "CreateAccessKey", "UserName", "u0")
	w.must(w.root, "CreateGroup", "GroupName", "guests")
	w.must(w.root, "TagUser", "UserName", "u0", "Tags.member.1.Key", "kept", "Tags.member.1.Value", "yes")
	w.propose(iam.AddUserToGroup{User: iam.Ref{Account: account, Kind: iam.KindUser, Name: "u0"}, Group: iam.Ref{Account: account, Kind: iam.KindGroup, Name: "guests"}, SetExpires: true, Expires: iam.At(w.now().Add(time.Hour))})
	w.propose(iam.CreateServiceAccount{ServiceAccount: iam.ServiceAccount{Key: "AKIASERVICE1", Account: account, Parent: "u0"}, Key: iam.AccessKey{ID: "AKIASERVICE1", Secret: iam.Sealed("s"), Owner: iam.Ref{Account: account, Kind: iam.KindServiceAccount, Name: "AKIASERVICE1"}}})
	for i, denied := range []string{
		`"iam:DeleteAccessKey","Resource":"*"`, `"iam:DeleteUserPolicy","Resource":"*"`, `"iam:DetachUserPolicy","Resource":"*"`, `"doorward:DeleteServiceAccount","Resource":"*"`,
		`"iam:RemoveUserFromGroup","Resource":"arn:aws:iam::000000000000:group/staff"`, `"iam:RemoveUserFromGroup","Resource":"arn:aws:iam::000000000000:group/guests"`,
		`"iam:DeleteAccessKey","Resource":"*","Condition":{"StringEquals":{"aws:ResourceTag/kept":"yes"}}`,
	} {
		deny := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"},{"Effect":"Deny","Action":` + denied + `}]}`
		w.want(w.json(w.user(fmt.Sprint("but", i), deny), "DELETE", "/v1/users/u0?cascade=true", ""), 403, "AccessDenied")
	}
	other := `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"},{"Effect":"Deny","Action":"iam:DeleteAccessKey","Resource":"*","Condition":{"StringNotEquals":{"aws:ResourceTag/kept":"yes"}}}]}`
	w.want(w.json(w.user("other", other), "DELETE", "/v1/users/but0?cascade=true", ""), 403, "AccessDenied")
	w.mustJSON(w.user("clerk", allow("iam:DeleteUser", "*")), "DELETE", "/v1/users/u0?cascade=true", "")
	w.want(w.call(w.root, "GetUser", "UserName", "u0"), 404, "NoSuchEntity")
}

// members adds users to a group, which also have the policy readonly.
func (w *world) members(group string, n int) {
	w.repeat(n, func(i int) iam.Command {
		return iam.CreateUser{User: iam.User{
			Account: account, Name: fmt.Sprint("u", i), Path: "/", ID: iam.UniqueID(fmt.Sprintf("AIDA%017d", i)), Groups: []string{group}, Attached: []iam.ARN{readonly},
		}}
	})
}

// repeat has many commands applied, as many at once as fit into an entry of the log.
func (w *world) repeat(n int, command func(i int) iam.Command) {
	var batch iam.Batch
	for i := range n {
		if batch.Commands = append(batch.Commands, command(i)); len(batch.Commands) == 2000 || i == n-1 {
			w.propose(batch)
			batch.Commands = nil
		}
	}
}

const readonly = iam.ARN("arn:aws:iam::000000000000:policy/readonly")

// TestManyAreChangedAtOnce: what the groups and policies of large sites need is one change in the log.
func TestManyAreChangedAtOnce(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w := newWorld(t)
	w.must(w.root, "CreateGroup", "GroupName", "people")
	const many = 10_001
	w.members("people", many)
	for _, row := range []struct{ name, method, path, body, want string }{
		{"a group is renamed", "POST", "/?Action=UpdateGroup&Version=2010-05-08&GroupName=people&NewGroupName=staff", "", ""},
		{"a policy is detached from everybody", "POST", "/v1/policies/detach", `{"policy":"` + string(readonly) + `"}`, `"detached":10001`},
		{"a group is emptied", "DELETE", "/v1/groups/staff/members", "", `"removed":10001`},
	} {
		before := w.store.index
		got := w.json(w.root, row.method, row.path, row.body)
		if got.status != 200 || !strings.Contains(got.body, row.want) {
			t.Errorf("%s: answered %d %s", row.name, got.status, got.body)
		}
		if took := w.store.index - before; took != 1 {
			t.Errorf("%s: took %d entries of the log", row.name, took)
		}
	}
	w.mustJSON(w.root, "DELETE", "/v1/groups/staff", "")
}

func TestAPolicyIsDetachedFromEverybody(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const reports = "arn:aws:iam::000000000000:policy/ci/reports"
	w.must(w.root, "CreatePolicy", "PolicyName", "reports", "Path", "/ci/", "PolicyDocument", allow("s3:GetObject", "*"))
	w.must(w.root, "CreatePolicyVersion", "PolicyArn", reports, "PolicyDocument", allow("s3:*", "*"))
	w.must(w.root, "CreateGroup", "GroupName", "staff")
	w.must(w.root, "AttachGroupPolicy", "GroupName", "staff", "PolicyArn", reports)
	w.user("alice")
	w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", reports)
	w.must(w.root, "PutUserPermissionsBoundary", "UserName", "alice", "PermissionsBoundary", reports)
	w.want(w.json(w.root, "DELETE", "/v1/policies/reports?cascade=true", ""), 409, "DeleteConflict")
	w.must(w.root, "DeleteUserPermissionsBoundary", "UserName", "alice")
	w.want(w.json(w.root, "DELETE", "/v1/policies/reports", ""), 409, "DeleteConflict")
	w.want(w.json(w.user("half", allow("iam:DeletePolicy iam:DetachUserPolicy", "*")), "DELETE", "/v1/policies/reports?cascade=true", ""), 403, "AccessDenied")
	w.mustJSON(w.root, "DELETE", "/v1/policies/reports?cascade=true", "")
	w.want(w.call(w.root, "GetPolicy", "PolicyArn", reports), 404, "NoSuchEntity")
	w.want(w.json(w.root, "DELETE", "/v1/policies/readonly?cascade=true", ""), 400, "UnmodifiableEntity")
}

// TestAPolicyIsDetachedFromThoseAloneWhoWereAskedAbout has somebody get the policy just before it is detached
// from everybody, by a caller who may not take it from them.
func TestAPolicyIsDetachedFromThoseAloneWhoWereAskedAbout(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.user("alice")
	w.user("boss")
	w.must(w.root, "AttachUserPolicy", "UserName", "alice", "PolicyArn", string(readonly))
	limited := w.user("limited", allow("iam:ListEntitiesForPolicy", "*"), allow("iam:DetachUserPolicy", "arn:aws:iam::000000000000:user/alice"))
	w.store.gate = func() {
		w.store.gate = nil
		w.propose(iam.AttachPolicy{To: iam.Ref{Account: account, Kind: iam.KindUser, Name: "boss"}, Policy: readonly})
	}
	w.want(w.json(limited, "POST", "/v1/policies/detach", `{"policy":"`+string(readonly)+`"}`), 403, "AccessDenied")
	if left := w.must(w.root, "ListEntitiesForPolicy", "PolicyArn", string(readonly)).texts("UserName"); !slices.Contains(left, "boss") {
		t.Errorf("%q have the policy", left)
	}
}
