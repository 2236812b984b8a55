package usage

import (
	"fmt"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/usagerows"
	"github.com/doorward/doorward/internal/tier"
)

func TestTheBucketsOfABusyAccountAddUp(t *testing.T) {
	tier.CI(t)
	const buckets, users, rowsOfBucket = 8, 100, 100 * 4 * 24 // 76,800 rows in all
	start := noon.Hour() - 12
	late := (start + 23).Time()
	for _, first := range []iam.AccountID{"1", "2"} {
		dir := t.TempDir()
		table := open(t, dir, late)
		table.first = 2 * eachRows
		for hour := range iam.Hour(24) {
			for n := range buckets * users {
				for _, kind := range []iam.UsageKind{iam.UsageRead, iam.UsageWrite, iam.UsageList, iam.UsageDelete} {
					one := iam.Usage{Hour: start + hour, Account: "2", Bucket: fmt.Sprint("bucket-", n/users), Principal: iam.ARN(fmt.Sprint(n % users)), Kind: kind, Requests: 1}
					table.Add([]iam.Usage{one}, late, first)
				}
			}
		}
		limit := map[iam.AccountID]int{"1": eachRows, "2": table.first}[first]
		if requests, rows := total(t, table, iam.UsageOf{From: start, To: start + 24, Per: iam.PerHour}); requests != buckets*rowsOfBucket || rows > limit {
			t.Errorf("%d requests in %d rows", requests, rows)
		}
		if err := table.Save(late); err != nil {
			t.Fatal(err)
		}
		for _, from := range []*Table{table, open(t, dir, late+5*dayLength)} { // from memory, and from the index
			for n := range buckets {
				q := iam.UsageOf{From: start, To: start + 24, Per: iam.PerDay, By: iam.ByBucket, Bucket: fmt.Sprint("bucket-", n)}
				if requests, _ := total(t, from, q); requests != rowsOfBucket {
					t.Errorf("%s has %d requests, want %d", q.Bucket, requests, rowsOfBucket)
				}
			}
		}
	}
}

func TestEveryQueryShowsThatBucketsWereMerged(t *testing.T) {
	dir, start := t.TempDir(), noon.Hour()-12
	table := open(t, dir, noon)
	for n := range eachRows + 1 {
		one := row(noon.Hour(), "2", 1)
		one.Bucket = fmt.Sprint("bucket-", n)
		table.Add([]iam.Usage{one}, noon, "1")
	}
	if err := table.Save(noon); err != nil {
		t.Fatal(err)
	}
	for _, from := range []*Table{table, open(t, dir, noon+5*dayLength)} {
		for _, q := range []iam.UsageOf{{}, {By: iam.ByBucket}, {By: iam.ByAccount}, {By: iam.ByAccount, Bucket: "bucket-768"}} {
			q.From, q.To, q.Per = start, start+24, iam.PerDay
			rows, err := from.Of(q)
			var merged uint64
			for _, one := range rows {
				if usagerows.LevelOf(&one) == usagerows.Buckets {
					merged += one.Requests
				}
			}
			if err != nil || merged != 1 {
				t.Errorf("%+v: %d requests of merged buckets, %v", q, merged, err)
			}
		}
	}
}
