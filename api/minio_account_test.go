package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

// TestAccountInfoTellsWhatEachCallerMayDo asks the call by which MinIO's consoles begin. A bucket is written with r if its
// objects may be read or listed, w if they may be written, and its size.
func TestAccountInfoTellsWhatEachCallerMayDo(t *testing.T) {
	t.Parallel()
	measured := map[string]iam.Stored{"photos": {Account: account, Bytes: 5000, Objects: 3}, "diary": {Account: "999999999999", Bytes: 7}}
	w := newWorldAs(t, call.Config{Stored: func(bucket string) (iam.Stored, bool) { m, known := measured[bucket]; return m, known }})
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	tenant := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	for bucket, owner := range map[string]string{"photos": string(account), "diary": string(account), "lab": "physics"} {
		w.mustJSON(w.root, "PUT", "/v1/buckets/"+bucket, `{"account":"`+owner+`"}`)
	}
	const all = `{"Effect":"Allow","Action":"s3:*","Resource":"*"}`
	policy := func(statements ...string) string {
		return `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
	}
	chief := w.user("chief", policy(all))
	narrow := w.mustJSON(chief, "POST", "/v1/service-accounts", fmt.Sprintf(`{"policy":%q}`, policy(
		`{"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"}`, `{"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::photos"}`)))
	const list = `{"Effect":"Allow","Action":"s3:ListAllMyBuckets","Resource":"*"}`
	for _, row := range []struct {
		who  string
		as   credentials
		want string
	}{
		{"the root user", w.root, "diary rw 0, photos rw 5000"},
		{"a user who may do everything", chief, "diary rw 0, photos rw 5000"},
		{"a user who may read one bucket, and not list it", w.user("reader", policy(list, `{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::photos/*"}`)), "photos r 0"},
		{"a user who may write", w.user("writer", policy(list, `{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::photos/*"}`)), "photos w 0"},
		{"a user who may list a folder", w.user("lister", policy(list, `{"Effect":"Allow","Action":"s3:ListBucket","Resource":"arn:aws:s3:::photos","Condition":{"StringLike":{"s3:prefix":"2026/*"}}}`)), "photos r 0"},
		{"a user with a Deny of one bucket", w.user("denied", policy(all, `{"Effect":"Deny","Action":"s3:*","Resource":["arn:aws:s3:::photos","arn:aws:s3:::photos/*"]}`)), "diary rw 0"},
		{"a user who may see no list of buckets", w.user("blind", policy(all, `{"Effect":"Deny","Action":"s3:ListAllMyBuckets","Resource":"*"}`)), ""},
		{"a user at another address than allowed", w.user("away", policy(all, `{"Effect":"Deny","Action":"*","Resource":"*","Condition":{"NotIpAddress":{"aws:SourceIp":"10.0.0.0/8"}}}`)), ""},
		{"a user without permissions", w.user("nobody"), ""},
		{"a service account with a policy of its own", credentials{narrow["access_key_id"].(string), narrow["secret_access_key"].(string), ""}, "photos r 5000"},
		{"a temporary credential with a session policy", sessionOf(w.must(chief, "AssumeRole", "Policy", policy(list, `{"Effect":"Allow","Action":"s3:PutObject","Resource":"arn:aws:s3:::diary/*"}`))), "diary w 0"},
		{"the root user of another account", tenant, "lab rw 0"},
	} {
		if got := w.bucketsInfo(row.as); got != row.want {
			t.Errorf("%s sees %q, want %q", row.who, got, row.want)
		}
	}
	w.sent = http.Header{call.AccountHeader: {"physics"}}
	if got := w.bucketsInfo(w.root); got != "lab rw 0" {
		t.Errorf("the operator in another account sees %q", got)
	}
}

func TestAccountInfoOmitsBucketsThatMayHaveLostTheirRecords(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Forked: func() iam.Time { return iam.At(time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC)) }})
	w.mustJSON(w.root, "PUT", "/v1/buckets/recorded", `{"account":"`+string(account)+`"}`)
	w.sent = http.Header{"X-Doorward-Buckets": {"older=2026-01-31T00:00:00Z,newer=2026-02-01T00:00:00Z,undated=,recorded=2026-03-01T00:00:00Z"}}
	if got, want := w.bucketsInfo(w.root), "newer rw 0, older rw 0, recorded rw 0, undated rw 0"; got != want {
		t.Errorf("without tenants: %q, want %q", got, want)
	}
	w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics"}`)
	if got, want := w.bucketsInfo(w.root), "older rw 0, recorded rw 0"; got != want {
		t.Errorf("with tenants: %q, want %q", got, want)
	}
}

func (w *world) bucketsInfo(c credentials) string {
	w.t.Helper()
	var all []string
	for _, b := range w.admins(c, "GET", "accountinfo", nil)["Buckets"].([]any) {
		bucket, access := b.(object), ""
		if bucket["access"].(object)["read"] == true {
			access += "r"
		}
		if bucket["access"].(object)["write"] == true {
			access += "w"
		}
		all = append(all, fmt.Sprint(bucket["name"], " ", access, " ", bucket["size"]))
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

// TestAccountInfoNamesTheAdministration that a caller may do, by which MinIO's consoles choose their pages. Nothing counts as used by that.
func TestAccountInfoNamesTheAdministration(t *testing.T) {
	t.Parallel()
	noted := &notes{}
	w := newWorldAs(t, call.Config{Activity: noted})
	const list = "iam:GetAccountAuthorizationDetails"
	chief := w.user("chief", allow("iam:* s3:*", "*"))
	narrow := w.mustJSON(chief, "POST", "/v1/service-accounts", fmt.Sprintf(`{"policy":%q}`, allow(list, "*")))
	rows := []struct {
		who  string
		as   credentials
		want string
	}{
		{"an administrator", chief, "admin:ListUsers admin:GetUser admin:CreateUser admin:EnableUser admin:DisableUser admin:DeleteUser admin:ListGroups admin:GetGroup " +
			"admin:AddUserToGroup admin:RemoveUserFromGroup admin:EnableGroup admin:DisableGroup admin:ListUserPolicies admin:GetPolicy admin:CreatePolicy " +
			"admin:DeletePolicy admin:AttachUserOrGroupPolicy"},
		{"its session", sessionOf(w.must(chief, "AssumeRole", "Policy", allow(list, "*"))), "admin:ListUsers admin:ListUserPolicies"},
		{"its service account", credentials{narrow["access_key_id"].(string), narrow["secret_access_key"].(string), ""}, "admin:ListUsers admin:ListUserPolicies"},
		{"somebody with a Deny", w.user("denied", allow("iam:GetPolicy*", "*"), deny("iam:GetPolicyVersion", "*")), ""},
		{"somebody who may for some users only", w.user("some", allow("iam:DeleteUser", "arn:aws:iam::*:user/team/*")), ""},
		{"somebody with MinIO's permissions", w.user("old", allow("admin:*", "*")), ""},
	}
	noted.all = nil
	for _, row := range rows {
		var named []string
		for _, st := range w.admins(row.as, "GET", "accountinfo", nil)["Policy"].(object)["Statement"].([]any) {
			if _, onBuckets := st.(object)["Resource"]; onBuckets {
				continue
			}
			for _, action := range st.(object)["Action"].([]any) {
				named = append(named, action.(string))
			}
		}
		if got := strings.Join(named, " "); got != row.want {
			t.Errorf("%s may %q, want %q", row.who, got, row.want)
		}
	}
	if len(noted.all) > 0 {
		t.Errorf("noted %q", noted.all)
	}
}
