package usage

import (
	"cmp"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

const (
	// storageKind is the kind of the rows that have a bucket's size. No principal or kind of request accounts for it.
	storageKind = "storage"
	// maxStorageRows is the maximum number of rows that bucket sizes add to a response.
	maxStorageRows = 1 << 18
)

var errTooManySizes = iam.Errorf(iam.LimitExceeded, "The result has more than %d bucket sizes. Request a shorter period, a single account, or the sums of accounts.", maxStorageRows)

// addStorage adds the size of each bucket on each day to the rows of a query. It also returns the periods without any size.
func addStorage(c *call.Call, q iam.UsageOf, rows []*usageRow) (_ []*usageRow, unmeasured []v1.Period, _ error) {
	byKey, maxRows := map[v1.Usage]*usageRow{}, len(rows)+maxStorageRows
	if q.By != "" { // otherwise sizes have rows of their own
		for _, r := range rows {
			byKey[v1.Usage{Time: r.Time, Account: r.Account, Bucket: r.Bucket}] = r
		}
	}
	days := uint64(1)
	if q.Per == iam.PerTotal && q.To > q.From {
		days = uint64(q.To-q.From) / 24
	}
	unmeasured = []v1.Period{}
	for hour := q.From; hour < q.To; hour += 24 {
		sizes, err := c.Node.StoredOn(hour.Time().Day())
		if err = cmp.Or(c.Abandoned(), err); err != nil {
			return nil, nil, err
		}
		if len(sizes) == 0 {
			unmeasured = appendDay(unmeasured, hour)
		}
		start := q.Floor(hour).Time().ISO()
		for _, size := range sizes {
			key, isSelected := storageRow(q, start, size)
			if !isSelected {
				continue
			}
			if byKey[key] == nil {
				byKey[key] = &usageRow{Usage: key}
				rows = append(rows, byKey[key])
			}
			byKey[key].addSize(size.Bytes, days)
		}
		if len(rows) > maxRows {
			return nil, nil, errTooManySizes
		}
	}
	return rows, unmeasured, nil
}

// storageRow returns the row that a size belongs to, and whether the query selects it. A deleted bucket has no account.
func storageRow(q iam.UsageOf, start string, size iam.Stored) (row v1.Usage, isSelected bool) {
	row = v1.Usage{Time: start, Account: size.Account, Bucket: size.Bucket}
	if q.By == "" {
		row.Kind = storageKind
	}
	if q.By == iam.ByAccount && q.Bucket == "" {
		row.Bucket = ""
	}
	return row, size.Account != "" && cmp.Or(q.Account, size.Account) == size.Account && cmp.Or(q.Bucket, size.Bucket) == size.Bucket
}

// addSize adds the size of one bucket on one day to a row whose period has a number of days.
func (r *usageRow) addSize(bytes, days uint64) {
	if r.ByteDays == nil {
		r.ByteDays, r.Stored = new(uint64), new(uint64)
	}
	*r.ByteDays += bytes
	*r.Stored = *r.ByteDays / days
}

// appendDay extends the last period by the day that starts at an hour, or adds a period.
func appendDay(periods []v1.Period, start iam.Hour) []v1.Period {
	day := v1.Period{From: start.Time().ISO(), To: (start + 24).Time().ISO()}
	if last := len(periods) - 1; last >= 0 && periods[last].To == day.From {
		periods[last].To = day.To
		return periods
	}
	return append(periods, day)
}
