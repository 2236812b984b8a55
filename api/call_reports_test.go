package api

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
)

func TestADenyOnOneBucketsReportAlsoDeniesTheReportOnAll(t *testing.T) {
	t.Parallel()
	w := newWorldAs(t, call.Config{Usage: func(context.Context, iam.UsageOf) ([]iam.Usage, []string, error) { return nil, nil, nil }})
	const reports = "arn:aws:doorward:::bucket/"
	all, onPayroll := allow("*", "*"), deny("doorward:*", reports+"payroll")
	when := func(name string) string {
		return strings.Replace(onPayroll, `"Effect"`, `"Condition":{"StringEquals":{"aws:username":"`+name+`"}},"Effect"`, 1)
	}
	inSession := sessionOf(w.must(w.user("session", all), "AssumeRole", "Policy",
		`{"Statement":[{"Effect":"Allow","Action":"*","Resource":"*"},{"Effect":"Deny","Action":"*","Resource":"`+reports+`payroll"}]}`))
	for name, row := range map[string]struct {
		caller credentials
		want   string // the statuses of a search in all buckets, in payroll and in photos, and then of the usage of all buckets, twice
	}{
		"a bucket":                  {w.user("one", all, onPayroll), "[403 403 200 403 403]"},
		"a pattern":                 {w.user("pattern", all, deny("doorward:*", "arn:aws:doorward:::*roll")), "[403 403 200 403 403]"},
		"only its log":              {w.user("log", all, deny("doorward:SearchAccessLog", reports+"payroll")), "[403 403 200 200 200]"},
		"a session policy":          {inSession, "[403 403 200 403 403]"},
		"a condition that holds":    {w.user("ann", all, when("ann")), "[403 403 200 403 403]"},
		"one that does not":         {w.user("bob", all, when("ann")), "[200 200 200 200 200]"},
		"the bucket's objects":      {w.user("objects", all, deny("*", "arn:aws:s3:::payroll/*")), "[200 200 200 200 200]"},
		"an Allow is not broadened": {w.user("single", allow("doorward:*", reports+"photos")), "[403 403 200 403 403]"},
	} {
		var got []int
		for _, path := range []string{"/v1/access-log", "/v1/access-log?bucket=payroll", "/v1/access-log?bucket=photos", "/v1/usage"} {
			got = append(got, w.json(row.caller, "GET", path, "").status)
		}
		got = append(got, w.send(row.caller, sigv4.S3, "GET", "/admin/usage", "", nil).status)
		if fmt.Sprint(got) != row.want {
			t.Errorf("%s: %v, want %s", name, got, row.want)
		}
	}
}
