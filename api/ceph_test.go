package api

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

// TestBillingScriptsOfCephWork has answers of the form that a radosgw gives: Ceph 16 was asked the same.
func TestBillingScriptsOfCephWork(t *testing.T) {
	t.Parallel()
	const tenant iam.AccountID = "111111111111"
	var asked iam.UsageOf
	var silent []string
	w := newWorldAs(t, call.Config{Usage: func(_ context.Context, q iam.UsageOf) (all []iam.Usage, _ []string, _ error) {
		asked = q
		for _, u := range []iam.Usage{
			{Account: tenant, Bucket: "b", Principal: "arn:aws:iam::111111111111:user/ada", Kind: iam.UsageRead, Requests: 2, Successes: 1, Sent: 5},
			{Account: tenant, Bucket: "b", Principal: "arn:aws:iam::222222222222:user/spy", Kind: iam.UsageRead, Requests: 1, Successes: 1, Sent: 2},
			{Account: tenant, Kind: iam.UsageList, Requests: 1, Successes: 1, Sent: 9},
			{Account: iam.FirstAccount, Bucket: "<a>", Kind: iam.UsageWrite, Requests: 3, Successes: 3, Received: 7},
		} {
			u.Hour = 494_000
			if q.Account == "" || q.Account == u.Account {
				all = append(all, u)
			}
		}
		return all, silent, nil
	}})
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics","id":"111111111111"}`)
	root := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	ask := func(who credentials, method, query string) answer {
		t.Helper()
		return w.send(who, sigv4.S3, method, "/admin/usage"+query, "", nil)
	}
	const (
		counts  = `"bytes_sent":7,"bytes_received":0,"ops":3,"successful_ops":2`
		summary = `"summary":[{"user":"physics","categories":[{"category":"get_obj",` + counts + `},{"category":"list_buckets","bytes_sent":9,"bytes_received":0,"ops":1,"successful_ops":1}],` +
			`"total":{"bytes_sent":16,"bytes_received":0,"ops":4,"successful_ops":3}}]`
		entries = `"entries":[{"user":"physics","buckets":[{"bucket":"","time":"2026-05-10T08:00:00.000000Z","epoch":1778400000,"owner":"physics","categories":[{"category":"list_buckets","bytes_sent":9,"bytes_received":0,"ops":1,"successful_ops":1}]},` +
			`{"bucket":"b","time":"2026-05-10T08:00:00.000000Z","epoch":1778400000,"owner":"physics","categories":[{"category":"get_obj",` + counts + `}]}]}]`
	)
	for _, row := range []struct {
		name          string
		who           credentials
		method, query string
		status        int
		want          string // all of the answer, or a part of an error
	}{
		{"all of an account", w.root, "GET", "?uid=physics", 200, "{" + entries + "," + summary + "}"},
		{"by its number", w.root, "GET", "?uid=111111111111&format=json&show-entries=True&show-summary=False", 200, "{" + entries + "}"},
		{"a tenant without a name", root, "GET", "?show-entries=false", 200, "{" + summary + "}"},
		{"in XML", w.root, "GET", "?format=xml&uid=000000000000&show-entries=False", 200,
			`<?xml version="1.0" encoding="UTF-8"?>` + "\n" + `<usage><summary><user><user>000000000000</user><categories><entry><category>put_obj</category><bytes_sent>0</bytes_sent><bytes_received>7</bytes_received>` +
				`<ops>3</ops><successful_ops>3</successful_ops></entry></categories><total><bytes_sent>0</bytes_sent><bytes_received>7</bytes_received><ops>3</ops><successful_ops>3</successful_ops></total></user></summary></usage>`},
		{"names that are markup", w.root, "GET", "?format=xml&uid=000000000000&show-summary=0", 200, `<bucket>&lt;a&gt;</bucket>`},
		{"no time at all", w.root, "GET", "?start=2026-01-02&end=2026-01-02", 200, `{"entries":[],"summary":[]}`},
		{"no time at all, in XML", w.root, "GET", "?format=xml&start=2026-01-02&end=2026-01-01", 200, `<usage><entries></entries><summary></summary></usage>`},
		{"another account", root, "GET", "?uid=000000000000", 403, "AccessDenied"},
		{"a user without permissions", w.user("plain"), "GET", "", 403, "AccessDenied"},
		{"nobody", credentials{}, "GET", "", 403, ""},
		{"an account that is not there", w.root, "GET", "?uid=chemistry", 200, `{"entries":[],"summary":[]}`},
		{"one that is not there, summed up", w.root, "GET", "?uid=chemistry&show-entries=False", 200, `{"summary":[]}`},
		{"a tenant asks for one that is not there", root, "GET", "?uid=chemistry", 403, "AccessDenied"},
		{"a time that is none", w.root, "GET", "?start=yesterday", 400, "must be a time in UTC"},
		{"neither true nor false", w.root, "GET", "?show-entries=maybe", 400, "must be True or False"},
		{"an error in XML", w.root, "GET", "?format=xml&show-entries=maybe", 400, "<Error><Code>ValidationError</Code><Message>The parameter"},
		{"trimming", w.root, "DELETE", "?uid=physics&remove-all=True", 405, "Usage cannot be deleted. The store removes hourly usage after 35 days"},
	} {
		a := ask(row.who, row.method, row.query)
		if text := strings.TrimSpace(string(a.body)); a.status != row.status || !strings.Contains(text, row.want) || strings.HasPrefix(row.want, "{") && text != row.want {
			t.Errorf("%s: %d %s, want %d %s", row.name, a.status, text, row.status, row.want)
		}
	}
	ask(root, "GET", "?start=2026-05-10%2008:00:00&end=2026-05-10T09:30:00Z")
	if asked != (iam.UsageOf{From: 494_000, To: 494_002, Per: iam.PerHour, Account: tenant}) {
		t.Errorf("the nodes are asked for %+v", asked)
	}
	if a := w.json(w.root, "GET", "/admin/usage", ""); a.status == 200 {
		t.Errorf("signed for another service than S3: %d", a.status)
	}
	link, err := http.NewRequest("GET", w.http.URL+"/admin/usage", nil)
	if err != nil {
		t.Fatal(err)
	}
	link.Host = "s3.example.org"
	if err := sigv4.Presign(link, sigv4.Credentials{AccessKeyID: iam.AccessKeyID(w.root.id), Secret: w.root.secret}, "us-east-1", sigv4.S3, 60, iam.At(w.now())); err != nil {
		t.Fatal(err)
	}
	if a := w.do(link); a.status != 403 || !strings.Contains(a.body, "in the Authorization header") {
		t.Errorf("a link to the object usage in the bucket admin: %d %s", a.status, a.body)
	}
	silent = []string{"node-2"}
	if a := ask(w.root, "GET", ""); a.status != 503 || !strings.Contains(a.body, "node-2") {
		t.Errorf("without a node: %d %s", a.status, a.body)
	}
}

func TestCephUsageNamesIncompletePeriods(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{
		Usage: func(context.Context, iam.UsageOf) ([]iam.Usage, []string, error) { return nil, nil, nil },
		UsageGaps: func(q iam.UsageOf, _ []string) [][2]iam.Time {
			return [][2]iam.Time{{q.From.Time(), (q.From + 1).Time()}}
		},
	})
	for format, want := range map[string]string{
		"json": `{"entries":[],"summary":[],"incomplete":[{"from":"2026-05-10T00:00:00Z","to":"2026-05-10T01:00:00Z"}]}`,
		"xml":  `</summary><incomplete><period><from>2026-05-10T00:00:00Z</from><to>2026-05-10T01:00:00Z</to></period></incomplete></usage>`,
	} {
		if a := w.send(w.root, sigv4.S3, "GET", "/admin/usage?start=2026-05-10&format="+format, "", nil); a.status != 200 || !strings.Contains(a.body, want) {
			t.Errorf("%d %s, want %s", a.status, a.body, want)
		}
	}
}
