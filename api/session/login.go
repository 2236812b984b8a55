package session

import (
	"strconv"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	"github.com/doorward/doorward/api/form"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// This file has what the commands login and logout need beyond STS.

// FitDuration is not a parameter of AWS. With true, a DurationSeconds outside the allowed range is moved into that range instead of
// rejected. A user who is signing in cannot look up the range.
var FitDuration = form.Param{Name: "FitDuration", Enum: []string{"true", "false"}}

// WithFitDuration applies [FitDuration] before an STS handler runs, so that trust policies see the resulting duration.
func WithFitDuration(issue func(*call.Call) (any, error)) func(*call.Call) (any, error) {
	return func(c *call.Call) (any, error) {
		if c.Form["FitDuration"] != "true" {
			return issue(c)
		}
		settings := c.View.Settings()
		seconds := min(c.Seconds("DurationSeconds", call.DefaultSession), iam.Or(settings.MaxSession, call.MaxSelfSession))
		if role, ok := roleAt(c, iam.ARN(c.Form["RoleArn"])); ok {
			seconds = min(seconds, iam.Or(role.MaxSession, entity.DefaultMaxSession), maxRoleSession)
			if chains(c) {
				seconds = min(seconds, maxChained)
			}
		}
		seconds = max(seconds, iam.Or(settings.MinSession, call.MinSession))
		c.Form["DurationSeconds"] = strconv.FormatUint(uint64(seconds), 10)
		return issue(c)
	}
}

// RevokeOwn revokes the session that signed the call, and the sessions that it started.
func RevokeOwn(c *call.Call) (*v1.Done, error) {
	if c.Caller.LongTerm() {
		return nil, iam.Errorf(iam.InvalidInput, "The request is signed with a long-term access key, not with a session. To stop using the key, disable or delete it.")
	}
	return nil, revokeSession(c, c.Caller.KeyID)
}
