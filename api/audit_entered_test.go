package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/audit"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

const enteredTenant = "111111111111"

func TestATenantDoesNotReadWhatTheOperatorDoesElsewhere(t *testing.T) {
	t.Parallel()
	w, dir := audited(t)
	mia := w.tenant("mia", allow("*", "*"))
	w.mustJSON(w.root, "POST", "/v1/accounts", `{"id":"222222222222","name":"secretcorp"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/secret-plans", `{"account":"secretcorp"}`)
	w.mustJSON(w.root, "PUT", "/v1/buckets/ours", `{"account":"other"}`)
	w.sent = http.Header{call.AccountHeader: {enteredTenant}}
	for _, row := range []struct{ method, path, body, want string }{
		{"POST", "/v1/accounts", `{"id":"333333333333","name":"secret2"}`, " [333333333333]"},
		{"PATCH", "/v1/accounts/secretcorp", `{"email":"ceo@secretcorp.example"}`, " [222222222222]"},
		{"GET", "/v1/accounts/secret-typo", "", " []"},
		{"PATCH", "/v1/settings", `{"max_staleness":100}`, " []"},
		{"GET", "/v1/search?search=secretcorp", "", " []"},
		{"GET", "/v1/usage?account=secretcorp", "", " []"},
		{"GET", "/v1/buckets/secret-plans", "", " []"},
		{"GET", "/v1/buckets/secret-unrecorded", "", " []"},
		{"GET", "/v1/access-log?bucket=secret-plans", "", " []"},
		{"POST", "/v1/explain", `{"user":"mia","action":"s3:GetObject","resource":"arn:aws:s3:::secret-plans/a"}`, " []"},
		{"GET", "/s3/secret-plans?policy", "", " []"},
		{"POST", "/v1/accounts/secretcorp/root-key", "", "222222222222 []"},

		{"PATCH", "/v1/accounts/other", `{"email":"mia@example.org"}`, " [111111111111]"},
		{"GET", "/v1/buckets/ours", "", enteredTenant + " []"},
		{"PUT", "/v1/approvers", `{"bucket":"planned","users":["mia"]}`, enteredTenant + " []"},
		{"GET", minioAdmin + "list-users?bucket=secret-plans", "", enteredTenant + " []"},
		{"POST", "/v1/users", `{"name":"ann"}`, enteredTenant + " []"},
	} {
		before := len(w.recorded(dir))
		if !strings.HasPrefix(row.path, "/v1/") {
			w.send(w.root, sigv4.S3, row.method, row.path, "", nil)
		} else {
			w.json(w.root, row.method, row.path, row.body)
		}
		added := w.recorded(dir)[before:]
		if len(added) != 1 || fmt.Sprintf("%s %v", added[0].Account, added[0].Accounts) != row.want {
			t.Errorf("%s %s is recorded as %+v, want %q", row.method, row.path, added, row.want)
		}
		if row.want == "222222222222 []" { // the last call about others
			w.sent = nil
			if seen := w.json(mia, "GET", "/v1/account/audit", ""); seen.status != 200 || strings.Contains(seen.body, "secret-") || strings.Contains(seen.body, "secretcorp") {
				t.Errorf("the tenant reads %s", seen.body)
			}
			w.sent = http.Header{call.AccountHeader: {enteredTenant}}
		}
	}
}

func TestEarlierRecordsAboutOtherTenantsAreHidden(t *testing.T) {
	t.Parallel()
	w, _ := audited(t)
	mia := w.tenant("mia", allow("*", "*"))
	const update = "PATCH /v1/accounts/{account}"
	named := func(name string) map[string]string { return map[string]string{"Account": name} }
	for id, row := range map[string]struct {
		record  audit.Record
		isShown bool
	}{
		"new-account":    {audit.Record{Action: "POST /v1/accounts", Accounts: []iam.AccountID{"222222222222"}}, false},
		"other-tenant":   {audit.Record{Action: update, Parameters: named("secretcorp")}, false},
		"by-name":        {audit.Record{Action: update, Parameters: named("OTHER")}, true},
		"by-number":      {audit.Record{Action: update, Parameters: named(enteredTenant)}, true},
		"affected":       {audit.Record{Action: "PUT /v1/buckets/{name}", Accounts: []iam.AccountID{enteredTenant}}, true},
		"former-name":    {audit.Record{Action: "POST /v1/accounts/{account}/root-key", Parameters: named("former")}, true},
		"own-principal":  {audit.Record{Action: "POST /v1/accounts", Caller: "arn:aws:iam::111111111111:user/mia"}, true},
		"within-account": {audit.Record{Action: "CreateUser"}, true},
	} {
		r := row.record
		r.Request, r.Account, r.Outcome = id, enteredTenant, "ok"
		if r.Caller == "" {
			r.Caller = account.Root()
		}
		if err := w.server.node.Audit.Append(t.Context(), r, true); err != nil {
			t.Fatal(err)
		}
		if seen := w.json(mia, "GET", "/v1/account/audit", "").body; strings.Contains(seen, `"`+id+`"`) != row.isShown {
			t.Errorf("%s: the tenant reads %s", id, seen)
		}
		if seen := w.json(w.root, "GET", "/v1/audit", "").body; !strings.Contains(seen, `"`+id+`"`) {
			t.Errorf("%s: the operator reads %s", id, seen)
		}
	}
}
