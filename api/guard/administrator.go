package guard

import (
	"time"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/state"
)

// KeepsAdministrator refuses a command by which the last administrator would remove or demote itself: an account whose only way back is
// the root's key is an accident. The root may do it, and so may one administrator to another. After is the view behind the
// command.
//
// Others may change what it has looked at before the command is in effect. So it returns the records that make somebody an
// administrator who stays one; nil if the caller is none.
func (c *Request) KeepsAdministrator(after *state.View) ([]authz.Record, error) {
	if c.Caller.Principal.Type != authz.Root && LowersKeyMaxAge(c.View.Settings(), after.Settings()) {
		return c.checkKeyMaxAge(after)
	}
	if c.Caller.User == nil {
		return nil, nil
	}
	self := c.Caller.User.Ref()
	if c.administers(c.View, self) == nil {
		return nil, nil
	}
	if why := c.administers(after, self); why != nil {
		return why, nil
	}
	if why := c.findAdministrator(after); why != nil {
		return why, nil
	}
	return nil, iam.Errorf(iam.UnmodifiableEntity,
		"This would leave the account without an administrator: %s is the last user who has an access key and permission to manage users and their policies. Create another administrator first, or use the root user's access key.",
		c.Caller.ARN).WithReason(iam.ReasonLastAdministrator)
}

// LowersKeyMaxAge reports whether a change sets or lowers the maximum age of access keys.
func LowersKeyMaxAge(before, after iam.Settings) bool {
	return after.KeyMaxAge != 0 && (before.KeyMaxAge == 0 || after.KeyMaxAge < before.KeyMaxAge)
}

// checkKeyMaxAge is KeepsAdministrator for a change that can expire the keys of all administrators at once. It also applies to a
// caller who is not one of them.
func (c *Request) checkKeyMaxAge(after *state.View) ([]authz.Record, error) {
	if why := c.findAdministrator(after); why != nil || c.findAdministrator(c.View) == nil {
		return why, nil
	}
	return nil, iam.Errorf(iam.UnmodifiableEntity,
		"This would leave the account without an administrator: with this maximum key age, none has a working access key. Choose a higher age, or create a new access key for an administrator first.",
	).WithReason(iam.ReasonLastAdministrator)
}

// findAdministrator returns the records of any administrator of the caller's own account, or nil if there is none.
func (c *Request) findAdministrator(v *state.View) []authz.Record {
	for u := range v.Users(c.Caller.Principal.Account, "") {
		if why := c.administers(v, u.Ref()); why != nil {
			return why
		}
	}
	return nil
}

// administration are the permissions that make an administrator: who has them can give
// itself and others every other.
var administration = []string{"iam:CreateUser", "iam:AttachUserPolicy", "iam:CreateAccessKey"}

// forever is later than every end: who is an administrator until an instant is none who stays.
var forever = iam.At(time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC))

// administers returns the records that make a user an administrator, who manages users
// and policies and has a key to do it with; nil if the user is none.
func (c *Request) administers(v *state.View, user iam.Ref) []authz.Record {
	who, ok := authz.ResolveRef(v, user)
	if !ok || who.Refused(c.Now) != authz.NoFault {
		return nil
	}
	key := c.usable(v, user)
	if key == nil {
		return nil
	}
	who = who.At(forever)
	// A user that nobody has named stands for all of them.
	any := (&iam.User{Account: user.Account, Name: "any.user", Path: "/"}).ARN()
	for _, permission := range administration {
		ctx := c.context()
		who.Describe(ctx)
		d := c.Connection.Evaluate(c.Parse, who.Policies, &authz.Request{
			Principal: who.Principal, Action: permission, Resource: string(any), ResourceAccount: user.Account, Context: ctx,
		})
		if !d.Allowed() {
			return nil
		}
	}
	return append(who.Records, authz.Record{Table: iam.TableAccessKeys, Name: string(key.ID)})
}

// usable returns a key of a user that is in use, and that the call does not end sooner; nil if there is none.
func (c *Request) usable(v *state.View, user iam.Ref) *iam.AccessKey {
	for key := range v.KeysOf(user) {
		if expires := authz.KeyExpires(key, v.Settings()); key.Status != iam.Active || expires != 0 && expires <= c.Now {
			continue
		}
		if was, known := c.View.AccessKey(key.ID); !known || key.Expires == 0 || was.Expires != 0 && was.Expires <= key.Expires {
			return key
		}
	}
	return nil
}
