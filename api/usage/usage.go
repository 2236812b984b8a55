package usage

import (
	"cmp"
	"encoding/binary"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

var errNoUsage = iam.Errorf(iam.ServiceUnavailable, "This node does not record usage.")

// ListUsage returns the usage of all accounts to the operator, and of their own account to other callers.
func ListUsage(c *call.Call) (*v1.UsageList, error) {
	q, err := parseUsageQuery(c)
	if err != nil {
		return nil, err
	}
	q, expired := clampToRetention(c.Now, q)
	if c.Node.Usage == nil {
		return nil, errNoUsage
	}
	rows, silent, err := c.Node.Usage(c.Context, q)
	if err = cmp.Or(c.Abandoned(), err); err != nil {
		return nil, err
	}
	grouped := groupUsage(c, &q, rows)
	var unmeasured []v1.Period
	if v1.WithStored.In(c.Form) && q.Per != iam.PerHour {
		if grouped, unmeasured, err = addStorage(c, q, grouped); err != nil {
			return nil, err
		}
	}
	sorted := sortUsage(grouped, q.By)
	from := func(after string) iter.Seq[*usageRow] {
		at, _ := slices.BinarySearchFunc(sorted, after+"\x00", func(r *usageRow, key string) int { return strings.Compare(r.key, key) })
		return slices.Values(sorted[at:])
	}
	shown, end, err := call.PagedOnRequest(c, from, func(r *usageRow) string { return r.key }, func(r *usageRow) bool { return c.Matches(r.Bucket) })
	answer := &v1.UsageList{Usage: make([]v1.Usage, len(shown)), SilentNodes: c.NodeIDs(silent), Incomplete: append(expired, incompletePeriods(c, q, silent)...), Page: v1.Page{Marker: end.Marker}}
	answer.Unmeasured = unmeasured
	answer.Merged = listMerged(&q, rows)
	for i, r := range shown {
		answer.Usage[i] = r.Usage
	}
	return answer, err
}

// usageRow is a row of the response, with the key by which rows are sorted.
type usageRow struct {
	v1.Usage
	key string
}

// groupUsage selects and adds up rows as the query requests.
func groupUsage(c *call.Call, q *iam.UsageOf, rows []iam.Usage) []*usageRow {
	var all []*usageRow
	groups, times, seesAll := map[iam.Usage]*usageRow{}, map[iam.Hour]string{}, bucket.SeesAllBuckets(c)
	for _, u := range rows {
		if !foldForReport(q, &u) {
			continue
		}
		if own := u.Principal.Account(); !seesAll && own != q.Account && own != "" {
			u.Principal = own.Root() // principals of other accounts are not revealed
		}
		var refused uint64
		if u.Bucket == "" {
			refused = u.Requests - min(u.Successes, u.Requests)
		}
		if u.Bucket == iam.SomeBucket && q.By == iam.ByAccount {
			u.Bucket = ""
		}
		row := groups[u.Row()]
		if row == nil {
			if times[u.Hour] == "" {
				times[u.Hour] = u.Hour.Time().ISO()
			}
			row = &usageRow{Usage: v1.Usage{Time: times[u.Hour], Account: u.Account, Bucket: u.Bucket, Principal: u.Principal, Kind: string(u.Kind)}}
			groups[u.Row()], all = row, append(all, row)
		}
		row.Requests, row.Successes, row.Refused = row.Requests+u.Requests, row.Successes+u.Successes, row.Refused+refused
		row.Received, row.Sent = row.Received+u.Received, row.Sent+u.Sent
	}
	return all
}

// sortUsage sorts rows by time, account, bucket, principal and kind. Within a period, the sums of buckets with more bytes are first.
func sortUsage(all []*usageRow, by iam.UsageBy) []*usageRow {
	for _, r := range all {
		var rank []byte
		if by == iam.ByBucket {
			rank = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, ^(r.Received+r.Sent)), ^r.Requests)
		}
		r.key = strings.Join([]string{r.Time, string(rank), string(r.Account), r.Bucket, string(r.Principal), r.Kind}, "\x00")
	}
	slices.SortFunc(all, func(a, b *usageRow) int { return strings.Compare(a.key, b.key) })
	return all
}

// incompletePeriods returns the periods of a query of which usage may be missing.
func incompletePeriods(c *call.Call, q iam.UsageOf, silent []string) (periods []v1.Period) {
	if c.Node.UsageGaps == nil {
		return nil
	}
	for _, gap := range c.Node.UsageGaps(q, silent) {
		periods = append(periods, v1.Period{From: gap[0].ISO(), To: gap[1].ISO()})
	}
	return periods
}

func parseUsageQuery(c *call.Call) (q iam.UsageOf, err error) {
	today := c.Now.Day().Time()
	from, to := today, today
	for name, day := range map[string]*iam.Time{"from": &from, "to": &to} {
		if text, given := c.Form[name]; given {
			at, err := time.Parse(time.DateOnly, text)
			if err != nil {
				return q, iam.Errorf(iam.ValidationError, "The parameter %s is %q; it must be a day, such as 2026-12-31.", name, text)
			}
			*day = iam.At(at)
		}
	}
	if from > to || from < 0 {
		return q, iam.Errorf(iam.ValidationError, "The first day is after the last one, or before 1970.")
	}
	to = min(to, today)
	q = iam.UsageOf{From: from.Hour(), To: to.Hour() + 24, Per: cmp.Or(iam.UsagePer(c.Form["per"]), iam.PerTotal)}
	q.Bucket, q.By = c.Form["bucket"], iam.UsageBy(c.Form["by"])
	q.Account, err = usageAccount(c, c.Form["account"])
	return q, err
}

// retentionStart returns the first hour of which nodes retain usage.
func retentionStart(now iam.Time) iam.Hour {
	const days = 400
	return (now.Day() - min(now.Day(), days)).Time().Hour()
}

// clampToRetention removes from a query the period that no node retains, and returns that period if there is one.
func clampToRetention(now iam.Time, q iam.UsageOf) (_ iam.UsageOf, expired []v1.Period) {
	if end := min(q.To, retentionStart(now)); q.From < end {
		expired = []v1.Period{{From: q.From.Time().ISO(), To: end.Time().ISO()}}
		q.From = end
	}
	return q, expired
}

// usageAccount returns the account whose usage is requested, or "" for all. Only the operator can learn which other accounts exist.
func usageAccount(c *call.Call, name string) (iam.AccountID, error) {
	own := c.OwnAccount()
	switch {
	case bucket.SeesAllBuckets(c) && name == "":
		return "", nil
	case bucket.SeesAllBuckets(c):
		a, err := c.AccountNamed(name)
		if deleted := iam.AccountID(name); err != nil && deleted.Valid() { // a deleted account still gets a final bill
			return deleted, nil
		}
		if err != nil {
			return "", err
		}
		return a.ID, nil
	case name != "" && name != string(own.ID) && name != own.Name:
		return "", iam.Errorf(iam.AccessDenied, "You can view only the usage of your own account. Omit the parameter that names another account.")
	}
	return own.ID, nil
}
