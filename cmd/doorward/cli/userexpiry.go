package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/doorward/doorward/api/client"
	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/iam"
)

// expiry returns the time of `user create --expires`, or "" for no expiration.
func (f *userCreation) expiry(a *app) (string, error) {
	expires, err := parseExpiry(f.expires)
	if err != nil || expires == "" {
		return "", err
	}
	if !f.generate && !f.secret.given(a) && len(f.policies)+len(f.groups) == 0 && f.grant.bucket == "" {
		return "", withHint(errors.New("--expires has no effect, because the user gets no key and no permissions"), "Add --generate, --policy, --group or --bucket.")
	}
	return expires, checkFuture(expires)
}

// checkGroupsExist finds a misspelled group before the user is created. A caller need not be allowed to read the groups.
func checkGroupsExist(ctx context.Context, c *client.Client, groups []string) error {
	for _, group := range groups {
		if _, _, err := c.GetGroup(ctx, group); errors.Is(err, &client.Error{Code: iam.NoSuchEntity}) {
			return err
		}
	}
	return nil
}

// completeTemporaryUser sets the expiration of a new user's key, and adds the policies and memberships with that expiration. After a
// failure, the user has no permission that outlasts it.
func completeTemporaryUser(ctx context.Context, c *client.Client, u createdUser, last client.Meta) (client.Meta, error) {
	var failed error
	step := func(what string, call func() (client.Meta, error)) {
		if failed != nil {
			return
		}
		meta, err := call()
		if err != nil {
			failed = withHint(fmt.Errorf("user %s was created, but %s failed: %w", u.Name, what, err),
				"Delete the user with `doorward user delete %s --cascade`, and create it again.", u.Name)
			return
		}
		last = meta
	}
	if u.AccessKeyID != "" {
		step("setting the expiration of its key", func() (client.Meta, error) {
			return client.Change(ctx, c, v1.UpdateAccessKey, v1.AccessKeyChange{Expires: v1.Until(u.Until)}, v1.UserName.Is(u.Name), v1.AccessKeyID.Is(u.AccessKeyID))
		})
	}
	for _, group := range u.Groups {
		step("adding it to group "+group, func() (client.Meta, error) { return c.AddToGroupUntil(ctx, group, u.Name, u.Until) })
	}
	for _, arn := range u.Policies {
		step("attaching "+string(arn), func() (client.Meta, error) { return c.AttachPolicyUntil(ctx, client.UserNamed(u.Name), arn, u.Until) })
	}
	return last, failed
}

// warnKeyExpires warns that a new secret does not change the expiration of its access key.
func (a *app) warnKeyExpires(ctx context.Context, c *client.Client, user, id string) {
	keys, _ := c.ListAccessKeys(ctx, user) // a caller may be allowed to set a secret, but not to list keys
	for _, k := range keys {
		if string(k.ID) == id && k.OwnExpiration() != "" {
			a.say("Warning: the new secret keeps the key's expiration, %s. To remove it, first run `doorward user secret %s --remove`.", k.OwnExpiration(), user)
		}
		if string(k.ID) == id && k.FixedExpires != nil {
			a.say("The secret expires at %s, because of the setting key_max_age.", k.Expires)
		}
	}
}
