package call

import (
	"github.com/doorward/doorward/api/guard"
	"github.com/doorward/doorward/iam"
)

// FirstAccount returns a synthetic record for the store's first account, which has no stored record.
func (c *Request) FirstAccount() *iam.Account {
	store := c.View.Store()
	return &iam.Account{ID: store.Account, Alias: store.Alias, Status: iam.Active, Created: store.Created}
}

// OwnAccount returns the account in which the call acts.
func (c *Request) OwnAccount() *iam.Account {
	if a, ok := c.View.Account(c.Caller.Account); ok {
		return a
	}
	return c.FirstAccount()
}

// AccountNamed finds an account by its name or number.
func (c *Request) AccountNamed(name string) (*iam.Account, error) {
	if name == string(c.View.Store().Account) {
		return c.FirstAccount(), nil
	}
	if a, ok := c.View.Account(iam.AccountID(name)); ok {
		return a, nil
	}
	for a := range c.View.Accounts("") {
		if iam.Fold(a.Name) == iam.Fold(name) {
			return a, nil
		}
	}
	return nil, iam.Errorf(iam.NoSuchEntity, "There is no account %s.", name).WithReason(iam.ReasonNoSuchAccount)
}

// AccountTarget returns an account as policies name it: a resource of the operator's account.
func (c *Request) AccountTarget(id iam.AccountID) Target { return guard.AccountTarget(c.View, id) }
