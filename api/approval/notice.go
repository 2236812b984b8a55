package approval

import (
	"fmt"
	"strings"

	"github.com/doorward/doorward/api/approval/grant"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/notify"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/released"
)

// sendNotice sends a notification about a new access request or its new status.
func sendNotice(c *call.Call, r *iam.AccessRequest) {
	place := "s3://" + grant.Of(r, 0).Path()
	text := fmt.Sprintf("%s requests %s access to %s%s%s", code(r.User), strings.Join(r.Access, ", "), code(place), formatExpiry(r.Until), formatReason(r.Reason))
	if r.Status != iam.RequestPending {
		text = fmt.Sprintf("The access request of %s for %s was %s by %s%s%s", code(r.User), code(place), r.Status, code(released.ChangedBy(r).Resource()), formatExpiry(r.Ends), formatReason(r.Answer))
	}
	if r.Account != c.View.Store().Account {
		text = "Account " + code(c.OwnAccount().Name) + ": " + text
	}
	c.Node.Notify(notify.Notice{Text: text, Account: r.Account, Request: r.ID, Status: r.Status.String()})
}

func formatExpiry(end iam.Time) string {
	if end == 0 {
		return ""
	}
	return ", until " + end.ISO()
}

func formatReason(text string) string {
	if text == "" {
		return ""
	}
	return ": " + code(text)
}

// inCode escapes the characters that chat services interpret as markup, mentions or links inside a code span.
var inCode = strings.NewReplacer("`", "'", "&", "&amp;", "<", "&lt;", ">", "&gt;", "\n", " ", "\r", " ")

// code formats a user's text as a code span, which chat services display without interpreting it.
func code(text string) string { return "`" + inCode.Replace(text) + "`" }
