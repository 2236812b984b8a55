package inspect

import (
	"slices"
	"strings"
	"time"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/entity"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// GetCaller returns the caller's identity and administrative permissions, so that a client can hide
// the actions that would be denied.
func GetCaller(c *call.Call) (*v1.Caller, error) {
	answer := &v1.Caller{
		ARN: c.Caller.ARN, Account: c.Caller.Account, AccountName: c.OwnAccount().Name, Operator: c.Operator(), Kind: credentialKind(c.Caller.Identity).String(),
		Permissions: []string{}, Endpoints: c.Node.Endpoints, S3: c.Node.S3, S3Region: c.Node.S3Region, HomeFolder: c.Caller.HomeFolder(),
	}
	switch {
	case c.Caller.User != nil:
		answer.User = c.Caller.User.Name
		if c.Caller.ServiceAccount == nil {
			answer.SecretKeyID = entity.SecretKeyID(c, c.Caller.User.Ref())
		}
	case c.Caller.Person():
		answer.Kind = "directory user"
	}
	if u := c.Caller.Representative; u != nil {
		answer.FederatedUser = u.Name
	}
	if key := c.Caller.Key; key != nil {
		isLimitedByAge := authz.KeyExpires(key, c.View.Settings()) != key.Expires
		answer.SecretExpires = &isLimitedByAge
		answer.IsShortLived = !isLimitedByAge && key.Expires != 0 && key.Expires < key.Created.Add(7*24*time.Hour)
	}
	answer.HomeFolders = listHomeFolders(c)
	own := authz.NewReader().Read(c.Caller.Policies)
	answer.Manages = entity.Self(c) != nil && c.HasNoDeny(own, "doorward:CreateServiceAccount")
	answer.CanRequest, answer.POSIX = c.Caller.CanRequestAccess() && c.HasNoDeny(own, "doorward:RequestAccess"), (*v1.POSIX)(c.Caller.POSIX())
	for _, action := range policy.Actions() {
		switch {
		case strings.HasPrefix(action, "s3:"), c.CheckReserved(action) != nil:
		case c.Allows(own, action, "*"), c.IsExemptForSettings(action):
			answer.Permissions = append(answer.Permissions, action)
		case allowsSome(c, own, action):
			answer.Partial = append(answer.Partial, action)
		}
	}
	return answer, nil
}

// credentialKind returns the kind of principal that signed the request, even for an operator who acts in another account.
func credentialKind(who *authz.Identity) iam.Kind {
	if who.Session != nil {
		return who.Session.Parent.Kind
	}
	return who.Key.Owner.Kind
}

// allowsSome reports whether the action is allowed on any resource that its statements name. A pattern matches itself.
func allowsSome(c *call.Call, own authz.Bundle, action string) bool {
	prefix := "arn:aws:iam::" + string(c.Caller.Account) + ":"
	if policy.IsBucketReport(action) {
		prefix = "arn:aws:doorward:::"
	} else if action == v1.GetBucket.Permission {
		prefix = "arn:aws:s3:::"
	}
	return slices.ContainsFunc(own.Paths(c.RequestFor(action, call.Target{ARN: "*"})), func(path policy.Pattern) bool {
		return c.Allows(own, action, iam.ARN(prefix+patternText(path)))
	})
}

// patternText formats a pattern in policy syntax.
func patternText(pattern policy.Pattern) string {
	var text strings.Builder
	for _, part := range pattern {
		switch part.Kind {
		case policy.Any:
			text.WriteByte('*')
		case policy.One:
			text.WriteByte('?')
		default:
			text.WriteString(part.Text)
		}
	}
	return text.String()
}
