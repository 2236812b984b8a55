package api

import (
	"net/http"
	"strings"
	"testing"
)

// TestAdministrativeThreats asks for what administrative calls of other servers once gave,
// as the public advisories tell. Ann is a user who may use S3 and nothing else.
func TestAdministrativeThreats(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ann, bob := w.user("ann", allow("s3:*", "*")), w.user("bob")
	denied := w.user("denied", deny("s3:DeleteObject", "*"))
	exporter := w.user("exporter", allow("doorward:Export", "*"))
	made := w.mustJSON(ann, "POST", "/v1/service-accounts", `{"policy":`+quote(allow("s3:GetObject", "*"))+`}`)
	account := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	sibling := w.mustJSON(ann, "POST", "/v1/service-accounts", `{}`)["access_key_id"].(string)
	const secret = `"secret_key":"Correct-horse-9"`
	for _, row := range []struct {
		name   string
		answer answer
		status int
	}{
		{"MinIO CVE-2021-41137: a user is not taken for the owner", w.call(ann, "ListUsers"), 403},
		{"MinIO CVE-2021-43858: nobody gives itself a policy in a field of a user", w.json(ann, "POST", "/v1/users", `{"name":"eve","policies":["arn:aws:iam::aws:policy/readwrite"]}`), 403},
		{"MinIO CVE-2022-24842 and RustFS CVE-2026-73284: no service account for the root", w.json(ann, "POST", "/v1/service-accounts", `{"user":"`+w.root.id+`"}`), 0},
		{"MinIO CVE-2022-24842: no service account for another user", w.json(ann, "POST", "/v1/service-accounts", `{"user":"bob"}`), 0},
		{"MinIO CVE-2023-27589: no user under the root's access key", w.json(w.root, "POST", "/v1/users", `{"name":"`+w.root.id+`",`+secret+`}`), 0},
		{"MinIO CVE-2023-28432: nothing is told to who has not signed", w.json(credentials{}, "GET", "/v1/cluster", ""), 403},
		{"MinIO CVE-2024-24747: a service account does not change its own policy", w.json(account, "PATCH", "/v1/service-accounts/"+account.id, `{"policy":""}`), 403},
		{"MinIO CVE-2024-24747: nor that of another one", w.json(account, "PATCH", "/v1/service-accounts/"+sibling, `{"policy":""}`), 403},
		{"MinIO CVE-2025-62506: a service account makes no other one", w.json(account, "POST", "/v1/service-accounts", `{}`), 403},
		{"MinIO CVE-2024-55949: an import needs its permission", w.json(ann, "POST", "/v1/import", `{"format":"doorward/1"}`), 403},
		{"RustFS CVE-2026-22042: the permission to export is none to import", w.json(exporter, "POST", "/v1/import", `{"format":"doorward/1"}`), 403},
		{"RustFS CVE-2026-22043: who is denied one thing is not allowed the others", w.call(denied, "ListUsers"), 403},
		{"Ozone CVE-2024-45106: nobody sets the secret of another user", w.json(ann, "PUT", "/v1/users/bob/secret-key", `{`+secret+`}`), 403},
		{"SeaweedFS CVE-2026-72920: no call without a signature", w.call(credentials{}, "CreateUser", "UserName", "eve"), 403},
	} {
		if row.answer.code == "" || row.status != 0 && row.answer.status != row.status {
			t.Errorf("%s: %d %s, want %d", row.name, row.answer.status, row.answer.body, row.status)
		}
	}
	w.must(bob, "GetCallerIdentity")
}

// SeaweedFS CVE-2026-77298: a token of an identity provider was taken for a signature, past
// the trust policy of every role.
func TestSeaweedFS_CVE_2026_77298_ATokenIsNoSignature(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.sent = http.Header{"Authorization": {"Bearer eyJhbGciOiJub25lIn0.eyJzdWIiOiJtZSJ9."}}
	if a := w.call(credentials{}, "ListUsers"); a.code == "" {
		t.Errorf("the token opened %s", a.body)
	}
}

// RustFS CVE-2026-46685: any origin was let in, so that every page that a user visits could
// call with the user's credentials.
func TestRustFS_CVE_2026_46685_NoOtherOriginIsLetIn(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.sent = http.Header{"Origin": {"https://evil.example.com"}}
	for name := range w.must(w.root, "GetCallerIdentity").header {
		if strings.HasPrefix(name, "Access-Control-") {
			t.Errorf("the answer has the field %s", name)
		}
	}
}
