package api

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/usagerows"
)

// TestTenantsSeeTheirOwnUsage, and of strangers in their buckets only the account.
func TestTenantsSeeTheirOwnUsage(t *testing.T) {
	t.Parallel()
	const tenant iam.AccountID = "111111111111"
	var asked iam.UsageOf
	w := newWorldAs(t, call.Config{Usage: func(_ context.Context, q iam.UsageOf) ([]iam.Usage, []string, error) {
		asked = q
		return []iam.Usage{
			{Hour: q.From, Account: tenant, Bucket: "b", Principal: "arn:aws:iam::111111111111:user/ada", Kind: iam.UsageRead, Requests: 2, Successes: 1, Sent: 5},
			{Hour: q.From, Account: tenant, Bucket: "b", Principal: "arn:aws:iam::222222222222:user/spy", Kind: iam.UsageRead, Requests: 1},
			{Hour: q.From, Account: tenant, Bucket: "b", Kind: iam.UsageRead, Requests: 1},
		}, []string{"node-2"}, nil
	}})
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics","id":"111111111111","limits":{"requests_per_second":7}}`)
	root := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}

	text := func(answer any) string {
		var b strings.Builder
		for _, row := range answer.(map[string]any)["usage"].([]any) {
			principal, _ := row.(map[string]any)["principal"].(string)
			b.WriteString(principal + "\n")
		}
		return b.String()
	}
	if seen := text(any(w.mustJSON(w.root, "GET", "/v1/usage?from=1970-01-02&to=2999-01-01&per=day", ""))); !strings.Contains(seen, "user/spy") || asked.Account != "" || asked.Per != iam.PerDay {
		t.Errorf("the operator sees %s of %+v", seen, asked)
	}
	if asked.To-asked.From > 501*24 {
		t.Errorf("the nodes are asked for %d hours", asked.To-asked.From)
	}
	if seen := text(any(w.mustJSON(root, "GET", "/v1/usage", ""))); !strings.Contains(seen, "user/ada") || !strings.Contains(seen, "222222222222:root") || strings.Contains(seen, "spy") || asked.Account != tenant {
		t.Errorf("a tenant sees %s of %+v", seen, asked)
	}
	if seen := text(any(w.mustJSON(w.root, "GET", "/v1/usage?account=physics", ""))); !strings.Contains(seen, "user/spy") || asked.Account != tenant {
		t.Errorf("the operator sees %s of %+v", seen, asked)
	}
	w.want(w.json(w.root, "GET", "/v1/usage?account=nobody", ""), 404, "NoSuchEntity")
	w.mustJSON(root, "GET", "/v1/usage?account=physics", "")
	other, none := w.json(root, "GET", "/v1/usage?account="+string(account), ""), w.json(root, "GET", "/v1/usage?account=nobody", "")
	w.want(other, 403, "AccessDenied")
	if other.status != none.status || other.text("Message") != none.text("Message") {
		t.Errorf("a tenant learns which accounts there are: %v, %v", other, none)
	}
	for _, wrong := range []string{"from=yesterday", "from=2026-12-02&to=2026-12-01", "per=minute", "to=2026-13-01", "from=0001-01-01"} {
		if a := w.json(w.root, "GET", "/v1/usage?"+wrong, ""); a.status != 400 {
			t.Errorf("%s: %d", wrong, a.status)
		}
	}

	// who administers the account cannot lift what the operator has set for it
	if a := w.json(root, "PATCH", "/v1/accounts/111111111111", `{"limits":{}}`); a.status != 403 {
		t.Errorf("a tenant changes its own limits: %d", a.status)
	}
	if own := w.mustJSON(root, "GET", "/v1/account", ""); own["limits"].(map[string]any)["requests_per_second"] != 7.0 {
		t.Errorf("its own account: %v", own)
	}
	// nor limit what others have, whether or not it is there
	for _, path := range []string{"/v1/buckets/nobodys/limits", "/v1/users/nobody/limits"} {
		if a := w.json(root, "PUT", path, `{"requests_per_second":1}`); a.status != 404 {
			t.Errorf("%s of another account: %d", path, a.status)
		}
	}
}

// TestAccountsAreListedWhoseQuotasAreNearlyFull counts what the quotas limit.
func TestAccountsAreListedWhoseQuotasAreNearlyFull(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics","id":"111111111111","quotas":{"users":1},"limits":{"buckets":5}}`)
	listed := func() int {
		return len(w.mustJSON(w.root, "GET", "/v1/accounts?show=nearly-full", "")["accounts"].([]any))
	}
	for i, name := range []string{"raw", "spectra", "plots", "theses"} {
		if got := listed(); got != 0 {
			t.Errorf("with %d of 5 buckets: %d accounts", i, got)
		}
		w.mustJSON(w.root, "PUT", "/v1/buckets/"+name, `{"account":"physics"}`)
	}
	if got := listed(); got != 1 {
		t.Errorf("with 4 of 5 buckets: %d accounts", got)
	}
	if now := w.mustJSON(w.root, "GET", "/v1/accounts/physics", "")["in_use"].(map[string]any); now["buckets"] != 4.0 {
		t.Errorf("in use: %v", now)
	}
	w.mustJSON(w.root, "PATCH", "/v1/accounts/physics", `{"limits":{}}`)
	w.must(credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}, "CreateUser", "UserName", "ada")
	if got := listed(); got != 1 {
		t.Errorf("with all users: %d accounts", got)
	}
	w.mustJSON(w.root, "PATCH", "/v1/accounts/physics", `{"quotas":{},"limits":{}}`)
	if got := listed(); got != 0 {
		t.Errorf("without quotas: %d accounts", got)
	}
}

