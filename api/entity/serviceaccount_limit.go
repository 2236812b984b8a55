package entity

import (
	"errors"
	"fmt"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// addOrReplaceExpired adds a service account. At a limit, it deletes the user's service account that expired first, which needs the
// permission to delete it. Below the limit, expired ones stay, because they can be extended. It must run in [call.Call.Atomically].
func addOrReplaceExpired(c *call.Call, s iam.ServiceAccount, secret string) error {
	err := AddServiceAccount(c, s, secret)
	if failed, ok := errors.AsType[*iam.Error](err); !ok || failed.Code != iam.LimitExceeded {
		return err
	}
	old := findFirstExpired(c, s.ParentRef())
	if old == nil {
		return err
	}
	if err := c.Propose(iam.DeleteServiceAccount{ServiceAccount: old.Ref()}); err != nil {
		return err
	}
	c.Warnings = append(c.Warnings, fmt.Sprintf("The expired service account %s was deleted to stay within the limit.", old.Key))
	return AddServiceAccount(c, s, secret)
}

// findFirstExpired returns the service account of a user that expired first, or nil. It skips links, which have their own limit, and
// quarantined keys, which are under investigation.
func findFirstExpired(c *call.Call, user iam.Ref) (first *iam.ServiceAccount) {
	earliest := c.Now
	for s := range c.View.ServiceAccountsOf(user.Account, user.Name) {
		key, ok := c.View.AccessKey(s.Key)
		if !ok || s.IsLink() || key.Quarantined {
			continue
		}
		if expires := authz.KeyExpires(key, c.View.Settings()); expires != 0 && expires <= earliest {
			first, earliest = s, expires
		}
	}
	return first
}
