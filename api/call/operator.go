package call

import (
	"cmp"
	"net/url"

	"github.com/doorward/doorward/authz"
	"github.com/doorward/doorward/iam"
)

// AccountHeader names the account in which an operator's call acts, by number or percent-encoded name. Every signature covers it, like
// all headers that begin with X-Amz.
const AccountHeader = "X-Amz-Doorward-Account"

// Operator reports whether the caller belongs to the store's first account.
func (c *Request) Operator() bool { return c.Caller.IsOperator(c.View) }

// CheckReserved denies an undeclared permission to every caller, and an operator's permission to the callers of other accounts.
func (c *Authorization) CheckReserved(permission string) error {
	return c.Caller.CheckReserved(c.View, permission)
}

// enter makes an operator's call act in another account. The caller retains its identity and policies, and the account's resources
// count as resources of the caller's own account. The caller has no user name there, so that self-service calls cannot affect a user
// with the same name.
func (c *Authorization) enter() error {
	name, err := url.PathUnescape(c.HTTP.Header.Get(AccountHeader))
	if name == "" || err != nil {
		return err
	}
	if err := c.CheckReserved("doorward:EnterAccount"); err != nil {
		return err
	}
	a, err := c.AccountNamed(name)
	if err != nil {
		if denied := c.Need("doorward:EnterAccount", Target{ARN: "*"}); denied != nil {
			return denied
		}
		return err
	}
	if err := c.Need("doorward:EnterAccount", c.AccountTarget(a.ID)); err != nil || a.ID == c.Caller.Account {
		return err
	}
	c.inside(a.ID)
	c.isEnteredByHeader = true
	return nil
}

// Actor returns the identity whose policies authorize the call. In an account that the operator has entered, that is the operator's user
// or role.
func (c *Request) Actor() *authz.Identity {
	if c.Caller.Inside {
		return cmp.Or(c.signer.Identity, c.Caller.Identity)
	}
	return c.Caller.Identity
}

func (c *Request) inside(account iam.AccountID) {
	inside := *c.Caller.Identity
	inside.User, inside.Role, inside.ServiceAccount = nil, nil, nil
	c.Caller.Identity, c.Caller.Account, c.Caller.Inside = &inside, account, true
}

// EnterAccount makes an operator's call act in an account that the handler has determined. That can be a deleted account that the call
// is restoring.
func (c *Authorization) EnterAccount(account iam.AccountID) error {
	if err := c.Need("doorward:EnterAccount", c.AccountTarget(account)); err != nil {
		return err
	}
	c.inside(account)
	c.isEnteredByHeader = false
	return nil
}

// EvaluatedOwner returns the owner of a resource as policies see it: the resources of an account that the operator has entered count
// as the operator's own.
func (c *Request) EvaluatedOwner(owner iam.AccountID) iam.AccountID {
	return c.Caller.EvaluatedAs(owner)
}
