package api

import (
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/minio"
	"github.com/doorward/doorward/internal/tier"
)

// minioRow is a call of MinIO's admin API.
type minioRow struct {
	call string
	body any
	// needs are the permissions of the IAM calls that do the same, each with what it is about; "*" without.
	needs string
}

// minioMatrix has every call, in an order in which each finds what it is about. KEY is a service account of alice, and
// SESSION a temporary credential.
var minioMatrix = []minioRow{
	{"PUT add-user?accessKey=bob", object{"secretKey": "Bob-secret-22"}, "iam:CreateUser@user/bob iam:CreateAccessKey@user/bob"},
	{"PUT add-user?accessKey=carol", object{"secretKey": "Carol-secret-3", "status": "disabled"}, "iam:CreateUser@user/carol iam:CreateAccessKey@user/carol iam:UpdateUser@user/carol"},
	{"PUT add-user?accessKey=alice", object{"secretKey": "Alice-secret-2"}, "iam:CreateAccessKey@user/alice"},
	{"GET list-users", nil, "iam:GetAccountAuthorizationDetails"},
	{"GET user-info?accessKey=alice", nil, "iam:GetUser@user/alice iam:ListGroupsForUser@user/alice iam:ListAttachedUserPolicies@user/alice"},
	{"PUT add-canned-policy?name=inbox", logsPolicy, "iam:CreatePolicy@policy/inbox"},
	{"PUT add-canned-policy?name=logs", strings.Replace(logsPolicy, "Get", "Put", 1), "iam:CreatePolicyVersion@policy/logs"},
	{"GET info-canned-policy?name=logs&v=2", nil, "iam:GetPolicy@policy/logs iam:GetPolicyVersion@policy/logs"},
	{"GET list-canned-policies", nil, "iam:GetAccountAuthorizationDetails"},
	{"POST idp/builtin/policy/attach", object{"policies": []string{"logs"}, "user": "alice"}, "iam:AttachUserPolicy@user/alice"},
	{"POST idp/builtin/policy/attach", object{"policies": []string{"logs"}, "group": "devs"}, "iam:AttachGroupPolicy@group/devs"},
	{"GET idp/builtin/policy-entities", nil, "iam:GetAccountAuthorizationDetails"},
	{"POST idp/builtin/policy/detach", object{"policies": []string{"logs"}, "user": "alice"}, "iam:DetachUserPolicy@user/alice"},
	{"PUT set-user-or-group-policy?userOrGroup=devs&isGroup=true&policyName=inbox", nil, "iam:AttachGroupPolicy@group/devs iam:DetachGroupPolicy@group/devs iam:ListAttachedGroupPolicies@group/devs"},
	{"PUT set-group-status?group=devs&status=disabled", nil, "iam:AttachGroupPolicy@group/devs iam:CreatePolicy@policy/minio-disabled-group"},
	{"PUT set-group-status?group=devs&status=enabled", nil, "iam:DetachGroupPolicy@group/devs"},
	{"PUT update-group-members", object{"group": "devs", "members": []string{"alice"}}, "iam:AddUserToGroup@group/devs"},
	{"GET group?group=devs", nil, "iam:GetGroup@group/devs iam:ListAttachedGroupPolicies@group/devs"},
	{"PUT update-group-members", object{"group": "devs", "members": []string{"alice"}, "isRemove": true}, "iam:RemoveUserFromGroup@group/devs"},
	{"PUT update-group-members", object{"group": "devs"}, "iam:CreateGroup@group/devs"},
	{"PUT update-group-members", object{"group": "devs", "isRemove": true}, "iam:DeleteGroup@group/devs iam:DetachGroupPolicy@group/devs"},
	{"PUT update-group-members", object{"group": "empty"}, "iam:CreateGroup@group/empty"},
	{"GET groups", nil, "iam:ListGroups"},
	{"DELETE remove-canned-policy?name=logs", nil, "iam:DeletePolicy@policy/logs iam:DeletePolicyVersion@policy/logs"},
	{"PUT add-service-account", object{"targetUser": "alice"}, "doorward:CreateServiceAccount@user/alice iam:CreateAccessKey@user/alice"},
	{"POST update-service-account?accessKey=KEY", object{"newStatus": "off"}, "doorward:UpdateServiceAccount@user/alice"},
	{"POST update-service-account?accessKey=KEY", object{"newStatus": "on"}, "doorward:UpdateServiceAccount@user/alice iam:CreateAccessKey@user/alice"},
	{"GET info-service-account?accessKey=KEY", nil, "doorward:GetServiceAccount@user/alice"},
	{"GET info-access-key?accessKey=KEY", nil, "doorward:GetServiceAccount@user/alice"},
	{"GET list-service-accounts?user=alice", nil, "doorward:ListServiceAccounts@user/alice"},
	{"GET list-access-keys-bulk?all=true&listType=all", nil, "doorward:ListServiceAccounts"},
	{"DELETE delete-service-account?accessKey=KEY", nil, "doorward:DeleteServiceAccount@user/alice"},
	{"GET temporary-account-info?accessKey=SESSION", nil, "doorward:ListSessions@user/alice"},
	{"PUT set-user-status?accessKey=alice&status=disabled", nil, "iam:UpdateUser@user/alice"},
	{"PUT set-user-status?accessKey=alice&status=enabled", nil, "iam:UpdateUser@user/alice"},
	{"POST revoke-tokens/builtin?user=alice&fullRevoke=true&tokenRevokeType=", nil, "doorward:RevokeSessions@user/alice"},
	{"PUT set-bucket-quota?bucket=photos", object{"quota": 5000, "size": 5000, "quotatype": "hard"}, "doorward:GetBucket@photos doorward:SetLimits@photos"},
	{"GET get-bucket-quota?bucket=photos", nil, "doorward:GetBucket@photos"},
	{"DELETE remove-user?accessKey=alice", nil, "iam:DeleteUser@user/alice"},
	{"GET info", nil, ""},
	{"GET accountinfo", nil, ""},
}

