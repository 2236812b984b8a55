package operate

import (
	"cmp"
	"slices"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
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
	if c.Node.Usage == nil {
		return nil, errNoUsage
	}
	rows, silent, err := c.Node.Usage(c.Context, q)
	if err != nil {
		return nil, err
	}
	answer := &v1.UsageList{Usage: make([]v1.Usage, 0, len(rows)), SilentNodes: silent}
	for _, u := range rows {
		if own := u.Principal.Account(); !entity.SeesAllBuckets(c) && own != q.Account && own != "" {
			u.Principal = own.Root() // principals of other accounts are not revealed
		}
		row := v1.Usage{Time: u.Hour.Time().ISO(), Account: u.Account, Bucket: u.Bucket, Principal: u.Principal, Kind: string(u.Kind), Requests: u.Requests, Successes: u.Successes, Received: u.Received, Sent: u.Sent}
		if u.Bucket == "" {
			row.Refused = u.Requests - min(u.Successes, u.Requests)
		}
		answer.Usage = append(answer.Usage, row)
	}
	slices.SortFunc(answer.Usage, func(a, b v1.Usage) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Account, b.Account), cmp.Compare(a.Bucket, b.Bucket),
			cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.Kind, b.Kind))
	})
	return answer, nil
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
	q = clampToRetention(c, iam.UsageOf{From: from.Hour(), To: to.Hour() + 24, Per: cmp.Or(iam.UsagePer(c.Form["per"]), iam.PerTotal)})
	q.Account, err = usageAccount(c, c.Form["account"])
	return q, err
}

// clampToRetention removes from a query the period that no node retains.
func clampToRetention(c *call.Call, q iam.UsageOf) iam.UsageOf {
	const most = 500 * 24
	q.From = max(q.From, c.Now.Hour()-min(c.Now.Hour(), most))
	return q
}

// usageAccount returns the account whose usage is requested, or "" for all. Only the operator can learn which other accounts exist.
func usageAccount(c *call.Call, name string) (iam.AccountID, error) {
	own := c.OwnAccount()
	switch {
	case entity.SeesAllBuckets(c) && name == "":
		return "", nil
	case entity.SeesAllBuckets(c):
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
