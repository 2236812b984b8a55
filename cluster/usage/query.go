package usage

import (
	"context"
	"unique"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/usagerows"
)

// Query returns the rows that match a query. It stops early if ctx is done.
func (t *Table) Query(ctx context.Context, q iam.UsageOf) ([]iam.Usage, error) {
	sum, ofFiles := rows{}, fileSums{}
	for d := iam.Day(q.From / 24); d.Time() < q.To.Time(); d++ {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if !t.addOpenDay(sum, d, &q) {
			if err := t.addDayFile(ofFiles, d, &q); err != nil {
				return nil, err
			}
		}
		if max(len(sum), len(ofFiles)) > maxResponseRows {
			return nil, ErrTooManyRows
		}
	}
	for _, one := range ofFiles {
		sum.add(one)
	}
	if len(sum) > maxResponseRows {
		return nil, ErrTooManyRows
	}
	return sum.appendTo(nil), nil
}

// addOpenDay adds the matching rows of a day to sum, and reports whether the day is in memory.
func (t *Table) addOpenDay(sum rows, d iam.Day, q *iam.UsageOf) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.days[d]
	if known == nil {
		return false
	}
	for account, of := range known.accounts {
		if q.Account == "" || q.Account == account {
			sum.addMatching(of, q)
		}
	}
	return true
}

// addMatching adds the rows of from that match a query. It is [usagerows.Fold] on interned strings.
func (r rows) addMatching(from rows, q *iam.UsageOf) {
	wanted, some := unique.Make(q.Bucket), unique.Make(iam.SomeBucket)
	none := rowKeyOf(&iam.Usage{})
	merged := rowKeyOf(&iam.Usage{Bucket: usagerows.Merged, Principal: usagerows.Merged, Kind: usagerows.Merged})
	for key, n := range from {
		if key.hour < q.From || key.hour >= q.To || q.Bucket != "" && key.bucket != wanted && key.bucket != merged.bucket {
			continue
		}
		key.hour = q.Floor(key.hour)
		if q.By != "" && key.principal != merged.principal {
			key.principal = none.principal
		}
		if q.By != "" && key.kind != merged.kind {
			key.kind = none.kind
		}
		if q.By == iam.ByAccount && q.Bucket == "" && key.bucket != none.bucket && key.bucket != merged.bucket {
			key.bucket = some
		}
		r.addCounts(key, n)
	}
}

func (r rows) addCounts(key rowKey, n counts) {
	sum := r[key]
	r[key] = counts{sum.requests + n.requests, sum.successes + n.successes, sum.received + n.received, sum.sent + n.sent}
}
