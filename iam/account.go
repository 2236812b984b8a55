package iam

// Account is a tenant: it has its own root user, administrators, names and buckets. The
// store's first account, the operator's, has no such record.
type Account struct {
	ID      AccountID
	Name    string // unique ignoring case
	Email   string // of a contact; empty: none
	Created Time
	Status  Status // Inactive: every credential of the account is refused
	Alias   string // as that of the [Store]
	Quotas  Quotas
	// ServiceControl is service control policies. What one of them allows is allowed;
	// empty: they limit nothing.
	ServiceControl []string
}

// Quotas bound an account. Zero fields mean what the [Settings] say, or no limit where they
// say nothing.
type Quotas struct {
	Users           uint32 // in the account
	KeysPerUser     uint32 // generated access keys of a user
	ServiceAccounts uint32 // of a user
	PolicySize      uint32 // bytes of a policy document, white space aside
	SessionRate     uint32 // sessions that each node begins in a second

	TotalKeys            uint32 // generated access keys of all users
	TotalServiceAccounts uint32 // service accounts of all users
}

// Controls are what sidecars are told of an account. Those of a deleted account stay, so that its number is not
// given out again: policies of others may still name it.
type Controls struct {
	Account        AccountID
	Disabled       bool // every credential of the account is refused
	Deleted        bool // and so disabled, without service control policies
	ServiceControl []string
}

// Controls returns what sidecars are told of the account.
func (a *Account) Controls() *Controls {
	return &Controls{Account: a.ID, Disabled: a.Status == Inactive, ServiceControl: a.ServiceControl}
}

// DeletedAccount returns the controls of an account that was deleted.
func DeletedAccount(id AccountID) *Controls {
	return &Controls{Account: id, Disabled: true, Deleted: true}
}
