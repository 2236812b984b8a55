package usage

import (
	"testing"

	"github.com/doorward/doorward/cluster/usage"
	"github.com/doorward/doorward/iam"
)

func TestADayIsReportedAsExpiredOnceNodesDeleteIt(t *testing.T) {
	const day iam.Day = 20_000
	table, err := usage.Open(t.TempDir(), day.Time())
	if err != nil {
		t.Fatal(err)
	}
	q := iam.UsageOf{From: day.Time().Hour(), To: (day + 1).Time().Hour()}
	table.Add([]iam.Usage{{Hour: q.From, Account: iam.FirstAccount, Requests: 1}}, day.Time(), iam.FirstAccount)
	for _, now := range []iam.Time{day.Time(), (day + 401).Time() - 1, (day + 401).Time()} {
		if err := table.Save(now); err != nil {
			t.Fatal(err)
		}
		rows, err := table.Of(q)
		if _, expired := clampToRetention(now, q); err != nil || len(rows)+len(expired) != 1 {
			t.Errorf("at %s: rows %v, expired %v: %v", now.ISO(), rows, expired, err)
		}
	}
}
