package call

import (
	"slices"
	"strings"

	v1 "github.com/doorward/doorward/api/v1"
	"github.com/doorward/doorward/authz/policy"
	"github.com/doorward/doorward/iam"
)

// IsBeyondAccount reports whether a permission concerns more than the account that the operator has entered.
func IsBeyondAccount(permission string) bool {
	return policy.ScopeOf(permission) == policy.OperatorScope && permission != "doorward:EnterAccount"
}

// noteScope records whether the call has used a permission beyond its account. A call on a tenant's root key always acts in that account.
func (c *Request) noteScope(permission string) {
	c.isBeyondAccount = c.isBeyondAccount || IsBeyondAccount(permission) && permission != v1.ReplaceAccountRootKey.Permission
}

// chooseLoggedAccount returns the account whose log gets a call. A tenant must not learn what the operator does elsewhere, so the
// account that she has entered does not count for such a call.
func (c *Call) chooseLoggedAccount(label string, parameters map[string]string, code iam.Code) iam.AccountID {
	if !c.Caller.Inside || !c.isEnteredByHeader {
		return c.Caller.Account
	}
	// Only declared parameters count. Otherwise the operator could hide any call by adding one.
	declared := func(name string) string {
		if c.Node.recordable(label, name) || name == "Bucket" && c.S3Keys != nil {
			return parameters[name]
		}
		return ""
	}
	namesOtherBucket := func(name string) bool { return c.isOtherBucket(declared(name), c.writes && code == "") }
	if c.isBeyondAccount || c.Node.IsOperatorCall(label) || c.isOtherAccount(declared("account")) ||
		slices.ContainsFunc([]string{"Bucket", "bucket", "resource"}, namesOtherBucket) {
		return c.Caller.Principal.Account
	}
	return c.Caller.Account
}

// isOtherBucket reports whether a name, URL or ARN is in a bucket of another account. A bucket without a record is the operator's,
// unless the call creates it or prepares the account for it.
func (c *Request) isOtherBucket(text string, isChange bool) bool {
	name, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(text, "s3://"), "arn:aws:s3:::"), "/")
	if b, isRecorded := c.View.Bucket(name); isRecorded {
		return b.Account != c.Caller.Account
	}
	return !isChange && policy.CheckBucket(name) == nil
}

func (c *Request) isOtherAccount(name string) bool {
	if name == "" {
		return false
	}
	a, err := c.AccountNamed(name)
	return err != nil || a.ID != c.Caller.Account
}

// NoteAffected puts a call into the log of an account in which it changes something outside the store. It precedes the proposal.
func (c *Call) NoteAffected(account iam.AccountID) { c.notedAccount = account }

// listOtherAccounts returns the further accounts whose logs get a successful call.
func (c *Call) listOtherAccounts(logged iam.AccountID) []iam.AccountID {
	all := slices.Clone(c.affectedAccounts)
	if c.notedAccount != "" && !slices.Contains(all, c.notedAccount) {
		all = append(all, c.notedAccount)
	}
	return slices.DeleteFunc(all, func(id iam.AccountID) bool { return id == logged })
}
