package logsearch

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/bucket"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
)

// defaultSearchPeriod is how far back a search of the access log goes without the parameter since.
const defaultSearchPeriod = 7 * 24 * time.Hour

// AuthorizeLogSearch returns the query that a gateway runs for the caller. The query is always about the account of the call.
func AuthorizeLogSearch(c *call.Call) (*v1.AccessLogPage, error) {
	q := v1.AccessLogQuery{
		Account: c.Caller.Account, Operator: c.Operator(), Bucket: c.Form[v1.OfBucket.Name], Key: c.Form[v1.OfKey.Name], Prefix: c.Form[v1.Prefix.Name],
		Role: c.Form[v1.OfRole.Name], AccessKey: iam.AccessKeyID(c.Form[v1.OfAccessKey.Name]), Types: v1.AllEventTypes,
		Limit: v1.MaxItems.In(c.Form, v1.MaxItems.Max), Marker: c.Form[v1.Marker.Name], SignedOnly: v1.SignedOnly.In(c.Form),
	}
	if q.Bucket == "" && q.Key+q.Prefix != "" {
		return nil, iam.Errorf(iam.ValidationError, "The parameters key and prefix need the parameter bucket.")
	}
	resolveLogUser(c, &q, c.Form[v1.OfUser.Name])
	if list := c.Form[v1.EventTypes.Name]; list != "" {
		q.Types = slices.Compact(slices.Sorted(strings.SplitSeq(list, ",")))
	}
	for _, kind := range q.Types {
		if !slices.Contains(v1.AllEventTypes, kind) {
			return nil, iam.Errorf(iam.ValidationError, "The event type is %q; it must be one of %s.", kind, strings.Join(v1.AllEventTypes, ", "))
		}
	}
	until, err := parseLogTime(c, v1.UntilTime, c.Now.Go())
	if err != nil {
		return nil, err
	}
	since, err := parseLogTime(c, v1.SinceTime, until.Add(-defaultSearchPeriod))
	if err != nil {
		return nil, err
	}
	q.Since = since.UTC().Format(time.RFC3339Nano)
	if c.Form[v1.UntilTime.Name] != "" {
		q.Until = until.UTC().Format(time.RFC3339Nano)
		if !since.Before(until) {
			return nil, iam.Errorf(iam.ValidationError, "The period is empty: since (%s) must be before until (%s).", q.Since, q.Until)
		}
	}
	if c.Form[v1.AfterCursor.Name] != "" {
		return authorizeFollowing(c, q)
	}
	if q.Marker == "" {
		describeReadLogging(c, &q, iam.At(since))
	}
	return &v1.AccessLogPage{Query: q, Notes: listLogNotes(c, &q)}, nil
}

// describeReadLogging sets when the store has made gateways log the reads that a query selects. A query of all buckets ignores those
// whose logging had ended before its start.
func describeReadLogging(c *call.Call, q *v1.AccessLogQuery, start iam.Time) {
	var since, until iam.Time
	if q.Bucket == "" {
		for b := range c.View.BucketsWithin(q.Account, "") {
			switch on, off := bucket.FindReadLogPeriod(c.View, b); {
			case off == 0:
				since = max(since, on)
			case off >= start:
				since, until = max(since, on), min(cmp.Or(until, off), off)
			}
		}
	} else if b, exists := c.View.Bucket(q.Bucket); exists && b.Account == q.Account {
		since, until = bucket.FindReadLogPeriod(c.View, b)
	}
	if until != 0 {
		q.ReadsUntil = until.Go().UTC().Format(time.RFC3339Nano)
	}
	if since == 0 {
		return
	}
	staleness := time.Duration(iam.Or(c.View.Settings().MaxStaleness, iam.DefaultMaxStaleness)) * time.Second
	q.ReadsSince = since.Go().UTC().Format(time.RFC3339Nano)
	q.ReadsComplete = since.Go().Add(staleness).UTC().Format(time.RFC3339Nano)
}

// authorizeFollowing adds the cursor to a query. The polls of a follower are audited as one call.
func authorizeFollowing(c *call.Call, q v1.AccessLogQuery) (*v1.AccessLogPage, error) {
	if q.Marker+q.Until+c.Form[v1.SinceTime.Name] != "" {
		return nil, iam.Errorf(iam.ValidationError, "The parameter after excludes since, until and marker.")
	}
	filter := q
	filter.Since = ""
	c.Follow(fmt.Sprintf("%#v", filter), 0)
	q.After = c.Form[v1.AfterCursor.Name]
	page := &v1.AccessLogPage{Query: q, Notes: []string{}}
	if q.After == v1.FollowFromNow {
		page.Notes = listLogNotes(c, &q)
	}
	if q.Bucket != "" {
		describeReadLogging(c, &page.Query, c.Now)
	}
	return page, nil
}

// resolveLogUser sets the name, the ID and the ARN under which a user appears in events. The user may have been deleted.
func resolveLogUser(c *call.Call, q *v1.AccessLogQuery, user string) {
	if strings.HasPrefix(user, "arn:") {
		q.Principal = iam.ARN(user)
		return
	}
	q.User = user
	u, exists := c.View.User(c.Caller.Account, user)
	if !exists {
		return
	}
	q.UserID, q.UserCreated = u.ID, u.Created.Go().UTC().Format(time.RFC3339Nano)
	if role, _, session := u.SignInRole(); role.Name != "" {
		q.Principal = iam.ARN("arn:aws:sts::" + string(role.Account) + ":assumed-role/" + role.Name + "/" + session)
	} else if released.Entry(u) != "" {
		q.Principal = iam.ARN("arn:aws:sts::" + string(u.Account) + ":federated-user/" + u.Name)
	}
}

func parseLogTime(c *call.Call, p v1.Text, byDefault time.Time) (time.Time, error) {
	text := c.Form[p.Name]
	if text == "" {
		return byDefault, nil
	}
	at, err := time.Parse(time.RFC3339, text)
	if year := at.UTC().Year(); err != nil || year < 1000 || year > 9999 {
		return at, iam.Errorf(iam.ValidationError, "The parameter %s is %q; it must be a time such as 2026-12-31T14:00:00Z.", p.Name, text)
	}
	return at, nil
}
