package logsearch

import (
	"fmt"
	"slices"
	"strings"

	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// listLogNotes returns what the store knows about requests that a search of the access log cannot find.
func listLogNotes(c *call.Call, q *v1.AccessLogQuery) []string {
	notes := []string{describeOtherAccounts(c, q), describeLogKey(c, q), describeUnloggedServers(c)}
	if q.User != "" && q.UserID == "" {
		notes = append(notes, fmt.Sprintf("The user %s does not exist now, so events are matched by that name. Search for a renamed user by its current name.", q.User))
	}
	if q.AccessKey == "" && c.Form[v1.EventTypes.Name] != "" && slices.Contains(q.Types, v1.EventDenied) {
		notes = append(notes, "Requests with an unknown or deleted access key are not logged. The operator can list the newest with `doorward denied`.")
	}
	return slices.DeleteFunc(notes, func(note string) bool { return note == "" })
}

// describeUnloggedServers returns a note if an S3 server has reported that it uses the middleware.
func describeUnloggedServers(c *call.Call) string {
	if c.Form[v1.Marker.Name] != "" || len(c.FindSidecars(iam.MiddlewareBackend)) == 0 { // only the first page has notes
		return ""
	}
	return "An S3 server uses the middleware, which has no access log. Requests to that server are not logged."
}

// describeOtherAccounts returns a note about the logs of other accounts. Only the operator learns which account owns a bucket or key.
func describeOtherAccounts(c *call.Call, q *v1.AccessLogQuery) string {
	subject, owner := "bucket "+q.Bucket, q.Account
	if b, exists := c.View.Bucket(q.Bucket); exists {
		owner = b.Account
	} else if q.Bucket != "" {
		owner = c.View.Store().Account
	} else if account, _ := findLogKey(c, q.AccessKey); account != "" && q.Operator {
		subject, owner = "access key "+string(q.AccessKey), account
	}
	switch {
	case owner != q.Account && q.Operator:
		return fmt.Sprintf("The %s belongs to account %s, whose log was not searched. Add --account %[2]s.", subject, owner)
	case owner != q.Account:
		return fmt.Sprintf("The %s does not belong to this account. Requests to a bucket are in the log of the account that owned it at the time.", subject)
	}
	for a := range c.View.Accounts("") {
		if a.ID != q.Account && !v1.IsAccessLogAccount(a.ID) || q.Account != c.View.Store().Account {
			return "Requests to buckets that other accounts owned at the time are in the logs of those accounts, which were not searched."
		}
	}
	return ""
}

// describeLogKey returns a note about the access key of a query. To a tenant, another account's key is like a deleted one.
func describeLogKey(c *call.Call, q *v1.AccessLogQuery) string {
	if q.AccessKey == "" {
		return ""
	}
	var notes []string
	account, ancestry := findLogKey(c, q.AccessKey)
	if account != q.Account {
		notes = append(notes, fmt.Sprintf("This account has no access key %s now. Requests with a deleted key are not logged; the operator can list the newest with `doorward denied`.", q.AccessKey))
	}
	if (account != q.Account || ancestry == nil) && !q.SignedOnly {
		notes = append(notes, fmt.Sprintf("Access keys, service accounts and links that %s issued before cluster version %d are not included.", q.AccessKey, iam.AncestryLevel))
	}
	return strings.Join(notes, " ")
}

// findLogKey returns the account and the ancestry of an access key or session, or zero values.
func findLogKey(c *call.Call, id iam.AccessKeyID) (iam.AccountID, *iam.Ancestry) {
	if k, exists := c.View.AccessKey(id); exists {
		return k.Owner.Account, k.Ancestry
	}
	if s, exists := c.View.Session(id); exists {
		return s.Parent.Account, s.Ancestry
	}
	return "", nil
}