// statements are those that allow or deny what a need says.
func (r *minioRow) statements(effect string) (all []string) {
	for need := range strings.FieldsSeq(r.needs) {
		action, about, _ := strings.Cut(need, "@")
		switch {
		case about == "":
			about = "*"
		case strings.Contains(about, "/"):
			about = "arn:aws:iam::" + string(account) + ":" + about
		default:
			about = "arn:aws:s3:::" + about
		}
		all = append(all, `{"Effect":"`+effect+`","Action":"`+action+`","Resource":"`+about+`"}`)
	}
	return all
}

// TestMinIOsCallsKeepIAMsLaws makes each call of MinIO's admin API as those who may not make the IAM call that does the
// same, who look at the same name from another account, or whose credentials have ended; and then with just its permissions.
func TestMinIOsCallsKeepIAMsLaws(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	w, _ := audited(t)
	w.mustJSON(w.root, "PATCH", "/v1/settings", `{"manage_service_accounts":true}`)
	alice, chief, gone := w.user("alice"), w.user("chief", allow("*", "*")), w.user("gone", allow("*", "*"))
	nobody := w.user("nobody", allow("admin:* s3:*", "*"))
	w.mustJSON(w.root, "PUT", "/v1/buckets/photos", `{"account":"`+string(account)+`"}`)
	w.must(w.root, "CreateGroup", "GroupName", "devs")
	w.must(w.root, "CreatePolicy", "PolicyName", "logs", "PolicyDocument", strings.Replace(logsPolicy, "logs", "planted", 1))
	key := w.mustJSON(w.root, "POST", "/v1/service-accounts", `{"user":"alice","description":"planted"}`)["access_key_id"].(string)
	names := strings.NewReplacer("KEY", key, "SESSION", sessionOf(w.must(alice, "AssumeRole")).id)
	ended := sessionOf(w.must(gone, "AssumeRole"))
	w.must(w.root, "UpdateAccessKey", "UserName", "gone", "AccessKeyId", gone.id, "Status", "Inactive")
	w.mustJSON(w.root, "POST", "/v1/sessions/revoke", `{"user":"gone"}`)
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	tenant := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}

	// as is a session of the chief that may do what the statements say.
	as := func(statements ...string) credentials {
		return sessionOf(w.must(chief, "AssumeRole", "Policy", `{"Version":"2012-10-17","Statement":[`+strings.Join(statements, ",")+`]}`))
	}
	content := func() string {
		all := ""
		for _, path := range []string{"/v1/export", "/v1/service-accounts?all=true", "/v1/users", "/v1/buckets/photos"} {
			all += w.json(w.root, "GET", path, "").body
		}
		return index.ReplaceAllString(all, "")
	}
	asked := map[string]bool{}
	for _, row := range minioMatrix {
		method, call, _ := strings.Cut(names.Replace(row.call), " ")
		name, query, _ := strings.Cut(call, "?")
		asked[method+" "+name] = true
		refused := func(who string, c credentials) {
			t.Helper()
			if a := w.admin(c, method, call, row.body); a.status != 403 && a.status != 404 {
				t.Errorf("%s by %s: %d %s", row.call, who, a.status, a.body)
			}
		}
		was := content()
		refused("somebody with a disabled key", gone)
		refused("somebody with a revoked session", ended)
		if row.needs != "" {
			refused("somebody who may not", nobody)
		}
		for _, deny := range row.statements("Deny") {
			refused("an administrator with "+deny, as(`{"Effect":"Allow","Action":"*","Resource":"*"}`, deny))
		}
		if a := w.admin(tenant, method, call, row.body); strings.Contains(a.body, "planted") {
			t.Errorf("%s tells another account %s", row.call, a.body)
		}
		if is := content(); is != was {
			t.Errorf("%s by those who may not changed\n%s\nto\n%s", row.call, was, is)
		}
		exact := as(append(row.statements("Allow"), `{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}`)...)
		if a := w.admin(exact, method, call, row.body); a.status >= 300 {
			t.Errorf("%s with %s: %d %s", row.call, row.needs, a.status, a.body)
		}
		w.isRecorded(exact, method+" /minio/admin/"+name, query)
	}
	for _, c := range minio.Calls {
		if !asked[c.Name] {
			t.Errorf("%s is not in the table", c.Name)
		}
	}
}

// index is the log index in answers, which every change moves.
var index = regexp.MustCompile(`"index":[0-9"]+`)

// isRecorded looks for the only call of somebody in the audit log, with what it asked for.
func (w *world) isRecorded(by credentials, action, query string) {
	w.t.Helper()
	log := w.server.node.Audit
	if err := log.Flush(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	newest, _ := log.Head()
	entries, err := log.Read(newest-min(newest, 50), 50)
	if err != nil {
		w.t.Fatal(err)
	}
	var last audit.Record
	for n := 0; n < len(entries) && string(last.AccessKey) != by.id; n++ {
		last = audit.Record{}
		if err := json.Unmarshal(entries[n].Record, &last); err != nil {
			w.t.Fatal(err)
		}
	}
	if last.Action != action || string(last.AccessKey) != by.id || last.Outcome != "ok" {
		w.t.Errorf("%s is recorded as %+v", action, last)
	}
	values, err := url.ParseQuery(query)
	if err != nil {
		w.t.Fatal(err)
	}
	for name, value := range values {
		if slices.Contains(minio.Fields, name) && last.Parameters[name] != value[0] {
			w.t.Errorf("%s is recorded without %s: %+v", action, name, last)
		}
	}
}