// TestAccountsAreToldWhatTheyStore, the operator too, and nobody what is of others.
func TestAccountsAreToldWhatTheyStore(t *testing.T) {
	t.Parallel()
	const tenant, former iam.AccountID = "111111111111", "222222222222"
	measured := map[string]iam.Stored{
		"raw": {Account: tenant, Bytes: 700, Objects: 3, At: 5000}, "plots": {Account: tenant, Bytes: 90, Objects: 4, At: 2000},
		"inherited": {Account: former, Bytes: 1 << 40, Objects: 1, At: 9000}, "elsewhere": {Account: former, Bytes: 1 << 40, Objects: 1, At: 9000},
	}
	w := newWorldAs(t, call.Config{Stored: func(bucket string) (iam.Stored, bool) { m, known := measured[bucket]; return m, known }})
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics","id":"111111111111","limits":{"storage_bytes":1000}}`)
	root := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	for _, name := range []string{"raw", "plots", "inherited", "unheard-of"} {
		w.mustJSON(w.root, "PUT", "/v1/buckets/"+name, `{"account":"physics"}`)
	}
	expect := func(step string, storage, objects, unmeasured, since any) {
		t.Helper()
		for path, by := range map[string]credentials{"/v1/account": root, "/v1/accounts/physics": w.root} {
			now := w.mustJSON(by, "GET", path, "")["in_use"].(map[string]any)
			if now["storage_bytes"] != storage || now["objects"] != objects || now["unmeasured"] != unmeasured || now["measured"] != since {
				t.Errorf("%s, %s: %v", step, path, now)
			}
		}
	}
	nearlyFull := func() int {
		return len(w.mustJSON(w.root, "GET", "/v1/accounts?show=nearly-full", "")["accounts"].([]any))
	}
	expect("with buckets that others had, or nobody measured", 790.0, 7.0, 2.0, "1970-01-01T00:00:02Z")
	if n := nearlyFull(); n != 0 {
		t.Errorf("at 79 %%, %d accounts are nearly full", n)
	}
	measured["inherited"] = iam.Stored{Account: tenant, Bytes: 10, At: 6000}
	expect("after the next measurement", 800.0, 7.0, 1.0, "1970-01-01T00:00:02Z")
	if n := nearlyFull(); n != 1 {
		t.Errorf("at 80 %%, %d accounts are nearly full", n)
	}
	w.mustJSON(w.root, "PATCH", "/v1/accounts/physics", `{"limits":{"requests_per_second":5}}`)
	expect("without a quota", 800.0, 7.0, 1.0, "1970-01-01T00:00:02Z")
}

func TestTheUsageReportNamesMergedRows(t *testing.T) {
	t.Parallel()
	const merged = usagerows.Merged
	w := newWorldAs(t, call.Config{Usage: func(_ context.Context, q iam.UsageOf) ([]iam.Usage, []string, error) {
		return []iam.Usage{
			{Hour: q.From, Account: "1", Bucket: "a", Principal: merged, Kind: iam.UsageRead, Requests: 1},
			{Hour: q.From, Account: "2", Bucket: "b", Kind: iam.UsageRead, Requests: 2},
			{Hour: q.From, Account: "2", Bucket: "b", Principal: merged, Kind: merged, Requests: 4},
			{Hour: q.From, Account: "3", Bucket: merged, Principal: merged, Kind: merged, Requests: 8},
		}, nil, nil
	}})
	const all = "1:principals 2:hours 3:buckets"
	for query, want := range map[string]string{
		"per=day":             "a,(merged),read,1 b,,read,2 b,(merged),(merged),4 (merged),(merged),(merged),8 " + all,
		"by=bucket":           "(merged),,,8 b,,,6 a,,,1 " + all,
		"by=account":          ",,,1 ,,,6 ,,,8 " + all,
		"by=account&per=hour": ",,,1 ,,,2 ,,(merged),4 ,,(merged),8 " + all,
		"by=bucket&bucket=a":  "a,,,1 1:principals 3:buckets",
	} {
		var report v1.UsageList
		text, _ := json.Marshal(w.mustJSON(w.root, "GET", "/v1/usage?"+query, ""))
		if err := json.Unmarshal(text, &report); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, u := range report.Usage {
			got = append(got, fmt.Sprintf("%s,%s,%s,%d", u.Bucket, u.Principal, u.Kind, u.Requests))
		}
		for _, m := range report.Merged {
			got = append(got, fmt.Sprintf("%s:%s", m.Account, m.Detail))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s:\n got %s\nwant %s", query, strings.Join(got, " "), want)
		}
	}
}
