package entity

import (
	"fmt"
	"strings"

	"github.com/doorward/doorward/api/ancestry"
	"github.com/doorward/doorward/api/call"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

const (
	listServiceAccounts = "doorward:ListServiceAccounts"

	// The maximum number of service accounts in a preview, and in a warning.
	maxPreviewed, maxWarnedOf = 1000, 10
)

// PreviewSuspensions lists the service accounts that a change would suspend.
func PreviewSuspensions(c *call.Call, in *v1.SuspendingChange) (*v1.SuspensionPreview, error) {
	if (in.Role == "") == (in.Provider == "") || in.Role == "" && in.Trust != "" {
		return nil, iam.Errorf(iam.InvalidParameterCombination, "Name either a role, optionally with a trust policy, or a provider.")
	}
	if in.Provider != "" {
		_, url, _ := strings.Cut(in.Provider.Resource(), "/")
		return previewFor(c, UsersOfProvider(c, url)), nil
	}
	role, err := RoleNamed(c, in.Role)
	if err != nil {
		return nil, err
	}
	if in.Trust != "" {
		if err := CheckTrust(c, in.Trust); err != nil {
			return nil, err
		}
	}
	return previewFor(c, usersLosingRole(c, role, in.Trust)), nil
}

// UsersOfProvider returns the active users who sign in with a provider of the caller's account.
func UsersOfProvider(c *call.Call, url string) (users []*iam.User) {
	for u := range c.View.Users(c.Caller.Account, "") {
		if u.Status == iam.Active && u.Role != "" && u.Person.Provider == url {
			users = append(users, u)
		}
	}
	return users
}

// usersLosingRole returns the active SSO users of a role whom a new trust policy rejects. An empty policy stands for the role's deletion.
func usersLosingRole(c *call.Call, role *iam.Role, trust string) (users []*iam.User) {
	changed := *role
	changed.Trust = trust
	isTrusted := func(u *iam.User) bool {
		_, ok := c.Node.TrustedUntil(u, &changed, c.Now)
		return ok
	}
	for u := range c.View.PeopleOf(role) {
		if u.Status == iam.Active && (trust == "" || !isTrusted(u)) {
			users = append(users, u)
		}
	}
	return users
}

// warnOfUndecidedClaim warns that a condition of a new trust policy suspends no one, because the store lacks the claim.
func warnOfUndecidedClaim(c *call.Call, role *iam.Role, trust string) {
	document := c.Node.Document(policy.Trust, trust)
	for u := range c.View.PeopleOf(role) {
		if claim := ancestry.FindUndecidedClaim(u, document); claim != "" && u.Status == iam.Active && Count(c.View.ServiceAccountsOf(u.Account, u.Name)) > 0 {
			c.Warnings = append(c.Warnings, "The condition on the claim "+claim+" cannot be evaluated for earlier sign-ins, so it does not stop their service accounts. To stop those of a user, disable the user.")
			return
		}
	}
}

// previewFor returns the service accounts of users that work now.
func previewFor(c *call.Call, users []*iam.User) *v1.SuspensionPreview {
	preview, isHidden := &v1.SuspensionPreview{ServiceAccounts: []v1.SuspendedServiceAccount{}}, Hidden(c, listServiceAccounts)
	for _, u := range users {
		for s := range c.View.ServiceAccountsOf(u.Account, u.Name) {
			if k, ok := c.View.AccessKey(s.Key); !ok || s.Status != iam.Active || k.Expires != 0 && k.Expires <= c.Now {
				continue
			}
			preview.Count++
			if len(preview.ServiceAccounts) < maxPreviewed && !isHidden(u.Ref()) {
				preview.ServiceAccounts = append(preview.ServiceAccounts, v1.SuspendedServiceAccount{ID: s.Key, User: u.Name})
			}
		}
	}
	return preview
}

// Suspending runs a change that suspends users. If the change succeeds, a warning counts their service accounts, and names them to a
// caller who is allowed to list them.
func Suspending(c *call.Call, users []*iam.User, change func() error) error {
	preview := previewFor(c, users)
	if err := change(); err != nil || preview.Count == 0 {
		return err
	}
	warning := fmt.Sprintf("Service accounts of SSO users that this change suspends: %d", preview.Count)
	if len(preview.ServiceAccounts) > 0 && c.DecideUse(listServiceAccounts, call.Target{ARN: "*"}, nil).Allowed() {
		var names []string
		for _, s := range preview.ServiceAccounts[:min(len(preview.ServiceAccounts), maxWarnedOf)] {
			names = append(names, string(s.ID)+" of "+s.User)
		}
		warning += ", including " + strings.Join(names, ", ")
	}
	c.Warnings = append(c.Warnings, warning+". None is deleted; undo the change to resume them.")
	return nil
}
