package api

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/iam"
)

func TestUsageHasTheStoredBytesOfEachDay(t *testing.T) {
	t.Parallel()
	const tenant iam.AccountID = "111111111111"
	var first iam.Day
	w := newWorldAs(t, call.Config{
		Usage: func(_ context.Context, q iam.UsageOf) ([]iam.Usage, []string, error) {
			first = q.From.Time().Day()
			return []iam.Usage{{Hour: q.From, Account: tenant, Bucket: "a", Kind: iam.UsageRead, Requests: 2}}, nil, nil
		},
		StoredOn: func(d iam.Day) ([]iam.Stored, error) {
			return [][]iam.Stored{
				{{Bucket: "a", Account: tenant, Bytes: 100}, {Bucket: "idle", Account: tenant, Bytes: 20}, {Bucket: "own", Account: iam.FirstAccount, Bytes: 4}},
				nil, nil,
				{{Bucket: "a", Account: tenant, Bytes: 300}, {Bucket: "idle"}},
			}[d-first], nil
		},
	})
	made := w.mustJSON(w.root, "POST", "/v1/accounts", `{"name":"physics","id":"111111111111"}`)
	root := credentials{made["access_key_id"].(string), made["secret_access_key"].(string), ""}
	today, _ := time.Parse(time.RFC3339, w.mustJSON(w.root, "GET", "/v1/usage", "")["usage"].([]any)[0].(map[string]any)["time"].(string))
	day := func(n int) string { return today.AddDate(0, 0, n-5).Format(time.DateOnly) }
	gap := fmt.Sprintf("[map[from:%sT00:00:00Z to:%sT00:00:00Z]]", day(1), day(3))
	for _, row := range []struct {
		caller                  credentials
		query, want, unmeasured string // want has the bucket, kind, requests, stored bytes and byte-days of each row
	}{
		{root, "", "a read 2 - -", "<nil>"},
		{root, "&stored=true&per=hour", "a read 2 - -", "<nil>"},
		{root, "&stored=true", "a read 2 - -; a storage 0 100 400; idle storage 0 5 20", gap},
		{root, "&stored=true&by=account", "-  2 105 420", gap},
		{root, "&stored=true&by=account&per=day", "-  2 120 120; -  0 300 300", gap},
		{root, "&stored=true&by=bucket&bucket=idle", "idle  0 5 20", gap},
		{root, "&stored=true&bucket=own", "", gap},
		{w.root, "&stored=true&by=account", "-  0 1 4; -  2 105 420", gap},
	} {
		answer := w.mustJSON(row.caller, "GET", "/v1/usage?from="+day(0)+"&to="+day(3)+row.query, "")
		var got []string
		for _, item := range answer["usage"].([]any) {
			u := item.(map[string]any)
			got = append(got, fmt.Sprintf("%v %v %v %v %v", u["bucket"], u["kind"], u["requests"], u["stored_bytes"], u["byte_days"]))
		}
		if text := strings.ReplaceAll(strings.Join(got, "; "), "<nil>", "-"); text != row.want || fmt.Sprint(answer["unmeasured"]) != row.unmeasured {
			t.Errorf("%s: %q, unmeasured %v; want %q, %s", row.query, text, answer["unmeasured"], row.want, row.unmeasured)
		}
	}
}
