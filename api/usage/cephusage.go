package usage

import (
	"cmp"
	"encoding/xml"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// CephUsage is the response to GET /admin/usage in Ceph's admin API. A Ceph user corresponds to an account.
type CephUsage struct {
	XMLName xml.Name               `json:"-" xml:"usage"`
	Entries *cephList[cephEntries] `json:"entries,omitempty" xml:"entries,omitempty"`
	Summary *cephList[cephSummary] `json:"summary,omitempty" xml:"summary,omitempty"`
	// Incomplete extends Ceph's format, so it is omitted unless usage may be missing.
	Incomplete *cephList[cephPeriod] `json:"incomplete,omitempty" xml:"incomplete,omitempty"`
}

type cephPeriod struct {
	XMLName xml.Name `json:"-" xml:"period"`
	From    string   `json:"from" xml:"from"`
	To      string   `json:"to" xml:"to"`
}

type cephEntries struct {
	XMLName xml.Name             `json:"-" xml:"user"`
	User    string               `json:"user" xml:"user"`
	Buckets cephList[cephBucket] `json:"buckets" xml:"buckets"`
}

// cephBucket is one hour's usage of a bucket. The name is empty for requests without a bucket.
type cephBucket struct {
	XMLName    xml.Name               `json:"-" xml:"bucket"`
	Bucket     string                 `json:"bucket" xml:"bucket"`
	Time       string                 `json:"time" xml:"time"`
	Epoch      int64                  `json:"epoch" xml:"epoch"`
	Owner      string                 `json:"owner" xml:"owner"`
	Categories cephList[cephCategory] `json:"categories" xml:"categories"`
}

type cephSummary struct {
	XMLName    xml.Name               `json:"-" xml:"user"`
	User       string                 `json:"user" xml:"user"`
	Categories cephList[cephCategory] `json:"categories" xml:"categories"`
	Total      cephCounts             `json:"total" xml:"total"`
}

type cephCategory struct {
	XMLName  xml.Name `json:"-" xml:"entry"`
	Category string   `json:"category" xml:"category"`
	cephCounts
}

type cephCounts struct {
	Sent      uint64 `json:"bytes_sent" xml:"bytes_sent"`
	Received  uint64 `json:"bytes_received" xml:"bytes_received"`
	Requests  uint64 `json:"ops" xml:"ops"`
	Successes uint64 `json:"successful_ops" xml:"successful_ops"`
}

func (c *cephCounts) add(u *iam.Usage) {
	c.Sent += u.Sent
	c.Received += u.Received
	c.Requests += u.Requests
	c.Successes += u.Successes
}

// cephList is an array in JSON, and a container element in XML that is written even when empty.
type cephList[T any] []T

// MarshalXML implements [xml.Marshaler].
func (l cephList[T]) MarshalXML(e *xml.Encoder, start xml.StartElement) error {
	if err := e.EncodeToken(start); err != nil {
		return err
	}
	for i := range l {
		if err := e.Encode(l[i]); err != nil {
			return err
		}
	}
	return e.EncodeToken(start.End())
}

// ListCephUsage returns usage in Ceph's format.
func ListCephUsage(c *call.Call) (any, error) {
	entries, err := cephBool(c, "show-entries")
	if err != nil {
		return nil, err
	}
	summary, err := cephBool(c, "show-summary")
	if err != nil {
		return nil, err
	}
	q := iam.UsageOf{Per: iam.PerTotal}
	if entries {
		q.Per = iam.PerHour
	}
	if q.From, err = cephHour(c, "start", retentionStart(c.Now)); err != nil {
		return nil, err
	}
	if q.To, err = cephHour(c, "end", c.Now.Hour()+1); err != nil {
		return nil, err
	}
	if c.Form["start"] == "" && q.To <= q.From { // the whole period has expired
		q.From = 0
	}
	q.Account, err = usageAccount(c, c.Form["uid"])
	if errors.Is(err, &iam.Error{Code: iam.NoSuchEntity}) { // Ceph returns empty lists for an unknown or deleted user
		q.To, err = q.From, nil
	}
	if err != nil {
		return nil, err
	}
	q, expired := clampToRetention(c.Now, q)
	rows, err := queryCompleteUsage(c, q)
	if err != nil {
		return nil, err
	}
	answer := CephUsage{Incomplete: cephPeriodsOf(append(expired, incompletePeriods(c, q, nil)...))}
	if entries {
		answer.Entries = new(cephEntriesOf(c, rows))
	}
	if summary {
		answer.Summary = new(cephSummaryOf(c, rows))
	}
	return answer, nil
}

// cephPeriodsOf returns nil if there are no periods.
func cephPeriodsOf(periods []v1.Period) *cephList[cephPeriod] {
	if len(periods) == 0 {
		return nil
	}
	var list cephList[cephPeriod]
	for _, p := range periods {
		list = append(list, cephPeriod{From: p.From, To: p.To})
	}
	return &list
}

// queryCompleteUsage queries all nodes and fails unless all respond, because billing scripts for Ceph ignore [CephUsage.Incomplete].
func queryCompleteUsage(c *call.Call, q iam.UsageOf) ([]iam.Usage, error) {
	if c.Node.Usage == nil {
		return nil, errNoUsage
	}
	if q.From >= q.To {
		return nil, nil
	}
	rows, silent, err := c.Node.Usage(c.Context, q)
	if err == nil && len(silent) > 0 {
		err = iam.Errorf(iam.ServiceUnavailable, "These nodes do not respond, so their usage data is missing: %s. Please try again.", strings.Join(c.NodeIDs(silent), ", "))
	}
	return rows, err
}

func cephBool(c *call.Call, name string) (bool, error) {
	switch strings.ToLower(c.Form[name]) {
	case "", "true", "yes", "on", "1":
		return true, nil
	case "false", "no", "off", "0":
		return false, nil
	}
	return false, iam.Errorf(iam.ValidationError, "The parameter %s is %q; it must be True or False.", name, c.Form[name])
}

// cephHour returns the first hour that does not begin before the time in a parameter.
func cephHour(c *call.Call, name string, absent iam.Hour) (iam.Hour, error) {
	text, given := c.Form[name]
	if !given || text == "" {
		return absent, nil
	}
	for _, layout := range []string{time.DateOnly, time.DateTime, "2006-01-02 15:04", "2006-01-02T15:04:05Z07:00", "2006-01-02T15:04:05"} {
		if at, err := time.Parse(layout, text); err == nil && at.Unix() >= 0 {
			return min(iam.At(at.Add(time.Hour-time.Millisecond)).Hour(), c.Now.Hour()+1), nil
		}
	}
	return 0, iam.Errorf(iam.ValidationError, "The parameter %s is %q; it must be a time in UTC, such as 2026-12-31 or 2026-12-31 16:00:00.", name, text)
}

// cephCategoryOf returns Ceph's name for the most common operation of a kind.
func cephCategoryOf(u *iam.Usage) string {
	switch {
	case u.Kind == iam.UsageList && u.Bucket == "":
		return "list_buckets"
	case u.Kind == iam.UsageList:
		return "list_bucket"
	}
	return cmp.Or(map[iam.UsageKind]string{iam.UsageRead: "get_obj", iam.UsageWrite: "put_obj", iam.UsageDelete: "delete_obj"}[u.Kind], "other")
}

// cephUser returns an account's name, or its ID for the first account and for a deleted account.
func cephUser(c *call.Call, id iam.AccountID) string {
	if a, there := c.View.Account(id); there && a.Name != "" {
		return a.Name
	}
	return string(id)
}

type cephCategories map[string]cephCounts

func (all cephCategories) add(u *iam.Usage) {
	name := cephCategoryOf(u)
	sum := all[name]
	sum.add(u)
	all[name] = sum
}

func (all cephCategories) list() cephList[cephCategory] {
	list := cephList[cephCategory]{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		list = append(list, cephCategory{Category: name, cephCounts: all[name]})
	}
	return list
}

func cephEntriesOf(c *call.Call, rows []iam.Usage) cephList[cephEntries] {
	type place struct {
		bucket string
		hour   iam.Hour
	}
	used := map[string]map[place]cephCategories{}
	for i := range rows {
		user, at := cephUser(c, rows[i].Account), place{rows[i].Bucket, rows[i].Hour}
		if used[user] == nil {
			used[user] = map[place]cephCategories{}
		}
		if used[user][at] == nil {
			used[user][at] = cephCategories{}
		}
		used[user][at].add(&rows[i])
	}
	list := cephList[cephEntries]{}
	for _, user := range slices.Sorted(maps.Keys(used)) {
		of := cephEntries{User: user, Buckets: cephList[cephBucket]{}}
		for _, at := range slices.SortedFunc(maps.Keys(used[user]), func(a, b place) int {
			return cmp.Or(cmp.Compare(a.bucket, b.bucket), cmp.Compare(a.hour, b.hour))
		}) {
			begins := at.hour.Time().Go().UTC()
			of.Buckets = append(of.Buckets, cephBucket{
				Bucket: at.bucket, Time: begins.Format("2006-01-02T15:04:05.000000Z"), Epoch: begins.Unix(), Owner: user, Categories: used[user][at].list(),
			})
		}
		list = append(list, of)
	}
	return list
}

func cephSummaryOf(c *call.Call, rows []iam.Usage) cephList[cephSummary] {
	used, total := map[string]cephCategories{}, map[string]cephCounts{}
	for i := range rows {
		user := cephUser(c, rows[i].Account)
		if used[user] == nil {
			used[user] = cephCategories{}
		}
		used[user].add(&rows[i])
		sum := total[user]
		sum.add(&rows[i])
		total[user] = sum
	}
	list := cephList[cephSummary]{}
	for _, user := range slices.Sorted(maps.Keys(used)) {
		list = append(list, cephSummary{User: user, Categories: used[user].list(), Total: total[user]})
	}
	return list
}
