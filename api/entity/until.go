package entity

import (
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

// Expires is an extension to the AWS API: the expiration time of an attachment or membership, or "never".
var Expires = form.Param{Name: "Expires", Min: 1, Max: 64}

// readExpires parses the Expires parameter. If set is true and expires is zero, the grant does not expire.
func readExpires(c *call.Call) (set bool, expires iam.Time, err error) {
	switch text := c.Form["Expires"]; text {
	case "":
		return false, 0, nil
	case "never":
		return true, 0, nil
	default:
		expires, err = ParseExpires(text)
		if err == nil {
			err = c.InFuture(form.TimeJSON(expires))
		}
		return true, expires, err
	}
}

// ParseExpires parses an RFC 3339 time and truncates it to seconds, the resolution of time in policies.
func ParseExpires(text string) (iam.Time, error) {
	at, err := time.Parse(time.RFC3339, text)
	if err != nil || at.Unix() <= 0 || at.Year() > 9999 {
		return 0, iam.Errorf(iam.ValidationError, "Expires is %q: it must be a time such as 2027-01-31T18:00:00Z, or never.", text)
	}
	return iam.At(at.Truncate(time.Second)), nil
}

func isExpired(c *call.Call, expires iam.Time) bool { return expires != 0 && expires <= c.Now }

// countUnexpired counts the attachments that have not expired.
func countUnexpired(c *call.Call, until []iam.Until[iam.ARN]) (n int) {
	for _, a := range until {
		if !isExpired(c, a.Expires) {
			n++
		}
	}
	return n
}
