package approval

import (
	"fmt"
	"strings"

	"github.com/doorward/doorward/api/approval/grant"
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/notify"
	"github.com/doorward/doorward/iam"
)

// tell has people hear of a request where they are, and of what has become of it.
func tell(c *call.Call, r *iam.AccessRequest) {
	place := "s3://" + grant.Of(r, 0).Path()
	text := fmt.Sprintf("%s requests %s access to %s%s%s", code(r.User), strings.Join(r.Access, ", "), code(place), until(r.Until), because(r.Reason))
	if r.Status != iam.RequestPending {
		text = fmt.Sprintf("The access request of %s for %s was %s by %s%s%s", code(r.User), code(place), r.Status, code(grant.ChangedBy(r).Resource()), until(r.Ends), because(r.Answer))
	}
	if r.Account != c.View.Store().Account {
		text = "Account " + code(c.OwnAccount().Name) + ": " + text
	}
	c.Node.Notify(notify.Notice{Text: text, Account: r.Account, Request: r.ID, Status: r.Status.String()})
}

func until(end iam.Time) string {
	if end == 0 {
		return ""
	}
	return ", until " + end.ISO()
}

func because(text string) string {
	if text == "" {
		return ""
	}
	return ": " + code(text)
}

// inCode has what chats would take for markup, mentions or links in a piece of code.
var inCode = strings.NewReplacer("`", "'", "&", "&amp;", "<", "&lt;", ">", "&gt;", "\n", " ", "\r", " ")

// code is a user's text as chats show it, and do nothing with it.
func code(text string) string { return "`" + inCode.Replace(text) + "`" }
